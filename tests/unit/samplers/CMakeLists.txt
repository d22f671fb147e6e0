# SPDX-License-Identifier: Apache-2.0
add_unit_test(samplers_cma test_cma.c LIBS spec_rig)
add_unit_test(samplers_cma_order test_cma_order.c LIBS samplers)
add_unit_test(samplers_cma_golden test_cma_golden.c LIBS spec_rig)
add_unit_test(samplers_auto test_auto.c LIBS spec_rig)
add_unit_test(samplers_fresh test_fresh.c LIBS spec_rig)
add_unit_test(samplers_gp test_gp.c LIBS samplers)
add_unit_test(samplers_gp_dense test_gp_dense.c LIBS samplers)
add_unit_test(samplers_gp_training_set test_gp_training_set.c LIBS samplers)
add_unit_test(samplers_gp_noise test_gp_noise.c LIBS spec_rig)
add_unit_test(samplers_gp_golden test_gp_golden.c LIBS samplers)
add_unit_test(samplers_gp_ray test_gp_ray.c LIBS samplers)
add_unit_test(samplers_grid test_grid.c LIBS spec_rig)
add_unit_test(samplers_open test_open.c LIBS spec_rig)
add_unit_test(samplers_qmc test_qmc.c LIBS spec_rig)
add_unit_test(samplers_random test_random.c LIBS spec_rig)
add_unit_test(samplers_archive test_archive.c LIBS samplers)
add_unit_test(samplers_sobol test_sobol.c LIBS samplers)
add_unit_test(samplers_study test_study.c LIBS samplers)
add_unit_test(samplers_tpe test_tpe.c tpe_rig.c LIBS spec_rig)
add_unit_test(samplers_tpe_failures test_tpe_failures.c tpe_rig.c LIBS spec_rig)
add_unit_test(samplers_tpe_split_cache test_tpe_split_cache.c LIBS samplers)
add_unit_test(samplers_tpe_old test_tpe_old.c tpe_rig.c LIBS spec_rig)
add_unit_test(samplers_tpe_split test_tpe_split.c LIBS samplers)
add_unit_test(samplers_tpe_score test_tpe_score.c LIBS samplers)
add_unit_test(samplers_tpe_golden test_tpe_golden.c LIBS spec_rig)
add_unit_test(samplers_walk test_walk.c LIBS spec_rig)
add_unit_test(samplers_relate test_relate.c LIBS spec_rig)
foreach(name cma_golden gp_golden tpe_golden tpe_split)
  target_compile_definitions(test_samplers_${name} PRIVATE
    "GOLDEN=\"${PROJECT_SOURCE_DIR}/tests/golden\"")
endforeach()

# The example of embedding does what it says.
add_executable(example_embed "${PROJECT_SOURCE_DIR}/examples/embed/embed.c")
target_link_libraries(example_embed PRIVATE samplers)
set_target_properties(example_embed PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin")
add_test(NAME example_embed COMMAND example_embed qmc)
set_tests_properties(example_embed PROPERTIES
  LABELS unit ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT}"
  PASS_REGULAR_EXPRESSION "^0\\.[01][0-9]* {\"lr\":")

label_tests(no_sanitizers test_samplers_relate test_samplers_tpe_failures test_samplers_walk)
