# SPDX-License-Identifier: Apache-2.0
# The web page in Debian's Chromium against a real coordinator, and its types and lint. Needs
# node, npm and their packages (web/package-lock.json); skipped where they are missing. What
# the page asks is tried with sanitizers, too (tests/answers, tests/integration); the page
# itself is the same then.
if(TARGET winnow AND NOT WINNOW_SANITIZE)
  add_test(NAME web_page COMMAND sh "${CMAKE_CURRENT_SOURCE_DIR}/run.sh"
    "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" "$<TARGET_FILE:winnow>")
  set_tests_properties(web_page PROPERTIES TIMEOUT 600 LABELS "web"
    SKIP_REGULAR_EXPRESSION "skipped: ")
endif()
