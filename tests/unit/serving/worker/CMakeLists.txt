# SPDX-License-Identifier: Apache-2.0
add_unit_test(serving_command test_command.c asked.c LIBS serving_worker)
add_unit_test(serving_batch_check test_batch_check.c LIBS serving_worker m)
add_unit_test(serving_python test_python.c asked.c LIBS serving_worker)
add_unit_test(serving_connection test_connection.c LIBS serving_worker)
add_unit_test(serving_worker test_worker.c LIBS serving_worker)
add_unit_test(serving_library test_library.c asked.c LIBS serving_worker)
target_compile_definitions(test_serving_library PRIVATE
  "MODELS=\"${PROJECT_SOURCE_DIR}/tests/fixtures/models\"")
