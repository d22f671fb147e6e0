# SPDX-License-Identifier: Apache-2.0
# Plots, their descriptions and their renderers for SVG and the web page, pure.
add_module(figure . plots)
target_link_libraries(figure PUBLIC base)
