# SPDX-License-Identifier: Apache-2.0
"""`cmake --install` into a folder, and everything there that does not need to be root's:
the program, the manual, the sampler library found by pkg-config and by CMake."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

BUILD, SOURCE = (os.path.abspath(path) for path in sys.argv[1:3])
EMBED = os.path.join(SOURCE, "examples", "embed")

CODES = """
#include <winnow/sampler.h>
#include <stdio.h>
int main(void)
{
    printf("%s %s %s\\n", err_name(ERR_TOOBIG), err_name(ERR_INTERNAL), err_text(ERR_NOTFOUND));
    return sizeof(struct err) == 0;
}
"""


def run(*command, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False, **options)
    if done.returncode != 0:
        raise AssertionError(f"{command} gave {done.returncode}:\n{done.stdout}")
    return done.stdout


class Prefix(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory(prefix="winnow-install-")
        cls.prefix = os.path.join(cls.folder.name, "usr")
        run("cmake", "--install", BUILD, "--prefix", cls.prefix)
        cls.env = dict(os.environ, LD_LIBRARY_PATH=cls.find("libwinnow.so"),
                       PKG_CONFIG_PATH=cls.find("winnow.pc"))

    @classmethod
    def tearDownClass(cls):
        cls.folder.cleanup()

    @classmethod
    def find(cls, name):
        """The folder that holds the file."""
        return next(where for where, _, files in os.walk(cls.prefix) if name in files)

    def compile(self, compiler, *options):
        program = os.path.join(self.folder.name, "program")
        run(compiler, "-o", program, *options)
        return run(program, env=self.env)

    def pkg_config(self, *options):
        return run("pkg-config", *options, "winnow", env=self.env).split()

    def test_program_runs_from_there(self):
        sweep = os.path.join(self.folder.name, "sweep.yaml")
        with open(sweep, "w") as out:
            out.write("sweep: 1\nname: here\ncommand: echo loss={x}\nobjective: {metric: loss}\n"
                      "space: {x: {float: [0, 1]}}\nbudget: {trials: 4}\n")
        winnow = os.path.join(self.prefix, "bin", "winnow")
        said = run(winnow, "run", sweep, cwd=self.folder.name)
        self.assertIn("best trial", said)

    def test_pools(self):
        program = os.path.join(self.prefix, "bin", "..", "share", "winnow", "pools", "slurm")
        env = dict(os.environ, WINNOW_DRY_RUN="1", WINNOW_JOB="winnow-1-1", WINNOW_SLOTS="1",
                   WINNOW_IDLE_S="9", WINNOW_PROGRAM="/opt/winnow")
        self.assertIn("\n#SBATCH --job-name=winnow-1-1\n", run(program, "ask", env=env))

    def test_helper_of_another_release(self):
        with tempfile.TemporaryDirectory(prefix="winnow-mixed-") as mixed:
            shutil.copy(os.path.join(BUILD, "winnow"), mixed)
            shutil.copy(os.path.join(BUILD, "tests", "bin", "other_helper"),
                        os.path.join(mixed, "winnow-trial"))
            sweep = os.path.join(mixed, "sweep.yaml")
            with open(sweep, "w") as out:
                out.write("sweep: 1\nname: mixed\ncommand: echo loss={x}\n"
                          "objective: {metric: loss}\nspace: {x: {float: [0, 1]}}\n"
                          "budget: {trials: 9}\n")
            done = subprocess.run([os.path.join(mixed, "winnow"), "run", "-q", sweep], cwd=mixed,
                                  stderr=subprocess.PIPE, text=True, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("not of one release: install both together", done.stderr)

    def test_manual_has_a_page_for_each_verb(self):
        pages = os.listdir(self.find("winnow.1"))
        overview = run(os.path.join(BUILD, "winnow"), "help", "--all")
        verbs = re.findall(r"^  ([a-z-]+) ", overview, re.M)
        for verb in list(verbs):
            text = run(os.path.join(BUILD, "winnow"), "help", verb)
            listed = text.partition("\nsubcommands (")[2].partition("\n\n")[0]
            verbs += [f"{verb}-{name}" for name in re.findall(r"^  ([a-z-]+) ", listed, re.M)]
        self.assertIn("models-add", verbs)
        self.assertEqual(sorted(pages), sorted(["winnow.1"] + [f"winnow-{v}.1" for v in verbs]))

    def test_example_builds_with_pkg_config(self):
        said = self.compile("cc", os.path.join(EMBED, "embed.c"),
                            *self.pkg_config("--cflags", "--libs"), "-lm")
        self.assertIn('"opt"', said)

    def test_example_builds_with_cmake(self):
        build = os.path.join(self.folder.name, "embed")
        run("cmake", "-S", EMBED, "-B", build, f"-DCMAKE_PREFIX_PATH={self.prefix}")
        run("cmake", "--build", build)
        self.assertIn('"opt"', run(os.path.join(build, "embed"), "tpe", env=self.env))
        self.assertFalse(os.path.exists(os.path.join(build, "winnow")))

    def test_header_stands_alone(self):
        source = os.path.join(self.folder.name, "codes.c")
        with open(source, "w") as out:
            out.write(CODES)
        static = [os.path.join(self.find("libwinnow.a"), "libwinnow.a"),
                  *run("pkg-config", "--libs", "jansson", "yaml-0.1", "libpcre2-8").split(), "-lm"]
        for compiler, language, standard in (("cc", "c", "c17"), ("cc", "c", "c23"),
                                             ("c++", "c++", "c++23")):
            said = self.compile(compiler, f"-I{self.prefix}/include", f"-std={standard}",
                                "-x", language, source, "-x", "none", *static)
            self.assertEqual(said, "ERR_TOOBIG ERR_INTERNAL not found\n")

    def test_names_begin_with_winnow(self):
        shared = os.path.join(self.find("libwinnow.so"), "libwinnow.so")
        static = os.path.join(self.find("libwinnow.a"), "libwinnow.a")
        names = [line.split()[-1].split("@")[0]
                 for library, option in ((shared, "-D"), (static, "-g"))
                 for line in run("nm", option, "--defined-only", library).split("\n")
                 if len(line.split()) == 3]
        self.assertGreater(len(names), 40)
        self.assertEqual([name for name in names if not name.startswith("winnow_")], [])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
