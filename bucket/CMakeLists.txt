# SPDX-License-Identifier: Apache-2.0
add_library(bucket STATIC
  access.c address.c bucket.c credentials.c home.c ini.c mover.c parts.c profile.c
  refusal.c request.c trouble.c)
target_link_libraries(bucket PUBLIC base base_sys packages store)
