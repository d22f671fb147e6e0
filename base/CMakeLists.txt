# SPDX-License-Identifier: Apache-2.0
add_compile_options(${WINNOW_HOT_CODE_OPTIONS})

add_module(base .)
target_link_libraries(base PUBLIC PkgConfig::jansson m
  PRIVATE PkgConfig::yaml PkgConfig::pcre2)
set_source_files_properties(cholesky.c PROPERTIES COMPILE_OPTIONS "-O3;-fno-math-errno")

add_module(base_sys sys)
target_link_libraries(base_sys PUBLIC base Threads::Threads PRIVATE PkgConfig::uv ${CMAKE_DL_LIBS})
# It is loaded when it is needed (sys/lazy.def).
target_include_directories(base_sys SYSTEM PUBLIC
  $<TARGET_PROPERTY:PkgConfig::curl,INTERFACE_INCLUDE_DIRECTORIES>)
