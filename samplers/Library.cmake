# SPDX-License-Identifier: Apache-2.0
# libwinnow: the samplers for other programs, as sampler.h offers them. Only its names are
# to be seen, so that a program's own `str_from` or `mem_free` does not meet ours.
include(GNUInstallDirs)

# The program links the same objects, so they are position-independent for both.
foreach(library base core samplers)
  target_compile_options(${library} PRIVATE -fPIC -fvisibility=hidden)
endforeach()

add_library(winnow_shared SHARED exports.c study.c)
target_compile_options(winnow_shared PRIVATE -fPIC)
target_link_libraries(winnow_shared PRIVATE samplers)
target_link_options(winnow_shared PRIVATE
  "-Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/library.map" -Wl,--no-undefined)
set_target_properties(winnow_shared PROPERTIES OUTPUT_NAME winnow
  VERSION "${PROJECT_VERSION}" SOVERSION "${PROJECT_VERSION_MAJOR}"
  LINK_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/library.map")

# The static one is a single object whose other names were made local.
set(object "${CMAKE_CURRENT_BINARY_DIR}/winnow.o")
set(archive "${CMAKE_CURRENT_BINARY_DIR}/libwinnow.a")
add_custom_command(OUTPUT "${archive}"
  COMMAND "${CMAKE_C_COMPILER}" -r -nostdlib -no-pie -o "${object}"
    "$<TARGET_OBJECTS:winnow_shared>" "$<TARGET_FILE:samplers>" "$<TARGET_FILE:core>"
    "$<TARGET_FILE:base>"
  COMMAND "${CMAKE_OBJCOPY}" --wildcard "--keep-global-symbol=winnow_*" "${object}"
  COMMAND "${CMAKE_COMMAND}" -E rm -f "${archive}"
  COMMAND "${CMAKE_AR}" qcs "${archive}" "${object}"
  DEPENDS winnow_shared samplers core base COMMAND_EXPAND_LISTS VERBATIM)
add_custom_target(winnow_static ALL DEPENDS "${archive}")

install(TARGETS winnow_shared LIBRARY DESTINATION "${CMAKE_INSTALL_LIBDIR}")
install(FILES "${archive}" DESTINATION "${CMAKE_INSTALL_LIBDIR}")
install(FILES sampler.h DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/winnow")
# Programs written beside the source tree include it by its place there.
file(WRITE "${CMAKE_CURRENT_BINARY_DIR}/forward.h" "#include \"../sampler.h\"\n")
install(FILES "${CMAKE_CURRENT_BINARY_DIR}/forward.h"
  DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/winnow/samplers" RENAME sampler.h)

# Found from its own place, so that the folder may be moved.
file(RELATIVE_PATH to_prefix "/${CMAKE_INSTALL_LIBDIR}/pkgconfig" "/")
configure_file(winnow.pc.in winnow.pc @ONLY)
install(FILES "${CMAKE_CURRENT_BINARY_DIR}/winnow.pc"
  DESTINATION "${CMAKE_INSTALL_LIBDIR}/pkgconfig")

include(CMakePackageConfigHelpers)
set(config_dir "${CMAKE_INSTALL_LIBDIR}/cmake/winnow")
configure_package_config_file(winnow-config.cmake.in winnow-config.cmake
  INSTALL_DESTINATION "${config_dir}"
  PATH_VARS CMAKE_INSTALL_INCLUDEDIR CMAKE_INSTALL_LIBDIR)
write_basic_package_version_file(winnow-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES "${CMAKE_CURRENT_BINARY_DIR}/winnow-config.cmake"
  "${CMAKE_CURRENT_BINARY_DIR}/winnow-config-version.cmake" DESTINATION "${config_dir}")
