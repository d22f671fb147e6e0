/* SPDX-License-Identifier: Apache-2.0 */
/* tables.c – the exported tables, and the schema that holds them. */
#include "client/postgres/internal.h"

/* Increase it when columns, groups or block sizes change. */
#define LAYOUT "2"

/* clang-format off */
#define HASH(values, from) "SELECT hash_rows(" values ") FROM " from ";"
#define EXPERIMENT_OF(run) "(SELECT experiment FROM runs WHERE id = " run ")"
#define RUN_OF(sweep)      "(SELECT run FROM sweeps WHERE id = " sweep ")"

/* The large groups hash the tables behind their views, which is much faster. Events and
 * points never change, and each new point changes a count or an attempt's `seq`. */
const struct table_group pg_groups[GROUP_NR] = {
    [GROUP_RUNS] = { "run", 64,
        HASH("r.id, r.uuid, r.experiment, e.name, p.uuid, p.name, r.kind, r.number, r.name,"
             " r.status, r.lifecycle, r.state, r.phase, r.attempts, r.agent, r.value, r.step,"
             " r.cause, r.created_ms, r.start_ms, r.end_ms",
             "runs r CROSS JOIN experiments e ON e.id = r.experiment"
             " LEFT JOIN runs p ON p.id = r.parent")
        HASH("run, attempt, a.name, a.host, t.end, cause, assigned_ms, start_ms, end_ms,"
             " exit_status, signal, user_cpu_ms, system_cpu_ms, max_rss_bytes, points_thinned,"
             " names_refused, fenced, counts, t.pid, gpu_mask, resumed",
             "attempts t LEFT JOIN agents a ON a.id = t.agent")
        HASH("run, key, attempt, count, value", "latest")
        HASH("run, key, value, 'param'", "params")
        HASH("run, key, value", "tags")
        HASH("run, key, read, value", "results")
        HASH("run, runs, spread", "repeats")
        HASH("run, key, value, 'selected'", "selected_values")
        HASH("run, path, hash, size, time_ms, attempt", "artifacts")
        HASH("run, dataset, context, tags", "inputs"),
        EXPERIMENT_OF("v.run") },
    [GROUP_POINTS] = { "run", 4,
        HASH("id, uuid, experiment, number, attempts", "runs")
        HASH("run, attempt, seq", "attempts")
        HASH("run, key, attempt, count", "latest"),
        EXPERIMENT_OF("v.run") },
    [GROUP_EVENTS] = { "id", 1024,
        HASH("id, time_ms, kind", "events"),
        EXPERIMENT_OF(RUN_OF("(SELECT sweep FROM events WHERE id = v.id)")) },
    [GROUP_SWEEPS] = { "sweep", 16,
        HASH("sweep, sweep_id, name, state, cause, metric, goal, created_ms, state_ms, text",
             "v_sweeps")
        HASH("sweep, revision, time_ms, changed, text, project", "v_sweep_revisions"),
        EXPERIMENT_OF(RUN_OF("v.sweep")) },
    [GROUP_DATASETS] = { "dataset", 64,
        HASH("dataset, experiment, name, digest, source_type, source, schema, profile",
             "v_datasets"),
        "(SELECT experiment FROM datasets WHERE id = v.dataset)" },
    [GROUP_MODELS] = { NULL, 1,
        HASH("0, name, description, created_ms, updated_ms", "v_models")
        HASH("0, name, version, stage, description, source, run_id, run_link, user,"
             " created_ms, updated_ms", "v_model_versions")
        HASH("0, name, alias, version", "v_model_aliases")
        HASH("0, name, version, key, value", "v_model_tags"),
        "NULL" },
};

#define TEXT(name) { #name, COLUMN_TEXT }
#define INT(name)  { #name, COLUMN_INTEGER }
#define REAL(name) { #name, COLUMN_REAL }

