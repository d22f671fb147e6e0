# SPDX-License-Identifier: Apache-2.0
add_unit_test(pool test_pool.c pool_rig.c LIBS pool)
add_unit_test(pool_response test_pool_response.c pool_rig.c LIBS pool)
add_unit_test(pool_call test_pool_call.c pool_rig.c LIBS pool)
add_unit_test(pool_outage test_pool_outage.c pool_rig.c LIBS pool)
