# SPDX-License-Identifier: Apache-2.0
# Reads a workflow file and runs its steps, as a client of the coordinator.
add_module(workflow .)
target_link_libraries(workflow PUBLIC client project serving_check)
