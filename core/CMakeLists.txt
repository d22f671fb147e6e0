# SPDX-License-Identifier: Apache-2.0
add_compile_options(${WINNOW_HOT_CODE_OPTIONS})

# What sweeps, trials, runs and points are; below it the sweep file (spec) and what
# MLflow's interface asks for without a database (tracking). Pure.
add_module(core . *)
target_link_libraries(core PUBLIC base)
