# SPDX-License-Identifier: Apache-2.0
add_library(analysis_golden STATIC golden.c)
target_link_libraries(analysis_golden PUBLIC spec_rig analysis)
target_compile_definitions(analysis_golden PUBLIC "GOLDEN=\"${PROJECT_SOURCE_DIR}/tests/golden\"")

add_unit_test(analysis_influence test_influence.c LIBS analysis_golden)
add_unit_test(analysis_checks test_checks.c LIBS checks m)
add_unit_test(analysis_extrapolate test_extrapolate.c LIBS analysis m)
add_unit_test(analysis_failures test_failures.c LIBS analysis_golden)
add_unit_test(analysis_importance test_importance.c LIBS analysis_golden)
add_unit_test(analysis_findings test_findings.c LIBS spec_rig findings m)
add_unit_test(analysis_infer_space test_infer_space.c LIBS analysis m)
add_unit_test(analysis_forecast test_forecast.c LIBS analysis m)
add_unit_test(analysis_ped test_ped.c LIBS analysis_golden)
add_unit_test(analysis_related test_related.c LIBS spec_rig analysis m)
add_unit_test(analysis_shares test_shares.c LIBS analysis_golden)
add_unit_test(analysis_spread test_spread.c LIBS analysis_golden)

label_tests(no_sanitizers test_analysis_importance)
