# SPDX-License-Identifier: Apache-2.0
# Search, from the first trial to its conclusions: one file a subject, with lab.py as in tests/integration.
add_python_tests("")

label_tests(no_sanitizers import_optuna)
