# SPDX-License-Identifier: Apache-2.0
add_unit_test(score_file test_score_file.c LIBS serving_score)
add_unit_test(score_pipeline test_score_pipeline.c LIBS serving_score)
add_unit_test(score_pace test_score_pace.c LIBS serving_score)
add_unit_test(table_reader test_table_reader.c LIBS serving_score PkgConfig::zlib)
add_unit_test(table_formats test_table_formats.c LIBS serving_score)
add_unit_test(score_writer test_score_writer.c LIBS serving_score PkgConfig::zlib)
