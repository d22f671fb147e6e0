# SPDX-License-Identifier: Apache-2.0
# add_proto_library(NAME path/to/file)
# Makes the library NAME from PATH.proto; its header is included as "PATH.pb-c.h". Generated
# code does not compile clean under our warnings, so it is a library of its own. Whoever
# compiles before linking it depends on the target NAME_files.
function(add_proto_library name path)
  set(gen "${PROJECT_BINARY_DIR}/gen")
  set(files "${gen}/${path}.pb-c.c" "${gen}/${path}.pb-c.h")
  file(MAKE_DIRECTORY "${gen}")
  add_custom_command(
    OUTPUT ${files}
    COMMAND "${PROTOC_C}" "--proto_path=${PROJECT_SOURCE_DIR}" "--c_out=${gen}"
      "${PROJECT_SOURCE_DIR}/${path}.proto"
    DEPENDS "${PROJECT_SOURCE_DIR}/${path}.proto"
    COMMENT "Generating ${path}.pb-c.[ch]"
    VERBATIM)
  add_custom_target(${name}_files DEPENDS ${files})
  add_library(${name} STATIC ${files})
  target_compile_options(${name} PRIVATE -w)
  target_include_directories(${name} SYSTEM PUBLIC "${gen}")
  target_link_libraries(${name} PUBLIC PkgConfig::protobuf_c)
  add_dependencies(${name} ${name}_files)
endfunction()
