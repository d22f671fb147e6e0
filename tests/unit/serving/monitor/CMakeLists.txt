# SPDX-License-Identifier: Apache-2.0
add_unit_test(monitor_sample test_sample.c LIBS serving_monitor)
add_unit_test(serving_drift test_drift.c LIBS serving_monitor)
target_compile_definitions(test_serving_drift PRIVATE
  "GOLDEN=\"${PROJECT_SOURCE_DIR}/tests/golden\"")
add_unit_test(monitor_alert_rule test_alert_rule.c LIBS serving_monitor)
add_unit_test(serving_labels test_labels.c LIBS serving_monitor)
