# SPDX-License-Identifier: Apache-2.0
# Suites that every implementation of an interface must pass.
add_unit_test(sampler_contract sampler_contract.c sampler_rig.c LIBS spec_rig)
add_unit_test(sampler_history sampler_history.c sampler_rig.c LIBS spec_rig)
add_unit_test(pruner_contract pruner_contract.c LIBS pruners samplers)

get_directory_property(tests TESTS)
label_tests(no_sanitizers ${tests})
