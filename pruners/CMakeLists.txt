# SPDX-License-Identifier: Apache-2.0
# Rules of early stopping, pure.
add_library(pruners STATIC
  asha.c
  auto.c
  combine.c
  forecast.c
  interval.c
  median.c
  patience.c
  place.c
  rank.c
  registry.c
  sim_search.c
  sim_table.c
  simulate.c
  threshold.c
  wilcoxon.c
)
target_link_libraries(pruners PUBLIC core)
