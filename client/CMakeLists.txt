# SPDX-License-Identifier: Apache-2.0
# Sends requests to a coordinator, or carries them out on a home that has none running.
add_module(client connection)
target_link_libraries(client PUBLIC coordinator)

# Runs a sweep whose trials the caller evaluates (`winnow ask-tell`).
add_module(ask_tell ask_tell)
target_link_libraries(ask_tell PUBLIC client PRIVATE launch samplers pruners)

# Reaches or starts a home's coordinator, here or as a batch job.
add_module(launch launch)
target_link_libraries(launch PUBLIC client PRIVATE reports ui)

# Injects faults into a cluster of real processes and audits the result (`winnow chaos`).
add_module(chaos chaos)
target_link_libraries(chaos PUBLIC agent client project)

# Results that are assembled from several queries: exports, comparisons, the HTML report.
add_module(reports reports)
target_link_libraries(reports PUBLIC client points findings samplers pruners)

add_module(doctor doctor)
target_link_libraries(doctor PUBLIC client agent store_verify)
# statfs and RLIMIT_NPROC are not in POSIX.
target_compile_definitions(doctor PRIVATE _DEFAULT_SOURCE)

# The agent or pool that a command brings to the coordinator.
add_module(local_cluster local_cluster)
target_compile_definitions(local_cluster PRIVATE WINNOW_VERSION="${PROJECT_VERSION}")
target_link_libraries(local_cluster PUBLIC client agent launch PRIVATE samplers pruners)

# Starts a sweep: decides what its file means, reaches the workers, and follows it.
add_module(start start)
target_link_libraries(start PUBLIC local_cluster project)

# Carries an agent's connection through ssh or kubectl.
add_module(tunnel tunnel)
target_link_libraries(tunnel PUBLIC base_sys)

# Creates join tokens, and joins a coordinator with one.
add_module(agent_join join)
target_link_libraries(agent_join PUBLIC agent client)

# Reads points, results and learning curves from other tools' tables and from other sweeps.
add_module(points points)
target_link_libraries(points PUBLIC client analysis PRIVATE PkgConfig::zlib)

# Drafts sweep files from a program's --help and source, and from other tools' files.
add_module(infer init convert)
target_link_libraries(infer PUBLIC core base_sys packages samplers pruners PRIVATE agent)

# Loads a sweep file and its project, checks them, and submits them.
add_module(project project follow_up)
target_link_libraries(project PUBLIC findings infer points packages client agent)

# Previews, simulates and tries a sweep for `winnow plan`.
add_module(plan plan)
target_link_libraries(plan PUBLIC project reports metrics)

# Exports to PostgreSQL and reads from it. libpq is loaded on first use.
add_module(postgres postgres)
target_include_directories(postgres SYSTEM PRIVATE
  $<TARGET_PROPERTY:PkgConfig::pq,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_libraries(postgres PUBLIC base base_sys store)

# Reads and writes what MLflow keeps, so that a team can move, or use its tools.
add_module(mlflow mlflow)
# syncfs is not in POSIX.
set_source_files_properties(mlflow/target.c PROPERTIES COMPILE_DEFINITIONS _GNU_SOURCE)
target_link_libraries(mlflow PUBLIC core base base_sys store postgres)

# Imports into a home, and exports from one.
add_module(mlflow_transfer mlflow/*)
target_link_libraries(mlflow_transfer PUBLIC mlflow client points)

# Serves the web page without a coordinator (`winnow ui`).
add_module(ui ui)
target_link_libraries(ui PUBLIC client mlflow_transfer)
