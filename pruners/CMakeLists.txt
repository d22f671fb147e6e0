# SPDX-License-Identifier: Apache-2.0
# Rules of early stopping, pure.
add_module(pruners .)
target_link_libraries(pruners PUBLIC core)
