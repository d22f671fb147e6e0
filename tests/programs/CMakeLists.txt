# SPDX-License-Identifier: Apache-2.0
# Programs that run unchanged: config files, Hydra, Lightning, W&B. The frameworks are replaced by
# stand-ins here; scripts/peers.sh runs the real ones.
add_python_tests(programs_)

label_tests(no_sanitizers programs_convert programs_frameworks programs_options)
