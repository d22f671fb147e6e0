# SPDX-License-Identifier: Apache-2.0
add_unit_test(score_file test_score_file.c LIBS serving_score)
add_unit_test(score_pipeline test_score_pipeline.c LIBS serving_score)
add_unit_test(score_pace test_score_pace.c LIBS serving_score)
