# SPDX-License-Identifier: Apache-2.0
add_unit_test(param_cell test_param_cell.c LIBS cli)

add_unit_test(search_range test_search_range.c LIBS infer)
add_unit_test(help_text test_help_text.c LIBS infer)
target_compile_definitions(test_help_text PRIVATE
  "FIXTURES=\"${PROJECT_SOURCE_DIR}/tests/fixtures/help\"")
add_unit_test(source test_source.c LIBS infer)
add_unit_test(metric_source test_metric_source.c LIBS plan)
add_unit_test(matrix_file test_matrix_file.c LIBS plan)
add_unit_test(mlflow_meta test_meta.c LIBS mlflow base)
add_unit_test(mlflow_target test_target.c LIBS mlflow base base_sys)
add_unit_test(tunnel_route test_route.c LIBS tunnel)
