# SPDX-License-Identifier: Apache-2.0
# Descriptions of plots and their SVG renderer, pure.
add_module(figure .)
target_link_libraries(figure PUBLIC base)
