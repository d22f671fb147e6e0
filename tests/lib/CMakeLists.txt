# SPDX-License-Identifier: Apache-2.0
add_library(testlib STATIC event_file.c fake_clock.c fault.c tmpdir.c wandb_records.c)
target_link_libraries(testlib PUBLIC PkgConfig::cmocka base)
