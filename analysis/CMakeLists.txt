# SPDX-License-Identifier: Apache-2.0
add_compile_options(${WINNOW_HOT_CODE_OPTIONS})

# What the trials of a sweep tell together, pure.
add_module(analysis . results)
target_link_libraries(analysis PUBLIC core)

# Conclusions about the best trial; they use the samplers' Gaussian process.
add_module(findings findings)
target_link_libraries(findings PUBLIC analysis samplers)

# Checks that a program gets its parameters and that its output is read correctly.
add_module(checks checks)
target_link_libraries(checks PUBLIC metrics)
