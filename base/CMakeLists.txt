# SPDX-License-Identifier: Apache-2.0
add_library(base STATIC
  assert.c display.c err.c glob.c heap.c json.c json_reader.c json_view.c loose_json.c map.c mem.c num.c num_text.c pattern.c
  plain_text.c printable.c priority_set.c rng.c str.c strbuf.c times.c url_secret.c yaml.c yaml_value.c)
target_link_libraries(base PUBLIC PkgConfig::jansson m
  PRIVATE PkgConfig::yaml PkgConfig::pcre2)

add_library(base_sys STATIC
  sys/beneath.c sys/claim.c sys/clock.c sys/command.c sys/fsx.c sys/fsx_tree.c sys/libcurl.c sys/log.c sys/memory_file.c
  sys/mpsc.c sys/network_fs.c sys/process.c
  sys/secret_file.c sys/socket_owner.c sys/user.c)
target_link_libraries(base_sys PUBLIC base Threads::Threads PRIVATE ${CMAKE_DL_LIBS})
# It is loaded when it is needed (sys/libcurl.c).
target_include_directories(base_sys SYSTEM PUBLIC
  $<TARGET_PROPERTY:PkgConfig::curl,INTERFACE_INCLUDE_DIRECTORIES>)
