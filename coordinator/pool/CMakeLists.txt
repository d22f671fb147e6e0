# SPDX-License-Identifier: Apache-2.0
# Jobs in which agents run, as many as are wanted. Pure.
add_module(pool .)
target_link_libraries(pool PUBLIC core)
