# SPDX-License-Identifier: Apache-2.0
# Calls of the system that fail under the real program; see preload.c.
if(WINNOW_SANITIZE)
  return() # their runtime wants to be loaded before ours
endif()

add_library(winnow-fault MODULE preload.c)
target_compile_options(winnow-fault PRIVATE -fPIC) # behind -fPIE of all programs
target_link_libraries(winnow-fault PRIVATE ${CMAKE_DL_LIBS})
add_library(winnow-nfs MODULE network.c)
target_compile_options(winnow-nfs PRIVATE -fPIC)
target_link_libraries(winnow-nfs PRIVATE ${CMAKE_DL_LIBS})
add_library(winnow-locks MODULE database_locks.c)
target_compile_options(winnow-locks PRIVATE -fPIC)
target_link_libraries(winnow-locks PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(winnow-fault winnow-nfs winnow-locks PROPERTIES
  LIBRARY_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin")

find_package(Python3 COMPONENTS Interpreter REQUIRED)
function(add_fault_test name script)
  add_test(NAME fault_${name} COMMAND Python3::Interpreter
    "${CMAKE_CURRENT_SOURCE_DIR}/${script}.py" ${ARGN})
  set_tests_properties(fault_${name} PROPERTIES
    LABELS fault
    ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT};WINNOW_UNDER_TEST=$<TARGET_FILE:winnow>;WINNOW_FAULT_PRELOAD=$<TARGET_FILE:winnow-fault>;WINNOW_NFS_PRELOAD=$<TARGET_FILE:winnow-nfs>;WINNOW_LOCKS_PRELOAD=$<TARGET_FILE:winnow-locks>;PYTHONDONTWRITEBYTECODE=1")
endfunction()

add_fault_test(write run_faults write EIO ENOSPC EDQUOT short)
add_fault_test(sync run_faults sync EIO ENOSPC)
add_fault_test(open run_faults open EIO ENOSPC EACCES)
add_fault_test(rename run_faults rename EIO ENOSPC)
add_fault_test(mkdir run_faults mkdir ENOSPC EACCES)
add_fault_test(truncate run_faults truncate EIO)
add_fault_test(unlink run_faults unlink EACCES)
add_fault_test(full full)
add_fault_test(database_locks database_locks)
add_fault_test(full_home full_home)
add_fault_test(home_walk home_walk)
add_fault_test(killed_migration killed_migration)
add_fault_test(races races)
add_fault_test(reclaim reclaim)
add_fault_test(stall stall)
add_fault_test(keygen keygen_faults)
add_fault_test(network_home network_home)
add_fault_test(takeover takeover)

add_unit_test(frames test_frames.c LIBS agent coordinator proto base_sys)
target_compile_definitions(test_frames PRIVATE
  "CORPUS=\"${CMAKE_CURRENT_SOURCE_DIR}/../fuzz/corpora/codec\"")

label_tests(disk fault_takeover)
label_tests(root fault_full_home fault_home_walk fault_reclaim)
