# SPDX-License-Identifier: Apache-2.0
"""LightningCLI, Hydra, Trainer, YAML-config and W&B programs are swept with no edits. These are
the programs and checks of scripts/peers.sh, with stand-ins for the frameworks."""
import os
import sys

from lab import main, repo

sys.path.append(repo("tests", "peers"))
import parts  # noqa: E402
import sweeps  # noqa: E402

TRIALS = 7


def test_of(name):
    def test(lab):
        lab.env = {key: value for key, value in lab.env.items() if not key.startswith("WANDB_")}
        os.mkdir(lab.path("bin"))
        os.symlink(sys.executable, lab.path("bin", "python"))
        lab.env.update(PATH=f"{lab.path('bin')}:{lab.env['PATH']}", HOPELESS_TRIAL=str(TRIALS - 1),
                       PYTHONPATH=repo("tests", "e2e", "programs", "standins"))
        sweeps.copy_program(lab, parts.SWEEPS[name])
        sweeps.check_sweep(lab, parts.SWEEPS[name], TRIALS)
    test.__name__ = name
    return test


main(*map(test_of, sys.argv[1:] or parts.SWEEPS))
