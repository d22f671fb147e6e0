# SPDX-License-Identifier: Apache-2.0
# Everything but main.c is a library, so that tests can link it.
add_module(cli . * EXCLUDE "^main[.]c")
add_commit(cli)
# The schema version is the number of migrations.
file(GLOB migrations CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/store/migrations/*.sql")
list(LENGTH migrations schema_version)
target_compile_definitions(cli PRIVATE
  WINNOW_VERSION="${PROJECT_VERSION}"
  WINNOW_STORE_SCHEMA=${schema_version}
  WINNOW_ZMQ_VERSION="${zmq_VERSION}"
  WINNOW_SQLITE_VERSION="${sqlite_VERSION}"
  WINNOW_PROTOBUF_C_VERSION="${protobuf_c_VERSION}"
  WINNOW_SODIUM_VERSION="${sodium_VERSION}")
# Window sizes are not in POSIX.
set_source_files_properties(term/pager.c PROPERTIES COMPILE_DEFINITIONS _DEFAULT_SOURCE)
target_link_libraries(cli PUBLIC agent_join tunnel chaos launch ask_tell base base_sys core samplers pruners store mlflow_transfer mlflow_registry postgres proto project agent
  figure store_verify coordinator client points doctor plan reports ui local_cluster start serving_image serving_server serving_importance workflow
  $<TARGET_PROPERTY:PkgConfig::ncurses,INTERFACE_LINK_LIBRARIES>)
# Its flags switch on more of the C library than the rest is written for.
set_source_files_properties(top/screen.c PROPERTIES
  COMPILE_OPTIONS "$<TARGET_PROPERTY:PkgConfig::ncurses,INTERFACE_COMPILE_OPTIONS>"
  INCLUDE_DIRECTORIES "$<TARGET_PROPERTY:PkgConfig::ncurses,INTERFACE_INCLUDE_DIRECTORIES>")

# The manual, for cmd_docs.c.
include(Embed)
file(GLOB_RECURSE pages CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/docs/*.md")
embed_files(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/docs_tree.c" PREFIX docs_tree
  ROOT "${PROJECT_SOURCE_DIR}/docs" FILES ${pages} "${PROJECT_SOURCE_DIR}/CHANGELOG.md")
add_library(docs_tree STATIC "${CMAKE_CURRENT_BINARY_DIR}/docs_tree.c")
target_link_libraries(cli PRIVATE docs_tree)

add_executable(winnow main.c)
target_link_libraries(winnow PRIVATE cli)
# As an installation has them in share/winnow/pools.
file(CREATE_LINK "${PROJECT_SOURCE_DIR}/packaging/pools" "${PROJECT_BINARY_DIR}/pools" SYMBOLIC)
# The agent starts the helper that lies beside the program.
add_dependencies(winnow winnow-trial)
