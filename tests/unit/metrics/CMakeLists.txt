# SPDX-License-Identifier: Apache-2.0
add_unit_test(metric_line test_metric_line.c LIBS metrics)
add_unit_test(metric_shape test_metric_shape.c LIBS metrics)
add_unit_test(log_rule test_log_rule.c LIBS metrics)
add_unit_test(metric_file test_metric_file.c LIBS metrics)
add_unit_test(wandb_file test_wandb_file.c LIBS metrics)
add_unit_test(metric_files test_metric_files.c LIBS metrics base_sys)
target_compile_definitions(test_metric_files PRIVATE
  "FIXTURES=\"${PROJECT_SOURCE_DIR}/tests/fixtures/followed\"")
add_unit_test(metric_presets test_metric_presets.c LIBS metrics base_sys)
target_compile_definitions(test_metric_presets PRIVATE
  "FIXTURES=\"${PROJECT_SOURCE_DIR}/tests/fixtures/output\"")
add_unit_test(printed test_printed.c LIBS metrics base_sys)
target_compile_definitions(test_printed PRIVATE
  "FIXTURES=\"${PROJECT_SOURCE_DIR}/tests/fixtures/printed\"")
add_unit_test(duplicates test_duplicates.c LIBS metrics)
add_unit_test(resumed_steps test_resumed_steps.c LIBS metrics)
