# SPDX-License-Identifier: Apache-2.0
"""`winnow optuna`: runs an unchanged Optuna script with its trials on agents.

The script runs once as the *driver*, in which `Study.optimize` starts a sweep and copies the
trials that end into the study. A local trial's process only delegates to the driver or to a
*worker* that was forked from it. Other trials *replay* the script without its storages, call the
objective once, and exit. With `run.preload`, the trials of a slot share one replay, and are forked
at `optimize`. Optuna is imported only when the script imports it.

| Module | Job |
| --- | --- |
| script, seeds, variables | Running a script the same way twice, and checking that it did |
| script_files | Sharing the files that the script writes between the driver and its trials |
| state, codec | What the driver stores, and what it exchanges with trials |
| driver, optimize, sweep_file, study_writer, inputs, read_hooks, mlflow_runs | The driver |
| supervisor, termination, lock, syscalls | Surviving crashes, signals and second commands |
| trials | Running the objective |
| resuming | Continuing after an interruption |
"""
