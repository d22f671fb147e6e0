# SPDX-License-Identifier: Apache-2.0
include(Embed)
# One row a schema version, in order; migrate.c names the same files.
set(migrations
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0001_initial.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0002_sweep_revisions.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0003_checkpoint.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0004_projects_artifacts.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0005_logged_models.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0006_run_files.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0007_results.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0008_browsing.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0009_teams.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0010_run_results.sql"
  "${CMAKE_CURRENT_SOURCE_DIR}/migrations/0011_former_defaults.sql")
add_executable(squash_migrations migrations/squash.c)
target_link_libraries(squash_migrations PRIVATE PkgConfig::sqlite)
set(squashed "${CMAKE_CURRENT_BINARY_DIR}/squashed.sql")
add_custom_command(OUTPUT "${squashed}"
  COMMAND squash_migrations "${squashed}" ${migrations}
  DEPENDS squash_migrations ${migrations} VERBATIM)
embed_files(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/migrations.c" PREFIX migration
  FILES ${migrations} "${squashed}")

add_module(store_verify verify)
target_link_libraries(store_verify PUBLIC store packages)

add_module(store . access access/endpoints journal query query/browse query/lineage query/logged query/results track track/audit)
target_sources(store PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/migrations.c")
target_link_libraries(store PUBLIC checks findings analysis pruners samplers core base base_sys PRIVATE figure packages PkgConfig::sqlite PkgConfig::zlib PkgConfig::sodium)

add_module(bucket s3)
target_link_libraries(bucket PUBLIC base base_sys packages store)
