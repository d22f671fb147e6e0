# SPDX-License-Identifier: Apache-2.0
# The web page: packages of npm by lock file, bundled by web/build.mjs and compressed. Run as a
# script it makes the files of WEB_OUT. They are empty with WINNOW_WEB=OFF, and the program then
# says that the page is missing. A failure writes no file, so the next build tries again.
set(web_files page.html.gz app.js.gz plots.js.gz style.css.gz)
set(web_remedy "To build winnow without its web page, set WINNOW_WEB=OFF.")
if(CMAKE_SCRIPT_MODE_FILE)
  file(MAKE_DIRECTORY "${WEB_OUT}")
  if(NOT WEB_NPM)
    foreach(file ${web_files})
      file(WRITE "${WEB_OUT}/${file}" "")
    endforeach()
    return()
  endif()
  # Beside a copy of the sources, so that the source tree stays as it is.
  file(COPY "${WEB_SOURCE}/src" "${WEB_SOURCE}/package.json" "${WEB_SOURCE}/package-lock.json"
    "${WEB_SOURCE}/build.mjs" DESTINATION "${WEB_OUT}/tree")
  file(SHA256 "${WEB_SOURCE}/package-lock.json" lock)
  if(NOT EXISTS "${WEB_OUT}/tree/${lock}")
    execute_process(COMMAND "${WEB_NPM}" ci --omit=dev --engine-strict --prefer-offline --no-audit --no-fund
      WORKING_DIRECTORY "${WEB_OUT}/tree" RESULT_VARIABLE failed OUTPUT_VARIABLE output
      ERROR_VARIABLE output)
    if(failed)
      message(FATAL_ERROR "npm could not fetch the web page's packages:\n${output}${web_remedy}")
    endif()
    file(TOUCH "${WEB_OUT}/tree/${lock}")
  endif()
  execute_process(COMMAND node build.mjs "${WEB_OUT}"
    WORKING_DIRECTORY "${WEB_OUT}/tree" COMMAND_ERROR_IS_FATAL ANY)
  return()
endif()

option(WINNOW_WEB "Build the web page, which needs npm" ON)
set(WINNOW_WEB_SCRIPT "${CMAKE_CURRENT_LIST_FILE}")
function(add_web_library name)
  set(npm "")
  if(WINNOW_WEB)
    find_program(NPM npm)
    if(NOT NPM)
      message(FATAL_ERROR "npm not found: install Node.js 26 or newer.\n${web_remedy}")
    endif()
    set(npm "${NPM}")
  endif()
  set(out "${PROJECT_BINARY_DIR}/web")
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/web/src/*")
  list(TRANSFORM web_files PREPEND "${out}/" OUTPUT_VARIABLE files)
  add_custom_command(OUTPUT ${files}
    COMMAND "${CMAKE_COMMAND}" "-DWEB_SOURCE=${PROJECT_SOURCE_DIR}/web" "-DWEB_OUT=${out}"
      "-DWEB_NPM=${npm}" -P "${WINNOW_WEB_SCRIPT}"
    DEPENDS ${sources} "${PROJECT_SOURCE_DIR}/web/package-lock.json"
      "${PROJECT_SOURCE_DIR}/web/build.mjs" "${WINNOW_WEB_SCRIPT}"
    COMMENT "Bundling the web page" VERBATIM)
  embed_files(OUTPUT "${out}/web_bytes.c" PREFIX web FILES ${files})
  add_library(${name} STATIC "${out}/web_bytes.c")
endfunction()
