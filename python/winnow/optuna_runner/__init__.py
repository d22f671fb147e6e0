# SPDX-License-Identifier: Apache-2.0
"""`winnow optuna`: runs an unchanged Optuna script with its trials on agents.

The script runs once as the *driver*, in which `Study.optimize` starts a sweep and copies the
trials that end into the study. Each *trial* runs the script again without its storages, calls
the objective once, and exits. With `run.preload`, the trials of a slot share one such run, and
are forked at `optimize`. Optuna is imported only when the script imports it.

| Module | Job |
| --- | --- |
| script, seeds, variables | Running a script the same way twice, and checking that it did |
| script_files | Sharing the files that the script writes between the driver and its trials |
| state, codec | What the driver stores, and what it exchanges with trials |
| driver, optimize, sweep_file, study_writer | The driver |
| replay, storages, objective, agent | A trial |
"""
