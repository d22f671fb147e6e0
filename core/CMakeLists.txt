# SPDX-License-Identifier: Apache-2.0
# What sweeps, trials, runs and points are; below it the sweep file (spec) and what
# MLflow's interface asks for without a database (tracking). Pure.
add_module(core . * spec/data)
target_link_libraries(core PUBLIC base)
