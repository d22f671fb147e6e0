# SPDX-License-Identifier: Apache-2.0
add_unit_test(bucket_address test_address.c LIBS bucket)
add_unit_test(bucket_error_response test_error_response.c LIBS bucket)
