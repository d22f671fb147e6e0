# SPDX-License-Identifier: Apache-2.0
add_library(package_testlib STATIC tree.c)
target_link_libraries(package_testlib PUBLIC packages base_sys testlib)

add_unit_test(package_blob test_blob.c LIBS packages base_sys)
add_unit_test(package_data_hash test_data_hash.c LIBS package_testlib packages base_sys)
add_unit_test(package_file_rules test_file_rules.c LIBS packages)
add_unit_test(package_model_choice test_model_choice.c LIBS packages)
add_unit_test(package_ignore test_ignore.c LIBS packages base_sys)
add_unit_test(package_text_diff test_text_diff.c LIBS packages base_sys)
add_unit_test(package_manifest test_manifest.c LIBS package_testlib packages base_sys)
add_unit_test(package_pack test_pack.c LIBS package_testlib packages base_sys)
add_unit_test(package_reuse test_reuse.c LIBS package_testlib packages base_sys)
add_unit_test(package_seal test_seal.c LIBS packages testlib)
add_unit_test(package_tar test_tar.c LIBS packages testlib)
add_unit_test(package_unpack test_unpack.c LIBS package_testlib packages base_sys)
target_compile_definitions(test_package_unpack PRIVATE
  "ARCHIVES=\"${CMAKE_CURRENT_SOURCE_DIR}/../../fixtures/archives\"")
