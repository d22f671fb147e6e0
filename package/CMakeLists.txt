# SPDX-License-Identifier: Apache-2.0
add_module(packages .)
target_link_libraries(packages PUBLIC base base_sys
  PRIVATE PkgConfig::archive PkgConfig::sodium)
