# SPDX-License-Identifier: Apache-2.0
add_unit_test(serving_mlmodel test_mlmodel.c LIBS serving_model)
add_unit_test(serving_booster test_booster.c LIBS serving_model base_sys)
target_compile_definitions(test_serving_booster PRIVATE
  "MODELS=\"${PROJECT_SOURCE_DIR}/tests/fixtures/models\"")
add_unit_test(serving_request test_request.c LIBS serving_model base_sys)
target_compile_definitions(test_serving_request PRIVATE
  "REQUESTS=\"${PROJECT_SOURCE_DIR}/tests/fixtures/serving\"")
add_unit_test(serving_golden test_golden.c LIBS serving_model base_sys)
target_compile_definitions(test_serving_golden PRIVATE
  "GOLDEN=\"${PROJECT_SOURCE_DIR}/tests/golden\"")
add_unit_test(permutation test_permutation.c LIBS serving_importance)
target_compile_definitions(test_permutation PRIVATE
  "GOLDEN=\"${PROJECT_SOURCE_DIR}/tests/golden\"")
add_unit_test(serving_link test_link.c LIBS serving)
add_subdirectory(engine)
add_unit_test(serving_dispatcher test_dispatcher.c fake_worker.c LIBS serving)
add_unit_test(example test_example.c LIBS serving_server)
add_subdirectory(measure)
add_subdirectory(monitor)
add_subdirectory(score)
add_subdirectory(worker)
