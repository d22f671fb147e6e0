# SPDX-License-Identifier: Apache-2.0
add_module(http .)
target_link_libraries(http PUBLIC base base_sys PkgConfig::uv
  PRIVATE PkgConfig::microhttpd PkgConfig::gnutls PkgConfig::zlib PkgConfig::sodium)
