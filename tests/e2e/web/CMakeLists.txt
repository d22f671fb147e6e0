# SPDX-License-Identifier: Apache-2.0
# The web page: its types and lint (web_check), and each NAME.mjs as the test web_NAME, in
# Debian's Chromium against a real coordinator. Needs node, npm and their packages
# (web/package-lock.json); skipped where they are missing. The page's requests are also tested
# with sanitizers (tests/e2e/http, tests/e2e/results); the page itself is the same then.
function(add_web_test name)
  add_test(NAME web_${name} COMMAND sh "${CMAKE_CURRENT_SOURCE_DIR}/run.sh"
    "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" ${ARGN})
  set_tests_properties(web_${name} PROPERTIES LABELS "web"
    SKIP_REGULAR_EXPRESSION "${WINNOW_SKIPPED}")
  if(name STREQUAL "prepare")
    set_tests_properties(web_${name} PROPERTIES FIXTURES_SETUP web_packages)
  else()
    set_tests_properties(web_${name} PROPERTIES FIXTURES_REQUIRED web_packages)
  endif()
endfunction()

if(TARGET winnow AND NOT WINNOW_SANITIZE)
  add_web_test(prepare prepare)
  add_web_test(check check)
  file(GLOB files CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *.mjs)
  list(REMOVE_ITEM files harness.mjs)
  foreach(file ${files})
    get_filename_component(name ${file} NAME_WE)
    add_web_test(${name} ${file} "$<TARGET_FILE:winnow>")
  endforeach()
endif()
