# SPDX-License-Identifier: Apache-2.0
# What the trials of a sweep tell together, pure.
add_library(analysis STATIC
  failures.c
  forecast.c
  forest.c
  importance.c
  influence.c
  ped.c
  related.c
  scale.c
  shares.c
  spread.c
  table.c
  tree.c)
target_link_libraries(analysis PUBLIC core)
