# SPDX-License-Identifier: Apache-2.0
add_library(store_testlib STATIC records.c)
target_link_libraries(store_testlib PUBLIC store testlib)

add_unit_test(store_apply test_apply.c LIBS store_testlib store)
add_unit_test(store_query test_query.c LIBS store_testlib store)
add_unit_test(store_artifacts test_artifacts.c LIBS store_testlib store)
add_unit_test(store_joined test_joined.c LIBS store_testlib store)
add_unit_test(store_history test_history.c LIBS store_testlib store)
add_unit_test(store_search test_search.c LIBS store_testlib store)
add_unit_test(store_filter_match test_filter_match.c LIBS store_testlib store)
add_unit_test(store_visibility test_visibility.c LIBS store_testlib store)
add_unit_test(store_open test_open.c LIBS store_testlib store)
add_unit_test(store_audit test_audit.c LIBS store_testlib store)
add_unit_test(store_checkpoint test_checkpoint.c LIBS store_testlib store)
add_unit_test(store_crash test_crash.c LIBS store_testlib store)
add_unit_test(store_model test_model.c LIBS store_testlib store)
add_unit_test(store_logs test_logs.c LIBS store_testlib store)
add_unit_test(store_journal test_journal.c LIBS store_testlib store)
add_unit_test(store_track test_track.c LIBS store_testlib store)
add_unit_test(store_failure test_failure.c LIBS store_testlib store)
add_unit_test(store_full test_full.c LIBS store_testlib store)
add_unit_test(store_fixtures test_fixtures.c LIBS store_testlib store)
target_compile_definitions(test_store_fixtures PRIVATE
  "FIXTURES=\"${CMAKE_CURRENT_SOURCE_DIR}/../../fixtures/stores\"")

# Not a test: makes the stores of tests/fixtures/stores.
add_executable(make_store_fixture EXCLUDE_FROM_ALL make_fixture.c)
target_link_libraries(make_store_fixture PRIVATE store_testlib)

add_subdirectory(s3)

label_tests(root test_store_full)
label_tests(disk test_store_crash)
