# SPDX-License-Identifier: Apache-2.0
# The MLflow interface and migration, with lab.py as in tests/integration.
add_python_tests("mlflow_")
