# SPDX-License-Identifier: Apache-2.0
# `cpack -G DEB` in the build folder makes a Debian package.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME winnow)
set(CPACK_PACKAGE_VENDOR "winnow")
set(CPACK_PACKAGE_CONTACT "winnow's developers <winnow@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "hyperparameter sweeps, on one machine or a cluster")
set(CPACK_PACKAGE_DESCRIPTION
"A coordinator suggests trials and hands them to agents, which run any program, read its
metrics and report them. All results land in one store that can be searched, followed and
resumed, and that MLflow's clients can use.")
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION science)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
# dpkg-shlibdeps does not see the libraries that are loaded on first use.
file(STRINGS "${PROJECT_SOURCE_DIR}/base/sys/lazy.def" lazy_packages REGEX "^X.* true,")
list(TRANSFORM lazy_packages REPLACE ".*\"(.*)\"[)]$" "\\1")
list(JOIN lazy_packages ", " CPACK_DEBIAN_PACKAGE_DEPENDS)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "git, libcurl4")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "man-db, bash-completion")
include(CPack)
