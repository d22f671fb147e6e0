# SPDX-License-Identifier: Apache-2.0
# What `cmake --install` puts where. samplers/ installs its library itself.
include(GNUInstallDirs)

# The helper lies beside the program, which finds it there, and the programs of pools in
# ../share/winnow/pools.
file(GLOB winnow_pools CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/packaging/pools/*")
if(SKBUILD) # a Python wheel has these, and nothing else
  install(TARGETS winnow winnow-trial RUNTIME DESTINATION "${SKBUILD_SCRIPTS_DIR}"
    COMPONENT programs)
  install(PROGRAMS ${winnow_pools} DESTINATION "${SKBUILD_DATA_DIR}/share/winnow/pools"
    COMPONENT programs)
  return()
endif()
install(TARGETS winnow winnow-trial RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}")
install(PROGRAMS ${winnow_pools} DESTINATION "${CMAKE_INSTALL_DATADIR}/winnow/pools")

# Manual pages come from the program's own tables.
set(winnow_man "${PROJECT_BINARY_DIR}/man1")
add_custom_command(OUTPUT "${winnow_man}/winnow.1"
  COMMAND winnow manual "${winnow_man}" DEPENDS winnow VERBATIM)
add_custom_target(manual ALL DEPENDS "${winnow_man}/winnow.1")
install(DIRECTORY "${winnow_man}/" DESTINATION "${CMAKE_INSTALL_MANDIR}/man1"
  FILES_MATCHING PATTERN "*.1")

# Examples are to be copied, so they come as they are.
install(DIRECTORY examples/ DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples")
install(DIRECTORY docs DESTINATION "${CMAKE_INSTALL_DOCDIR}")
install(FILES README.md CHANGELOG.md DESTINATION "${CMAKE_INSTALL_DOCDIR}")

install(FILES packaging/completion/winnow.bash
  DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions" RENAME winnow)
# Debian's zsh looks into the first below /usr, and into the second below /usr/local.
foreach(folder vendor-completions site-functions)
  install(FILES packaging/completion/_winnow DESTINATION "${CMAKE_INSTALL_DATADIR}/zsh/${folder}")
endforeach()
install(FILES packaging/completion/winnow.fish
  DESTINATION "${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d")

# systemd finds the program below /usr and /usr/local by its name.
install(FILES packaging/systemd/winnow-coordinator.service packaging/systemd/winnow-agent@.service
  DESTINATION lib/systemd/system)
install(FILES packaging/systemd/winnow-coordinator.user.service
  DESTINATION lib/systemd/user RENAME winnow-coordinator.service)

include(Package)