const struct view_table pg_tables[TABLE_NR] = {
    { "v_artifacts", GROUP_RUNS,
      { TEXT(run_id), INT(trial), TEXT(path), INT(size), TEXT(hash), INT(time_ms),
        INT(attempt), INT(run) } },
    { "v_attempts", GROUP_RUNS,
      { TEXT(run_id), INT(trial), INT(attempt), TEXT(agent), TEXT(host), TEXT(end),
        TEXT(cause), INT(assigned_ms), INT(start_ms), INT(end_ms), INT(exit_status),
        INT(signal), INT(user_cpu_ms), INT(system_cpu_ms), INT(max_rss_bytes),
        INT(points_thinned), INT(names_refused), INT(fenced), INT(counts), INT(pid),
        INT(gpu_mask), INT(resumed), INT(run) } },
    { "v_datasets", GROUP_DATASETS,
      { TEXT(experiment), TEXT(name), TEXT(digest), TEXT(source_type), TEXT(source),
        TEXT(schema), TEXT(profile), INT(dataset) } },
    { "v_events", GROUP_EVENTS,
      { INT(id), INT(time_ms), TEXT(kind), TEXT(sweep), INT(trial), INT(attempt),
        TEXT(agent), INT(state), INT(reason), REAL(value), TEXT(cause), INT(run) } },
    { "v_latest", GROUP_RUNS,
      { TEXT(run_id), INT(trial), TEXT(key), INT(step), REAL(value), INT(is_nan),
        INT(time_ms), REAL(min), REAL(max), INT(count), INT(attempt), INT(run) } },
    { "v_metrics", GROUP_POINTS,
      { TEXT(run_id), INT(trial), TEXT(key), INT(step), REAL(value), INT(is_nan),
        INT(time_ms), INT(attempt), INT(current), INT(seq), INT(run) } },
    { "v_model_aliases", GROUP_MODELS,
      { TEXT(name), TEXT(alias), INT(version) } },
    { "v_model_tags", GROUP_MODELS,
      { TEXT(name), INT(version), TEXT(key), TEXT(value) } },
    { "v_model_versions", GROUP_MODELS,
      { TEXT(name), INT(version), TEXT(stage), TEXT(aliases), TEXT(description),
        TEXT(source), TEXT(run_id), TEXT(run_link), TEXT(user), INT(created_ms),
        INT(updated_ms) } },
    { "v_models", GROUP_MODELS,
      { TEXT(name), TEXT(description), INT(versions), INT(latest_version),
        INT(created_ms), INT(updated_ms) } },
    { "v_params", GROUP_RUNS,
      { TEXT(run_id), INT(trial), TEXT(key), TEXT(value), INT(run) } },
    { "v_results", GROUP_RUNS,
      { TEXT(run_id), INT(trial), TEXT(key), REAL(value), INT(run) } },
    { "v_run_datasets", GROUP_RUNS,
      { TEXT(run_id), INT(trial), TEXT(name), TEXT(digest), TEXT(context),
        TEXT(tags), INT(dataset), INT(run) } },
    { "v_run_results", GROUP_RUNS,
      { TEXT(run_id), TEXT(sweep), INT(trial), INT(repeat), TEXT(key), REAL(value),
        INT(run) } },
    { "v_runs", GROUP_RUNS,
      { TEXT(run_id), TEXT(parent_id), TEXT(experiment), TEXT(kind), INT(number),
        TEXT(name), TEXT(status), TEXT(lifecycle_stage), INT(created_ms),
        INT(start_ms), INT(end_ms), INT(run) } },
    { "v_sweep_revisions", GROUP_SWEEPS,
      { TEXT(sweep_id), INT(sweep), TEXT(name), INT(revision), INT(time_ms),
        TEXT(changed), TEXT(text), TEXT(project) } },
    { "v_sweeps", GROUP_SWEEPS,
      { TEXT(sweep_id), INT(sweep), TEXT(name), TEXT(state), TEXT(cause),
        TEXT(metric), TEXT(goal), INT(created_ms), INT(state_ms), TEXT(text) } },
    { "v_tags", GROUP_RUNS,
      { TEXT(run_id), INT(trial), TEXT(key), TEXT(value), INT(run) } },
    { "v_trials", GROUP_RUNS,
      { TEXT(sweep), TEXT(sweep_id), INT(number), TEXT(run_id), TEXT(state),
        TEXT(phase), REAL(value), INT(step), INT(attempts), TEXT(agent),
        TEXT(cause), INT(created_ms), INT(start_ms), INT(end_ms), INT(run),
        INT(runs), REAL(spread) } },
};
/* clang-format on */

static void create_table(struct pg *pg, const struct view_table *table)
{
    static const char *const types[] = { [COLUMN_TEXT] = "text",
                                         [COLUMN_INTEGER] = "bigint",
                                         [COLUMN_REAL] = "double precision" };
    AUTO_STRBUF struct strbuf columns = STRBUF_INIT(SIZE_MAX / 2);
    for (const struct view_column *at = table->columns; at->name != NULL; at++) {
        strbuf_addf(&columns, "%s\"%s\" %s", columns.len > 0 ? ", " : "", at->name,
                    types[at->type]);
    }
    pg_run(pg, "CREATE TABLE " SCHEMA ".%s (%s)", table->name, strbuf_cstr(&columns));
    const char *key = pg_groups[table->group].key;
    if (key != NULL) {
        pg_run(pg, "CREATE INDEX ON " SCHEMA ".%s (%s)", table->name, key);
    }
}

