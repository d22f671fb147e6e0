# SPDX-License-Identifier: Apache-2.0
"""A trial sees what the program sees by hand, and the user's files survive it."""
import glob
import json
import os
import random
import subprocess
from pathlib import Path

from lab import equal, main

LIST = r"""
find tree -printf '%p %y %m %T@\n' | LC_ALL=C sort
find tree -type f -size -1000k -print0 | LC_ALL=C sort -z | xargs -0 cksum
find -L tree -type f -printf '%p %s\n' | LC_ALL=C sort
git rev-parse HEAD; git branch --show-current; git log -1 --format=%s
"""
CHANGES = ["rm -rf {0}", "echo new >{0}", "echo more >>{0}", "mv {0} {0}.old", "echo x >{0}.new",
           "echo x >{0}.tmp; mv {0}.tmp {0}", "rm -rf {0}; mkdir {0}", "rm -rf {0}; ln -s /no {0}"]
GIT = "git -c user.name=a -c user.email=a@example.org"


def shell(text, where):
    return subprocess.run(["sh", "-ec", text], cwd=where, check=True, capture_output=True).stdout


def run(lab, top, script, trials, **keys):
    keys = {"sweep": 1, "name": top.name, "command": "sh train.sh {x}",
            "objective": {"metric": "loss"}, "space": {"x": {"choice": list(range(trials))}},
            "search": {"sampler": "grid"}, "project": {"freeze": True}, **keys}
    (top / "train.sh").write_text(script + "\necho loss=1\n")
    (top / "s.yaml").write_text(json.dumps(keys))
    result = lab.winnow("run", str(top / "s.yaml"), "--slots", "1", "--http", "none")
    return result.out + result.err


def random_tree(rng, top):
    directories, files = [top], []
    top.mkdir(parents=True)
    for i in range(6):
        directories.append(rng.choice(directories) / f"d {i}é")
        directories[-1].mkdir(rng.choice([0o700, 0o755]))
    for directory in directories:
        endings = rng.choice([[".jpg"], [".jpg"], [".py", ".yaml", ".txt", ".pt", ""]])
        for i in range(rng.choice([0, 3, 3, 10, 1100 if len(endings) == 1 else 5])):
            files.append(directory / f"{i}{rng.choice(endings)}")
            files[-1].write_text(str(rng.random()))
            files[-1].chmod(rng.choice([0o600, 0o644, 0o664, 0o755]))
    files.append(rng.choice(directories) / "large.npy")
    with open(files[-1], "w") as file:
        file.truncate(17 << 20)
    link = rng.choice(directories) / "link"
    link.symlink_to(os.path.relpath(rng.choice(files), link.parent))
    for path in *files, *directories, link:
        os.utime(path, ns=(0, rng.randrange(10**18, 16 * 10**17)), follow_symlinks=False)
    return directories[1:] + rng.sample(files, min(len(files), 12)) + [files[-1], link]


def random_trees_equal_their_copies(lab):
    for seed in range(int(os.environ.get("WINNOW_TREES", 6))):
        rng, top = random.Random(seed), Path(lab.path(f"p{seed}"))
        paths = random_tree(rng, top / "tree")
        (top / ".gitignore").write_text(rng.choice(["", "tree\n", "d 1*\n", "*.jpg\n"]))
        shell(f"git init -q; {GIT} commit -qm one --allow-empty; " + rng.choice(
            ["git checkout -qb a/b", "git checkout -q --detach", "git pack-refs --all"]), top)
        by_hand = shell(LIST, top)
        script = f"({LIST}) >{top}.$1\n{GIT} commit -qm two --allow-empty\n"
        for trial in 0, 1, 2:
            for path in rng.sample(paths, 5):
                change = rng.choice(CHANGES).format(f"'{path.relative_to(top)}'")
                script += f"[ $1 != {trial} ] || ({change})\n"
        run(lab, top, script, 4)
        seen = [Path(f"{top}.{trial}").read_bytes() for trial in range(4)] + [shell(LIST, top)]
        for i, text in enumerate(seen):
            different = set(text.splitlines()) ^ set(by_hand.splitlines())
            equal(sorted(different)[:6], [], f"seed {seed}, listing {i}")


def replaced_file_is_kept_once(lab):
    top, scratch = Path(lab.path("project")), Path(lab.path("scratch"))
    top.mkdir()
    scratch.mkdir()
    (top / "out").symlink_to(scratch)
    (scratch / "model.pt").write_text("precious")
    # Only the first eight trials are watched for collisions.
    printed = run(lab, top, "echo $1 >out/new.txt; [ $1 -lt 9 ] || echo $1 >out/model.pt", 12)
    [backup] = glob.glob(f"{top}/.winnow/replaced/*")
    equal([(path.name, path.read_text()) for path in Path(backup).rglob("*") if path.is_file()],
          [("model.pt", "precious")])
    equal(printed.count(backup), 1, printed)


def large_file_is_updated_in_place(lab):
    top = Path(lab.path("update"))
    top.mkdir()
    shell("echo old | tee large huge; truncate -s 65M large; truncate -s 5G huge;"
          "touch -d 2020-01-01 large huge", top)
    printed = run(lab, top, f": <>huge; head -n 1 <>large >>{top}.seen;"
                  f"stat -c %z large >>{top}.times; [ $1 != 1 ] || echo new 1<>large", 3)
    equal(lab.lines("update.seen"), ["old"] * 3)
    equal(len(set(lab.lines("update.times"))), 2, "copies")
    equal(shell("head -n 1 large", top), b"old\n")
    assert "in place" not in printed, printed
    printed = run(lab, top, "echo new 1<>huge", 2, name="huge")
    equal(printed.count("changed your file 'huge' in place"), 1, printed)


def cells_share_a_prepared_dataset(lab):
    top = Path(lab.path("cells"))
    (top / "data").mkdir(parents=True)
    shell("seq 1100 | xargs touch", top / "data")
    run(lab, top, f"stat -c '%i %z' data/1 >>{top}.seen; test ! -e data/cache || exit 1;"
        "touch data/cache", 2, matrix={"m": ["a", "b"]}, command="sh train.sh {x} {m}")
    seen = Path(f"{top}.seen").read_text().splitlines()
    equal(seen, [seen[0]] * 4)


def reproduction_is_isolated_too(lab):
    top = Path(lab.path("again"))
    (top / "lib").mkdir(parents=True)
    shell("truncate -s 20M large.npy; echo 'print(1)' >lib/own.py", top)
    lab.env["PYTHONPATH"] = str(top / "lib")
    run(lab, top, f"echo x >large.npy; python3 -c 'import own' >>{top}.seen", 1)
    (top / "lib/own.py").write_text("print(2)")
    lab.winnow("reproduce", "again/0", "--http", "none")
    equal(Path(f"{top}.seen").read_text(), "1\n1\n")
    equal((top / "large.npy").stat().st_size, 20 << 20)


main(random_trees_equal_their_copies, replaced_file_is_kept_once, cells_share_a_prepared_dataset,
     large_file_is_updated_in_place, reproduction_is_isolated_too)
