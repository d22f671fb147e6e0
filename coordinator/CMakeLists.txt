# SPDX-License-Identifier: Apache-2.0
add_subdirectory(pool)
add_subdirectory(engine)

# The blocking client of the command line: nothing of the engine, and of the store only
# who holds a shared home.
add_library(client STATIC client.c control.c)
target_link_libraries(client PUBLIC base base_sys PRIVATE proto store)

add_library(coordinator STATIC
  artifact_files.c
  calls.c
  collector.c
  coordinator.c
  crew.c
  dispatch.c
  downloads.c
  effects.c
  explain.c
  guests.c
  far_reads.c
  inbox.c
  jobs.c
  links.c
  look.c
  movers.c
  notices.c
  notify/notice_queue.c
  notify/notice_send.c
  notify/notifier.c
  notify/web.c
  offline.c
  origin.c
  package_collect.c
  packages.c
  queries.c
  registering.c
  removals.c
  replies.c
  requests.c
  sessions.c
  site.c
  store_thread.c
  strangers.c
  suggest.c
  posted.c
  track_many.c
  tracking.c
  upload_steps.c
  uploads.c
  wire.c
  wire_send.c
  wiring.c
  http/admit.c
  http/artifacts.c
  http/events.c
  http/far_file.c
  http/file_links.c
  http/front.c
  http/history.c
  http/openapi.c
  http/page.c
  http/routes.c
  http/trial_view.c
  http/v1.c)
target_compile_definitions(coordinator PRIVATE WINNOW_VERSION="${PROJECT_VERSION}")
target_link_libraries(coordinator PUBLIC base base_sys core engine store proto_wire http packages bucket
  PRIVATE samplers pruners)
include(Embed)
include(Web)
add_web_library(web_bytes)
target_link_libraries(coordinator PUBLIC base base_sys core engine store proto_wire http packages PRIVATE client samplers pruners web_bytes PkgConfig::zlib)