static void create_schema(struct pg *pg, const char *home_id)
{
    /* IF NOT EXISTS would need the privilege to create schemas. */
    if (pg_number(pg, "SELECT count(to_regnamespace($1))", SCHEMA) == 0) {
        pg_run(pg, "CREATE SCHEMA " SCHEMA);
    }
    if (pg_number(
            pg,
            "SELECT count(*) FROM pg_class WHERE relnamespace = to_regnamespace($1)",
            SCHEMA)
        > 0) {
        pg_fail(pg, ERR_EXISTS,
                "the schema '" SCHEMA
                "' has tables that winnow did not create: export to another database");
    }
    pg_run(pg, "CREATE TABLE " SCHEMA
               ".export_state (home_id text, layout integer, exported_at timestamptz);"
               "CREATE TABLE " SCHEMA
               ".export_blocks (table_group integer, first_key bigint, fingerprint "
               "bigint, PRIMARY KEY (table_group, first_key))");
    pg_number(pg, "INSERT INTO " SCHEMA ".export_state VALUES ($1, " LAYOUT ")",
              home_id);
    for (size_t i = 0; i < TABLE_NR; i++) {
        create_table(pg, &pg_tables[i]);
    }
}

/* A published table refuses updates and deletions unless it has a replica identity. */
static void check_table(struct pg *pg, const char *name)
{
    enum {
        MISSING,
        READY,
        NEEDS_IDENTITY
    };
    int64_t state = pg_number(
        pg,
        "SELECT 1 + (c.relreplident = 'd' AND EXISTS (SELECT FROM pg_publication_tables"
        " WHERE schemaname = '" SCHEMA "' AND tablename = $1))::int"
        " FROM pg_class c WHERE c.relname = $1"
        " AND c.relnamespace = to_regnamespace('" SCHEMA "')",
        name);
    if (state == MISSING) {
        AUTO_FREE char *message =
            mem_printf("the table '" SCHEMA ".%s' is missing: drop the schema '" SCHEMA
                       "', export again, and repeat any grants",
                       name);
        pg_fail(pg, ERR_EXISTS, message);
    } else if (state == NEEDS_IDENTITY) {
        pg_run(pg, "ALTER TABLE " SCHEMA ".%s REPLICA IDENTITY FULL", name);
    }
}

/* It lacks one table, and has wrong values of `trial`, so all blocks are sent again. */
static void upgrade_layout_1(struct pg *pg)
{
    for (size_t i = 0; i < TABLE_NR; i++) {
        if (strcmp(pg_tables[i].name, "v_run_results") == 0) {
            create_table(pg, &pg_tables[i]);
        }
    }
    check_table(pg, "export_state");
    pg_run(pg, "UPDATE " SCHEMA ".export_blocks SET fingerprint = 0;"
               "UPDATE " SCHEMA ".export_state SET layout = 2");
}

void pg_prepare_schema(struct pg *pg, const char *home_id)
{
    if (pg_number(pg,
                  "SELECT count(*) FROM pg_tables WHERE schemaname = $1 AND tablename "
                  "= 'export_state'",
                  SCHEMA)
        == 0) {
        create_schema(pg, home_id);
    } else if (pg_number(pg, "SELECT 1 FROM " SCHEMA ".export_state WHERE home_id = $1",
                         home_id)
               == 0) {
        pg_fail(pg, ERR_EXISTS,
                "the schema '" SCHEMA "' holds the export of another home: drop it, or "
                "export to another database");
    } else if (pg_number(pg, "SELECT 1 FROM " SCHEMA ".export_state WHERE layout = $1",
                         "1")
               == 1) {
        upgrade_layout_1(pg);
    } else if (pg_number(pg, "SELECT 1 FROM " SCHEMA ".export_state WHERE layout = $1",
                         LAYOUT)
               == 0) {
        pg_fail(pg, ERR_EXISTS,
                "the schema '" SCHEMA
                "' was written by another version of winnow: drop it and export again");
    }
    check_table(pg, "export_state");
    for (size_t i = 0; i < TABLE_NR; i++) {
        check_table(pg, pg_tables[i].name);
    }
}
