# SPDX-License-Identifier: Apache-2.0
add_unit_test(monitor_sample test_sample.c LIBS serving_monitor)
