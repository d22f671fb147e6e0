# SPDX-License-Identifier: Apache-2.0
# What the trials of a sweep tell together, pure.
add_library(analysis STATIC
  anova.c
  basis.c
  design.c
  extrapolate.c
  failures.c
  forecast.c
  forest.c
  importance.c
  influence.c
  ped.c
  regression.c
  related.c
  residuals.c
  scale.c
  shares.c
  spread.c
  table.c
  tree.c)
target_link_libraries(analysis PUBLIC core)

# Conclusions about the best trial; they use the samplers' Gaussian process.
add_library(findings STATIC
  findings/bounds.c
  findings/limits.c
  findings/noise.c
  findings/ranges.c
  findings/surrogate.c)
target_link_libraries(findings PUBLIC analysis samplers)
