# SPDX-License-Identifier: Apache-2.0
# scripts/test.sh keeps temporary files in memory. These tests use /tmp instead, because they
# interrupt commits, which should take as long as they do on a disk.
set_tests_properties(
  fault_takeover t1110_resume t2010_kill t3000_chaos t3600_restarts t7010_tracking_kill
  test_store_crash workflow_kills
  PROPERTIES ENVIRONMENT_MODIFICATION "TMPDIR=unset:")
