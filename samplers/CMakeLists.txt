# SPDX-License-Identifier: Apache-2.0
add_compile_options(${WINNOW_HOT_CODE_OPTIONS})

# Suggestion algorithms, pure.
add_module(samplers . * gp/adapt gp/cost EXCLUDE "^exports[.]c|_avx")
target_link_libraries(samplers PUBLIC core)

# One source of vector arithmetic for each width of registers (tpe/score.h, dense.c).
set_source_files_properties(cma/quadratic.c tpe/parzen.c tpe/score_plain.c tpe/widths.c
  ensemble/kernel.c ensemble/model.c gp/dense.c gp/dense_plain.c gp/fit.c gp/process.c PROPERTIES
  COMPILE_OPTIONS "-O3;-fno-math-errno")
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  target_sources(samplers PRIVATE tpe/score_avx2.c tpe/score_avx512.c gp/dense_avx2.c
    gp/dense_avx512.c)
  set_source_files_properties(tpe/score_avx2.c gp/dense_avx2.c PROPERTIES
    COMPILE_OPTIONS "-O3;-fno-math-errno;-mavx2")
  set_source_files_properties(tpe/score_avx512.c gp/dense_avx512.c PROPERTIES
    COMPILE_OPTIONS "-O3;-fno-math-errno;-mavx512f;-mavx512dq")
endif()

# Instrumented code is not for other programs.
if(NOT WINNOW_SANITIZE AND NOT WINNOW_FUZZ)
  include(Library.cmake)
endif()
