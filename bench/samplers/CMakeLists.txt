# SPDX-License-Identifier: Apache-2.0
# Samplers measured and compared: ninja bench_samplers; see README.md.
add_executable(bench_samplers EXCLUDE_FROM_ALL
  forecast.c functions.c made.c main.c problem.c quality.c recording.c serve.c speed.c
  spikes.c steps.c sweeps.c)
target_link_libraries(bench_samplers PRIVATE samplers findings analysis pruners base_sys)
