# SPDX-License-Identifier: Apache-2.0
# Every decision about sweeps, trials and attempts. Pure.
add_module(engine . *)
target_link_libraries(engine PUBLIC pool)
