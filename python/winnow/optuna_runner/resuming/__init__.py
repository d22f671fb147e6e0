# SPDX-License-Identifier: Apache-2.0
"""Continues an interrupted script: restores what it can, and names the rest in one warning.

| Step | Modules |
| --- | --- |
| Save what the trials change | snapshot, study_attributes, setup_attributes |
| Catch up, repeating no write | resumed_files, backups, generated_files, resumed_studies |
| Give back the first run's names | timestamps, study_names, random_names, temporary_files, links |
| Match a call of optimize, and restore | resume, ended_trials, differences |
"""

__all__ = ["differences", "random_names", "resume", "resumed_files", "resumed_studies",
           "setup_attributes", "snapshot", "study_attributes", "study_names"]
