# SPDX-License-Identifier: Apache-2.0
# The whole cluster under a virtual clock; see docs/internals/simulation.md.
add_library(sim_objects OBJECT
  bundles.c commands.c coord.c derive.c digest.c disk.c faults.c folder.c frames.c home.c lab.c main.c net.c node.c
  oracle.c oracle_aside.c oracle_checkpoint.c oracle_holds.c oracle_jobs.c oracle_keep.c oracle_lab.c oracle_promote.c oracle_records.c oracle_runs.c oracle_stop.c plan.c posted.c
  prep.c proc.c receive.c sim.c site.c spool.c storage.c takeover.c trial_model.c users.c vfs.c
  workload.c)
target_link_libraries(sim_objects PUBLIC samplers pruners agent agent_core coordinator store base_sys
  PkgConfig::sqlite)
add_executable(winnow-sim)
target_link_libraries(winnow-sim PRIVATE sim_objects)
set_target_properties(winnow-sim PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin")

# With sanitizers, fewer seeds fit into the time.
add_test(NAME sim COMMAND winnow-sim --seeds 1..5000 --seconds 40)
add_test(NAME sim_same COMMAND
  "${CMAKE_CURRENT_SOURCE_DIR}/same.sh" $<TARGET_FILE:winnow-sim>)
# Seeds that found bugs, and that `sim` does not reach in its time.
add_test(NAME sim_collected_end COMMAND winnow-sim --seed 3054)
add_test(NAME sim_signalled_exit COMMAND winnow-sim --seed 3243)
add_test(NAME sim_collected_start COMMAND winnow-sim --seed 1895 --commands)
add_test(NAME sim_missing_step COMMAND winnow-sim --seed 2397 --commands)
add_test(NAME sim_moved_repeat COMMAND winnow-sim --seed 3967)
add_test(NAME sim_move_beyond_budget COMMAND winnow-sim --seed 778)
add_test(NAME sim_front_after_retry COMMAND winnow-sim --seed 2140)
add_test(NAME sim_patience_after_promotion COMMAND winnow-sim --seed 5036)
add_test(NAME sim_checkpoint_came_back COMMAND winnow-sim --seed 5094)
add_test(NAME sim_checkpoint_after_repeats COMMAND winnow-sim --seed 6782)
add_test(NAME sim_prefetch_without_gpus COMMAND winnow-sim --seed 700267)
add_test(NAME sim_made_up_end COMMAND winnow-sim --seed 8365 --jobs)
add_test(NAME sim_stalled_hello COMMAND winnow-sim --seed 9408)
add_test(NAME sim_collected_prefetch COMMAND winnow-sim --seed 10112 --commands)
add_test(NAME sim_retried_repeat COMMAND winnow-sim --seed 5019)
add_test(NAME sim_hello_while_starting COMMAND winnow-sim --seed 14645)
add_test(NAME sim_move_beyond_user_slots COMMAND winnow-sim --seed 15256)
add_test(NAME sim_refused_job_exists COMMAND winnow-sim --seed 16446 --jobs)
add_test(NAME sim_only_faulty_left COMMAND winnow-sim --seed 2280)
set(regressions sim_collected_end sim_signalled_exit sim_collected_start sim_missing_step
  sim_moved_repeat sim_move_beyond_budget sim_front_after_retry sim_patience_after_promotion
  sim_checkpoint_came_back sim_checkpoint_after_repeats sim_made_up_end sim_stalled_hello
  sim_collected_prefetch sim_retried_repeat sim_hello_while_starting sim_move_beyond_user_slots
  sim_refused_job_exists sim_only_faulty_left)
set_tests_properties(sim sim_same ${regressions} PROPERTIES
  TIMEOUT 180 LABELS sim ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT}")
label_tests(both_builds sim)
label_tests(no_sanitizers sim_same ${regressions})

# The test of the test: the object of the changed file takes the place of the library's.
# Sanitizers have nothing to find in programs that are wrong on purpose.
if(WINNOW_SANITIZE)
  return()
endif()
include(mutants.cmake)
foreach(name ${mutants})
  set(source "${PROJECT_SOURCE_DIR}/${mutant_${name}_file}")
  set(changed "${CMAKE_CURRENT_BINARY_DIR}/mutants/${name}.c")
  add_custom_command(OUTPUT "${changed}"
    COMMAND "${CMAKE_COMMAND}" "-DINPUT=${source}" "-DOUTPUT=${changed}"
      "-DRULES=${CMAKE_CURRENT_SOURCE_DIR}/mutants.cmake" "-DNAME=${name}"
      -P "${CMAKE_CURRENT_SOURCE_DIR}/mutate.cmake"
    DEPENDS "${source}" mutants.cmake mutate.cmake)
  add_executable(winnow-sim-${name} "${changed}")
  target_compile_options(winnow-sim-${name} PRIVATE -w)
  target_link_libraries(winnow-sim-${name} PRIVATE sim_objects)
  set_target_properties(winnow-sim-${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin/mutants")
  add_test(NAME sim_mutant_${name} COMMAND
    winnow-sim-${name} --seeds 1..1000 --expect-caught ${mutant_${name}_options})
  set_tests_properties(sim_mutant_${name} PROPERTIES
    TIMEOUT 300 LABELS "sim;sim_mutants" ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT}")
endforeach()
