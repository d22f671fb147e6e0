# SPDX-License-Identifier: Apache-2.0
add_unit_test(analysis_influence test_influence.c golden.c LIBS spec_rig analysis)
add_unit_test(analysis_extrapolate test_extrapolate.c LIBS analysis m)
add_unit_test(analysis_failures test_failures.c golden.c LIBS spec_rig analysis)
add_unit_test(analysis_importance test_importance.c golden.c LIBS spec_rig analysis)
add_unit_test(analysis_forecast test_forecast.c LIBS analysis m)
add_unit_test(analysis_ped test_ped.c golden.c LIBS spec_rig analysis)
add_unit_test(analysis_related test_related.c LIBS spec_rig analysis m)
add_unit_test(analysis_shares test_shares.c golden.c LIBS spec_rig analysis)
add_unit_test(analysis_spread test_spread.c golden.c LIBS spec_rig analysis)
foreach(name influence failures importance ped shares spread)
  target_compile_definitions(test_analysis_${name} PRIVATE
    "GOLDEN=\"${PROJECT_SOURCE_DIR}/tests/golden\"")
endforeach()
