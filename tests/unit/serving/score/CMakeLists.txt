# SPDX-License-Identifier: Apache-2.0
add_unit_test(score_file test_score_file.c LIBS cli)
add_unit_test(score_flow test_score_flow.c LIBS cli serving_model)
add_unit_test(score_pace test_score_pace.c LIBS cli)
