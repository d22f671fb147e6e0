# SPDX-License-Identifier: Apache-2.0
# Suggestion algorithms, pure.
add_library(samplers STATIC
  archive.c
  auto/auto.c
  auto/explore.c
  auto/known.c
  auto/near_guess.c
  auto/origin.c
  cells.c
  cma/advice.c
  cma/calm.c
  cma/cma.c
  cma/course.c
  cma/eigen.c
  cma/evolution.c
  cma/guess.c
  cma/margin.c
  cma/order.c
  cma/places.c
  cma/rest.c
  cma/runs.c
  count.c
  ensemble/branch.c
  ensemble/ensemble.c
  ensemble/kernel.c
  ensemble/model.c
  ensemble/observations.c
  ensemble/posterior.c
  fresh.c
  gp/aim.c
  gp/climb.c
  gp/dense.c
  gp/dense_plain.c
  gp/descend.c
  gp/fit.c
  gp/fits.c
  gp/gp.c
  gp/excess.c
  gp/expect.c
  gp/lessons.c
  gp/layout.c
  gp/news.c
  gp/process.c
  gp/promise.c
  gp/ray.c
  gp/search.c
  gp/seen.c
  gp/spots.c
  gp/stopped.c
  gp/warp.c
  grid.c
  joint.c
  qmc.c
  random.c
  registry.c
  relate.c
  sobol.c
  sobol_table.c
  study.c
  tpe/axis.c
  tpe/chance.c
  tpe/kept.c
  tpe/model.c
  tpe/parzen.c
  tpe/parzen_draw.c
  tpe/parzen_score.c
  tpe/score.c
  tpe/score_plain.c
  tpe/split.c
  tpe/split_results.c
  tpe/tpe.c
  tpe/widths.c
  walk.c
)
target_link_libraries(samplers PUBLIC core)

# One source of vector arithmetic for each width of registers (tpe/score.h, gp/dense.h).
set_source_files_properties(cma/guess.c tpe/parzen.c tpe/score_plain.c tpe/widths.c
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
