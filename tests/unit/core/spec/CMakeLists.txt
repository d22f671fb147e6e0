# SPDX-License-Identifier: Apache-2.0
add_unit_test(core_pool_spec test_pool_spec.c LIBS spec_rig)
add_unit_test(core_config_merge test_config_merge.c LIBS core)
add_unit_test(core_preload test_preload.c LIBS spec_rig)
add_unit_test(core_population test_population.c LIBS samplers pruners)
add_unit_test(core_computed test_computed.c LIBS spec_rig)
