# SPDX-License-Identifier: Apache-2.0
add_module(packages package)
target_link_libraries(packages PUBLIC base base_sys
  PRIVATE PkgConfig::archive PkgConfig::sodium)

# Reads points, results and learning curves from other tools' tables and from other sweeps.
add_module(points points)
target_link_libraries(points PUBLIC client analysis)
