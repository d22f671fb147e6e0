# SPDX-License-Identifier: Apache-2.0
add_compile_options(${WINNOW_HOT_CODE_OPTIONS})

# Rules of early stopping, pure.
add_module(pruners .)
target_link_libraries(pruners PUBLIC core PRIVATE PkgConfig::zlib)
