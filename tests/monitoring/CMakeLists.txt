# SPDX-License-Identifier: Apache-2.0
# End-to-end tests of monitoring, drift, late labels, feature importance and images.
add_python_tests("monitoring_")

label_tests(no_sanitizers monitoring_image monitoring_retraining)
