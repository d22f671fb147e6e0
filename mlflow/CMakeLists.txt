# SPDX-License-Identifier: Apache-2.0
# Reads and writes what MLflow keeps, so that a team can move, or use its tools.
add_module(mlflow .)
# syncfs is not in POSIX.
set_source_files_properties(target.c PROPERTIES COMPILE_DEFINITIONS _GNU_SOURCE)
target_link_libraries(mlflow PUBLIC core base base_sys store)

# Imports into a home, and exports from one.
add_module(mlflow_transfer import export optuna)
target_link_libraries(mlflow_transfer PUBLIC mlflow client points)

# Looks up and adds models in a home's registry.
add_module(mlflow_registry registry)
target_link_libraries(mlflow_registry PUBLIC client serving_model)
