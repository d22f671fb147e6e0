# SPDX-License-Identifier: Apache-2.0
add_module(bucket .)
target_link_libraries(bucket PUBLIC base base_sys packages store)
