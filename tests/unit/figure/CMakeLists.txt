# SPDX-License-Identifier: Apache-2.0
add_unit_test(figure test_figure.c LIBS figure)
