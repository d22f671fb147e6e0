# SPDX-License-Identifier: Apache-2.0
# The web page: packages of npm by lock file, bundled by web/build.mjs and compressed. Without
# node, or without its packages, the program says that the page is missing. Run as a script it
# makes the files of WEB_OUT, empty ones then.
set(web_files page.html.gz app.js.gz plots.js.gz style.css.gz)
if(CMAKE_SCRIPT_MODE_FILE)
  file(MAKE_DIRECTORY "${WEB_OUT}")
  set(failed TRUE)
  if(WEB_NPM)
    # Beside a copy of the sources, so that the source tree stays as it is.
    file(COPY "${WEB_SOURCE}/src" "${WEB_SOURCE}/package.json" "${WEB_SOURCE}/package-lock.json"
      "${WEB_SOURCE}/build.mjs" DESTINATION "${WEB_OUT}/tree")
    file(SHA256 "${WEB_SOURCE}/package-lock.json" lock)
    set(said "")
    set(failed 0)
    if(NOT EXISTS "${WEB_OUT}/tree/${lock}")
      execute_process(COMMAND "${WEB_NPM}" ci --omit=dev --prefer-offline --no-audit --no-fund
        WORKING_DIRECTORY "${WEB_OUT}/tree" RESULT_VARIABLE failed OUTPUT_VARIABLE said
        ERROR_VARIABLE said)
    endif()
    if(NOT failed)
      file(TOUCH "${WEB_OUT}/tree/${lock}")
      execute_process(COMMAND node build.mjs "${WEB_OUT}"
        WORKING_DIRECTORY "${WEB_OUT}/tree" RESULT_VARIABLE broken)
      if(broken)
        message(FATAL_ERROR "the web page does not build")
      endif()
    else()
      message(WARNING "the web page is left out: npm could not fetch its packages\n${said}")
    endif()
  else()
    message(STATUS "the web page is left out: npm is not installed")
  endif()
  if(failed)
    foreach(file ${web_files})
      file(WRITE "${WEB_OUT}/${file}" "")
    endforeach()
  endif()
  return()
endif()

option(WINNOW_WEB "Build the web page, if npm is there" ON)
set(WINNOW_WEB_SCRIPT "${CMAKE_CURRENT_LIST_FILE}")
function(add_web_library name)
  set(npm "")
  if(WINNOW_WEB)
    find_program(NPM npm)
    if(NPM)
      set(npm "${NPM}")
    endif()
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
