/* SPDX-License-Identifier: Apache-2.0 */
/* test_track.c – what clients of the tracking interface write, and read again, in
 * MLflow's words. */
#include "tests/unit/store/records.h"

#include <math.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "store/store_internal.h"

struct home {
    struct tmpdir dir;
    struct store *store;
    struct store_reader *reader;
    uint64_t last_run;
    int64_t now_ms;
    struct strbuf out;
};

static void home_init(struct home *home)
{
    struct err err = {};
    *home = (struct home){ .now_ms = T0_MS,
                           .last_run = 1000,
                           .out = STRBUF_INIT((size_t)1 << 26) };
    tmpdir_init(&home->dir);
    const char *path = tmpdir_path(&home->dir, "home");
    assert_ok(store_open(path, &home->store, &err), &err);
    assert_ok(store_reader_open(path, &home->reader, &err), &err);
}

static void home_fini(struct home *home)
{
    store_reader_close(home->reader);
    store_close(home->store);
    strbuf_fini(&home->out);
    tmpdir_fini(&home->dir);
}

/* Asks as a client does; the answer's JSON, or "CODE: words". Valid until the next. */
static const char *ask(struct home *home, enum endpoint_id endpoint, const char *json)
{
    struct err err = {};
    struct track_op *op = mem_alloc(sizeof *op);
    op->endpoint = endpoint;
    op->who = principal_make(PRINCIPAL_OWNER, NULL);
    op->time_ms = ++home->now_ms;
    op->run_key = ++home->last_run;
    uint8_t bytes[16] = {};
    memcpy(bytes, &op->run_key, sizeof op->run_key);
    op->run_id = run_id_from_bytes(bytes);
    strbuf_reset(&home->out);
    assert_ok(json_parse(json, strlen(json), &op->request, &err), &err);
    op->code = endpoint_check(endpoint, op->request, &err);
    if (op->code != ERR_OK) {
        strbuf_addf(&home->out, "%s: %s", err_mlflow_code(op->code), err.msg);
    } else if (endpoint_get(endpoint)->writes) {
        struct store_batch batch = { .ops = &op, .ops_len = 1 };
        assert_ok(store_write(home->store, &batch, &err), &err);
        strbuf_addf(&home->out, "%s%s%s",
                    op->code == ERR_OK ? "" : err_mlflow_code(op->code),
                    op->code == ERR_OK ? "" : ": ", op->text);
    } else if (store_read(home->reader, op, &home->out, &err) != ERR_OK) {
        strbuf_reset(&home->out);
        strbuf_addf(&home->out, "%s: %s", err_mlflow_code(err.code), err.msg);
    }
    track_op_destroy(op);
    return strbuf_cstr(&home->out);
}

#define assert_has(text, part)                                                         \
    do {                                                                               \
        const char *text_ = (text);                                                    \
        if (strstr(text_, (part)) == NULL) {                                           \
            fail_msg("'%s' is not in '%s'", (part), text_);                            \
        }                                                                              \
    } while (0)
#define assert_lacks(text, part) assert_null(strstr((text), (part)))

/* A new run; its id lives as long as `id`. */
static void make_run(struct home *home, const char *json, char id[33])
{
    const char *answer = ask(home, EP_RUN_CREATE, json);
    const char *at = strstr(answer, "\"run_id\": \"");
    if (at == NULL) {
        fail_msg("no run: %s", answer);
        return;
    }
    memcpy(id, at + strlen("\"run_id\": \""), 32);
    id[32] = '\0';
}

/* The request with %s replaced by the id. */
static const char *
ask_of(struct home *home, enum endpoint_id endpoint, const char *id, const char *rest)
{
    AUTO_FREE char *json =
        mem_printf("{\"run_id\": \"%s\"%s%s}", id, rest[0] != '\0' ? ", " : "", rest);
    return ask(home, endpoint, json);
}

static size_t count_of(const char *text, const char *part)
{
    size_t count = 0;
    for (const char *at = text; (at = strstr(at, part)) != NULL; at++) {
        count++;
    }
    return count;
}

/* ---- experiments ---- */

static void experiments_live_and_die(void **)
{
    struct home home;
    char run[33];
    home_init(&home);
    assert_has(ask(&home, EP_EXPERIMENT_GET, "{\"experiment_id\": \"0\"}"),
               "\"Default\"");
    assert_string_equal(
        ask(&home, EP_EXPERIMENT_CREATE,
            "{\"name\": \"a\", \"tags\": [{\"key\": \"k\", \"value\": \"v\"}]}"),
        "{\"experiment_id\": \"1\"}");
    assert_has(ask(&home, EP_EXPERIMENT_CREATE, "{\"name\": \"a\"}"),
               "RESOURCE_ALREADY_EXISTS: ");
    assert_has(ask(&home, EP_EXPERIMENT_GET_BY_NAME, "{\"experiment_name\": \"a\"}"),
               "\"tags\": [{\"key\": \"k\", \"value\": \"v\"}]");
    make_run(&home, "{\"experiment_id\": \"1\"}", run);
    assert_string_equal(ask(&home, EP_EXPERIMENT_DELETE, "{\"experiment_id\": \"1\"}"),
                        "{}");
    assert_has(ask(&home, EP_EXPERIMENT_DELETE, "{\"experiment_id\": \"1\"}"),
               "RESOURCE_DOES_NOT_EXIST: ");
    assert_has(ask_of(&home, EP_RUN_GET, run, ""), "\"lifecycle_stage\": \"deleted\"");
    assert_has(ask(&home, EP_RUN_CREATE, "{\"experiment_id\": \"1\"}"),
               "INVALID_PARAMETER_VALUE: ");
    assert_string_equal(ask(&home, EP_EXPERIMENT_RESTORE, "{\"experiment_id\": \"1\"}"),
                        "{}");
    assert_has(ask_of(&home, EP_RUN_GET, run, ""), "\"lifecycle_stage\": \"active\"");
    assert_string_equal(ask(&home, EP_EXPERIMENT_UPDATE,
                            "{\"experiment_id\": \"1\", \"new_name\": \"b\"}"),
                        "{}");
    assert_has(ask(&home, EP_EXPERIMENT_GET_BY_NAME, "{\"experiment_name\": \"a\"}"),
               "RESOURCE_DOES_NOT_EXIST: ");
    assert_has(ask(&home, EP_EXPERIMENT_GET, "{\"experiment_id\": \"77\"}"),
               "No Experiment with id=77 exists");
    home_fini(&home);
}

/* ---- runs ---- */

static void runs_take_what_is_logged(void **)
{
    struct home home;
    char run[33];
    home_init(&home);
    make_run(&home,
             "{\"run_name\": \"first\", \"start_time\": 5, \"user_id\": \"ann\"}", run);
    assert_string_equal(ask_of(&home, EP_RUN_LOG_METRIC, run,
                               "\"key\": \"loss\", \"value\": 0.5, \"timestamp\": 10"),
                        "{}");
    assert_string_equal(
        ask_of(
            &home, EP_RUN_LOG_BATCH, run,
            "\"metrics\": [{\"key\": \"loss\", \"value\": \"NaN\", \"timestamp\": 11,"
            " \"step\": \"2\"}, {\"key\": \"acc\", \"value\": \"Infinity\","
            " \"timestamp\": 1}], \"params\": [{\"key\": \"lr\", \"value\": \"0.1\"}],"
            "\"tags\": [{\"key\": \"t\", \"value\": \"x\"}]"),
        "{}");
    const char *got = ask_of(&home, EP_RUN_GET, run, "");
    assert_has(got, "\"run_name\": \"first\"");
    assert_has(got, "\"user_id\": \"ann\"");
    assert_has(
        got, "{\"key\": \"loss\", \"value\": \"NaN\", \"timestamp\": 11, \"step\": 2}");
    assert_has(got, "\"value\": 1.7976931348623157e+308");
    assert_has(got, "\"params\": [{\"key\": \"lr\", \"value\": \"0.1\"}]");
    assert_has(got, "{\"key\": \"mlflow.runName\", \"value\": \"first\"}");
    assert_has(
        ask_of(&home, EP_RUN_UPDATE, run, "\"status\": \"FINISHED\", \"end_time\": 9"),
        "\"status\": \"FINISHED\"");
    home_fini(&home);
}

static void points_are_kept_once(void **)
{
    struct home home;
    char run[33];
    home_init(&home);
    make_run(&home, "{}", run);
    for (int again = 0; again < 2; again++) {
        for (int i = 0; i < 30; i++) {
            AUTO_FREE char *rest = mem_printf(
                "\"key\": \"m\", \"value\": %d, \"timestamp\": %d", i % 3, i / 2);
            assert_string_equal(ask_of(&home, EP_RUN_LOG_METRIC, run, rest), "{}");
        }
    }
    const char *got = ask_of(&home, EP_METRIC_HISTORY, run, "\"metric_key\": \"m\"");
    assert_int_equal(count_of(got, "\"value\""), 30);
    got = ask_of(&home, EP_METRIC_HISTORY, run,
                 "\"metric_key\": \"m\", \"max_results\": 7");
    const char *token = strstr(got, "next_page_token\": \"");
    assert_non_null(token);
    AUTO_FREE char *rest = mem_printf("\"metric_key\": \"m\", \"page_token\": \"%.*s\"",
                                      (int)strcspn(token + 19, "\""), token + 19);
    got = ask_of(&home, EP_METRIC_HISTORY, run, rest);
    assert_int_equal(count_of(got, "\"value\""), 23);
    assert_has(ask_of(&home, EP_METRIC_HISTORY, run,
                      "\"metric_key\": \"m\", \"page_token\": \"x\""),
               "INVALID_PARAMETER_VALUE: ");
    home_fini(&home);
}

/* A batch of points `from` to `to` (excluded) of one step and time; values differ. */
static void log_values(struct home *home, const char *run, int from, int to)
{
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT((size_t)1 << 20);
    strbuf_adds(&rest, "\"metrics\": [");
    for (int i = from; i < to; i++) {
        strbuf_addf(&rest, "%s{\"key\": \"m\", \"value\": %d, \"timestamp\": 1}",
                    i > from ? ", " : "", i);
    }
    strbuf_addc(&rest, ']');
    assert_string_equal(ask_of(home, EP_RUN_LOG_BATCH, run, strbuf_cstr(&rest)), "{}");
}

/* So many that some share the number by which points are told apart. */
static void batches_are_kept_once(void **)
{
    struct home home;
    char run[33];
    struct err err = {};
    int64_t count = 0;
    home_init(&home);
    make_run(&home, "{}", run);
    for (int again = 0; again < 2; again++) {
        for (int from = 0; from < 4000; from += 500) {
            log_values(&home, run, from, from + 1000);
        }
    }
    const char *got = ask_of(&home, EP_METRIC_HISTORY, run, "\"metric_key\": \"m\"");
    assert_int_equal(count_of(got, "\"value\""), 4500);
    assert_ok(db_number(&home.store->db, "SELECT count FROM latest", &count, &err),
              &err);
    assert_int_equal(count, 4500);
    assert_has(ask_of(&home, EP_RUN_GET, run, ""), "\"value\": 4499,");
    home_fini(&home);
}

static void plots_get_fewer_points(void **)
{
    struct home home;
    char a[33];
    char b[33];
    home_init(&home);
    make_run(&home, "{}", a);
    make_run(&home, "{}", b);
    for (int i = 0; i < 40; i++) {
        AUTO_FREE char *rest = mem_printf(
            "\"key\": \"m\", \"value\": %d, \"timestamp\": 1, \"step\": %d", i, i);
        ask_of(&home, EP_RUN_LOG_METRIC, i < 30 ? a : b, rest);
    }
    AUTO_FREE char *both = mem_printf("\"%s\", \"%s\", \"%s\"", a, b, "unknown");
    AUTO_FREE char *bulk =
        mem_printf("{\"run_id\": [%s], \"metric_key\": \"m\"}", both);
    const char *got = ask(&home, EP_METRIC_HISTORY_BULK, bulk);
    assert_int_equal(count_of(got, "\"value\""), 40);
    AUTO_FREE char *thin = mem_printf(
        "{\"run_ids\": [%s], \"metric_key\": \"m\", \"max_results\": 4}", both);
    got = ask(&home, EP_METRIC_HISTORY_INTERVAL, thin);
    /* 0, 10, 20 and 30, and the ends of both: 29 and 39. */
    assert_int_equal(count_of(got, "\"value\""), 6);
    assert_has(got, "\"value\": 29,");
    assert_has(got, "\"value\": 39,");
    AUTO_FREE char *wrong = mem_printf(
        "{\"run_ids\": [%s], \"metric_key\": \"m\", \"start_step\": 4}", both);
    assert_has(ask(&home, EP_METRIC_HISTORY_INTERVAL, wrong), "both must be");
    home_fini(&home);
}

static void datasets_and_models_belong_to_runs(void **)
{
    static const char data[] =
        "\"datasets\": [{\"tags\": [{\"key\": \"mlflow.data.context\", \"value\": "
        "\"train\"}],"
        " \"dataset\": {\"name\": \"d\", \"digest\": \"1\", \"source_type\": \"local\","
        " \"source\": \"x\"}}]";
    static const char model[] =
        "\"model_json\": \"{\\\"artifact_path\\\": \\\"m\\\", \\\"flavors\\\": {},"
        " \\\"utc_time_created\\\": \\\"x\\\", \\\"run_id\\\": \\\"r\\\"}\"";
    struct home home;
    char run[33];
    home_init(&home);
    make_run(&home, "{}", run);
    assert_string_equal(ask_of(&home, EP_RUN_LOG_INPUTS, run, data), "{}");
    assert_string_equal(ask_of(&home, EP_RUN_LOG_INPUTS, run, data), "{}");
    assert_string_equal(ask_of(&home, EP_RUN_LOG_MODEL, run, model), "{}");
    const char *got = ask_of(&home, EP_RUN_GET, run, "");
    assert_int_equal(count_of(got, "\"digest\": \"1\""), 1);
    assert_has(got, "mlflow.log-model.history");
    assert_has(
        ask(&home, EP_EXPERIMENT_SEARCH_DATASETS, "{\"experiment_ids\": [\"0\"]}"),
        "\"context\": \"train\"");
    assert_has(ask_of(&home, EP_RUN_LOG_MODEL, run, "\"model_json\": \"{}\""),
               "mandatory");
    assert_has(
        ask_of(&home, EP_RUN_LOG_INPUTS, run, "\"datasets\": [{\"dataset\": {}}]"),
        "datasets[0].dataset.name");
    home_fini(&home);
}

static void parameters_are_written_once(void **)
{
    struct home home;
    char run[33];
    home_init(&home);
    make_run(&home, "{}", run);
    assert_string_equal(
        ask_of(&home, EP_RUN_LOG_PARAMETER, run, "\"key\": \"a\", \"value\": \"1\""),
        "{}");
    assert_string_equal(
        ask_of(&home, EP_RUN_LOG_PARAMETER, run, "\"key\": \"a\", \"value\": \"1\""),
        "{}");
    assert_has(
        ask_of(&home, EP_RUN_LOG_PARAMETER, run, "\"key\": \"a\", \"value\": \"2\""),
        "Changing param values is not allowed");
    /* Nothing of a batch with a conflict is kept. */
    assert_has(
        ask_of(&home, EP_RUN_LOG_BATCH, run,
               "\"params\": [{\"key\": \"b\", \"value\": \"1\"},"
               " {\"key\": \"a\", \"value\": \"3\"}],"
               " \"metrics\": [{\"key\": \"m\", \"value\": 1, \"timestamp\": 1}]"),
        "Changing param values is not allowed");
    assert_lacks(ask_of(&home, EP_RUN_GET, run, ""), "\"b\"");
    assert_lacks(ask_of(&home, EP_RUN_GET, run, ""), "\"m\"");
    assert_has(ask_of(&home, EP_RUN_LOG_BATCH, run,
                      "\"params\": [{\"key\": \"c\", \"value\": \"1\"},"
                      " {\"key\": \"c\", \"value\": \"1\"}]"),
               "Duplicate parameter keys");
    home_fini(&home);
}

static void deleting_takes_children_along(void **)
{
    struct home home;
    char parent[33];
    char child[33];
    char grandchild[33];
    char other[33];
    home_init(&home);
    make_run(&home, "{}", parent);
    AUTO_FREE char *below = mem_printf(
        "{\"tags\": [{\"key\": \"mlflow.parentRunId\", \"value\": \"%s\"}]}", parent);
    make_run(&home, below, child);
    make_run(&home, below, other);
    AUTO_FREE char *deeper = mem_printf(
        "{\"tags\": [{\"key\": \"mlflow.parentRunId\", \"value\": \"%s\"}]}", child);
    make_run(&home, deeper, grandchild);
    ask_of(&home, EP_RUN_DELETE, other, "");
    ask_of(&home, EP_RUN_DELETE, parent, "");
    assert_has(ask_of(&home, EP_RUN_GET, grandchild, ""), "\"deleted\"");
    assert_has(ask_of(&home, EP_RUN_SET_TAG, child, "\"key\": \"a\", \"value\": \"b\""),
               "must be in the 'active' state");
    ask_of(&home, EP_RUN_RESTORE, parent, "");
    assert_has(ask_of(&home, EP_RUN_GET, grandchild, ""), "\"active\"");
    assert_has(ask_of(&home, EP_RUN_GET, other, ""), "\"deleted\"");
    home_fini(&home);
}

/* A sweep's runs answer to their ids; their state stays the engine's. */
static void trials_are_runs(void **)
{
    struct home home;
    struct records records;
    home_init(&home);
    records_init(&records);
    add_session(&records);
    add_agent(&records, 1, "agent-a");
    add_sweep(&records, 1, 1, "digits");
    for (uint32_t i = 0; i < 3; i++) {
        add_trial(&records, (struct attempt_key){ 1, i, 0 }, 10 + i, 0.5);
        add_assigned(&records, (struct attempt_key){ 1, i, 1 }, 10 + i, 1);
        add_started(&records, (struct attempt_key){ 1, i, 1 }, 10 + i);
    }
    apply_from(home.store, &records, 0);
    struct run_id sweep = sweep_run_id(1);
    struct run_id trial = run_id_of_trial(&sweep, 2);
    const char *got = ask_of(&home, EP_RUN_GET, trial.hex, "");
    assert_has(got, "\"run_name\": \"digits/2\"");
    assert_has(got, "\"status\": \"RUNNING\"");
    assert_has(got, sweep.hex);
    assert_has(got, "{\"key\": \"winnow.agent\", \"value\": \"agent-a\"}");
    /* Its program may say its parameters again, in its own spelling. */
    assert_string_equal(ask_of(&home, EP_RUN_LOG_PARAMETER, trial.hex,
                               "\"key\": \"C\", \"value\": \"0.50\""),
                        "{}");
    assert_has(ask_of(&home, EP_RUN_UPDATE, trial.hex, "\"status\": \"FINISHED\""),
               "\"status\": \"RUNNING\"");
    assert_has(ask_of(&home, EP_RUN_GET, run_id_of_trial(&sweep, 9).hex, ""),
               "RESOURCE_DOES_NOT_EXIST: ");
    records_fini(&records);
    home_fini(&home);
}

static void models_have_versions_stages_and_aliases(void **)
{
    static const char source[] = "{\"name\": \"m\", \"source\": \"runs:/x/model\"}";
    struct home home;
    home_init(&home);
    assert_has(ask(&home, EP_MODEL_CREATE, "{\"name\": \"m\"}"), "\"name\": \"m\"");
    assert_has(ask(&home, EP_MODEL_CREATE, "{\"name\": \"m\"}"), "already exists");
    assert_has(ask(&home, EP_VERSION_CREATE, source), "\"version\": \"1\"");
    assert_has(ask(&home, EP_VERSION_CREATE, source), "\"version\": \"2\"");
    ask(&home, EP_VERSION_DELETE, "{\"name\": \"m\", \"version\": \"2\"}");
    assert_has(ask(&home, EP_VERSION_CREATE, source), "\"version\": \"3\"");
    assert_has(ask(&home, EP_VERSION_STAGE,
                   "{\"name\": \"m\", \"version\": \"1\", \"stage\": \"production\"}"),
               "\"current_stage\": \"Production\"");
    assert_has(ask(&home, EP_VERSION_STAGE,
                   "{\"name\": \"m\", \"version\": \"3\", \"stage\": \"Production\","
                   " \"archive_existing_versions\": true}"),
               "\"current_stage\": \"Production\"");
    assert_has(ask(&home, EP_VERSION_GET, "{\"name\": \"m\", \"version\": \"1\"}"),
               "\"current_stage\": \"Archived\"");
    assert_has(ask(&home, EP_VERSION_STAGE,
                   "{\"name\": \"m\", \"version\": \"1\", \"stage\": \"Best\"}"),
               "Invalid Model Version stage");
    ask(&home, EP_ALIAS_SET, "{\"name\": \"m\", \"alias\": \"best\", \"version\": 3}");
    assert_has(ask(&home, EP_ALIAS_GET, "{\"name\": \"m\", \"alias\": \"best\"}"),
               "\"aliases\": [\"best\"]");
    assert_has(ask(&home, EP_MODEL_GET, "{\"name\": \"m\"}"),
               "{\"alias\": \"best\", \"version\": \"3\"}");
    ask(&home, EP_MODEL_RENAME, "{\"name\": \"m\", \"new_name\": \"n\"}");
    assert_has(
        ask(&home, EP_MODEL_LATEST, "{\"name\": \"n\", \"stages\": [\"Production\"]}"),
        "\"version\": \"3\"");
    assert_has(
        ask(&home, EP_VERSION_CREATE,
            "{\"name\": \"n\", \"source\": \"mlflow-artifacts:/a/%252e%252e/b\"}"),
        "must not hold '..'");
    ask(&home, EP_MODEL_DELETE, "{\"name\": \"n\"}");
    assert_has(ask(&home, EP_MODEL_GET, "{\"name\": \"n\"}"), "not found");
    /* What was done outlives what it was done to. */
    assert_has(ask(&home, EP_REGISTRY_EVENTS, "{\"name\": \"m\"}"),
               "\"action\": \"model-versions/transition-stage\"");
    home_fini(&home);
}

static void stages_are_asked_for_and_approved(void **)
{
    static const char to_production[] = "{\"name\": \"m\", \"version\": 1, \"stage\": "
                                        "\"Production\", \"comment\": \"ok\"}";
    struct home home;
    home_init(&home);
    ask(&home, EP_MODEL_CREATE, "{\"name\": \"m\"}");
    ask(&home, EP_VERSION_CREATE, "{\"name\": \"m\", \"source\": \"s3://b/m\"}");
    assert_has(ask(&home, EP_REQUEST_CREATE, to_production), "\"open\"");
    assert_has(ask(&home, EP_REQUEST_CREATE, to_production), "already open");
    assert_has(ask(&home, EP_REQUEST_LIST, "{\"name\": \"m\", \"version\": 1}"),
               "\"to_stage\":\"Production\"");
    assert_has(ask(&home, EP_REQUEST_REJECT, to_production),
               "\"current_stage\": \"None\"");
    assert_has(ask(&home, EP_REQUEST_APPROVE, to_production), "no request");
    ask(&home, EP_REQUEST_CREATE, to_production);
    assert_has(ask(&home, EP_REQUEST_APPROVE, to_production),
               "\"current_stage\": \"Production\"");
    assert_string_equal(
        ask(&home, EP_REQUEST_LIST, "{\"name\": \"m\", \"version\": 1}"), "{}");
    home_fini(&home);
}

static void models_and_experiments_are_searched(void **)
{
    struct home home;
    home_init(&home);
    for (int i = 0; i < 5; i++) {
        AUTO_FREE char *model = mem_printf(
            "{\"name\": \"m%d\", \"tags\": [{\"key\": \"odd\", \"value\": \"%d\"}]}", i,
            i % 2);
        AUTO_FREE char *version = mem_printf(
            "{\"name\": \"m%d\", \"source\": \"s3://b/%d\", \"run_id\": \"r%d\"}", i, i,
            i);
        ask(&home, EP_MODEL_CREATE, model);
        ask(&home, EP_VERSION_CREATE, version);
        ask(&home, EP_EXPERIMENT_CREATE, model);
    }
    ask(&home, EP_MODEL_SET_TAG,
        "{\"name\": \"m0\", \"key\": \"mlflow.prompt.is_prompt\", \"value\": "
        "\"true\"}");
    const char *got = ask(&home, EP_MODEL_SEARCH, "{\"filter\": \"tags.odd = '0'\"}");
    assert_int_equal(count_of(got, "\"latest_versions\""), 2); /* m0 is a prompt */
    got = ask(
        &home, EP_MODEL_SEARCH,
        "{\"filter\": \"name ILIKE 'M%' AND tag.`mlflow.prompt.is_prompt` != 'true'\","
        " \"max_results\": 3, \"order_by\": [\"name DESC\"]}");
    assert_int_equal(count_of(got, "\"latest_versions\""), 3);
    assert_true(strstr(got, "\"m4\"") < strstr(got, "\"m2\""));
    assert_has(got, "next_page_token");
    got = ask(&home, EP_VERSION_SEARCH, "{\"filter\": \"run_id IN ('r1', 'r3')\"}");
    assert_int_equal(count_of(got, "\"source\""), 2);
    got =
        ask(&home, EP_EXPERIMENT_SEARCH,
            "{\"max_results\": 10, \"filter\": \"name LIKE 'm_' AND tags.odd = '1'\"}");
    assert_int_equal(count_of(got, "\"experiment_id\""), 2);
    assert_has(ask(&home, EP_EXPERIMENT_SEARCH, "{\"max_results\": 99999}"),
               "between 1 and");
    assert_has(ask(&home, EP_MODEL_SEARCH, "{\"filter\": \"metrics.x > 1\"}"),
               "INVALID_PARAMETER_VALUE");
    home_fini(&home);
}

/* What `winnow import` says twice is there once, and is no run of ours. */
static void other_stores_are_taken_over(void **)
{
    struct home home;
    home_init(&home);
    static const char run[] =
        "{\"run_id\": \"0123456789abcdef0123456789abcdef\", \"experiment_id\": \"7\","
        " \"run_name\": \"old\", \"start_time\": 5, \"params\": [{\"key\": \"a\","
        " \"value\": \"1\"}], \"tags\": [{\"key\": \"t\", \"value\": \"x\"}]}";
    static const char points[] =
        "{\"run_id\": \"0123456789abcdef0123456789abcdef\", \"key\": \"m\", \"points\":"
        " \"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAQAAAAAAAAAFAAAAAAAAAAAAAAAAAPA/\"}";
    for (int round = 0; round < 2; round++) {
        assert_string_equal(ask(&home, EP_IMPORT_EXPERIMENT,
                                "{\"name\": \"e\", \"experiment_id\": \"7\"}"),
                            "{\"experiment_id\": \"7\"}");
        assert_string_equal(ask(&home, EP_IMPORT_RUN, run), "{}");
        assert_string_equal(ask(&home, EP_IMPORT_POINTS, points), "{}");
    }
    static const char get[] = "{\"run_id\": \"0123456789abcdef0123456789abcdef\"}";
    assert_has(ask(&home, EP_RUN_GET, get), "\"status\": \"SCHEDULED\"");
    assert_string_equal(
        ask(&home, EP_IMPORT_RUN_END,
            "{\"run_id\": \"0123456789abcdef0123456789abcdef\", \"status\": \"FAILED\","
            " \"end_time\": 9, \"deleted\": true}"),
        "{}");
    const char *answer = ask(&home, EP_RUN_GET, get);
    assert_has(answer, "\"status\": \"FAILED\", \"start_time\": 5, \"end_time\": 9");
    assert_has(answer, "\"lifecycle_stage\": \"deleted\"");
    assert_has(answer, "{\"key\": \"m\", \"value\": 1, \"timestamp\": 5, \"step\": 1}");
    assert_has(
        ask(&home, EP_IMPORT_EXPERIMENT, "{\"name\": \"f\", \"experiment_id\": \"7\"}"),
        "\"8\"");
    assert_has(
        ask(&home, EP_IMPORT_RUN, "{\"run_id\": \"abc\", \"experiment_id\": \"7\"}"),
        "32 hexadecimal digits");
    home_fini(&home);
}

static void wrong_requests_say_why(void **)
{
    static const struct {
        enum endpoint_id endpoint;
        const char *json, *answer;
    } cases[] = {
        { EP_EXPERIMENT_CREATE, "{}", "Missing value for required parameter 'name'." },
        { EP_EXPERIMENT_CREATE, "{\"name\": 12}",
          "Invalid value 12 for parameter 'name'" },
        { EP_RUN_LOG_METRIC,
          "{\"run_uuid\": \"abc\", \"key\": \"a\", \"value\": \"x\","
          " \"timestamp\": 1}",
          "Invalid value \"x\" for parameter 'value' supplied" },
        { EP_RUN_LOG_METRIC,
          "{\"run_id\": \"abc\", \"key\": \"a/../b\", \"value\": 1, \"timestamp\": 1}",
          "must not resolve to other names" },
        { EP_RUN_LOG_METRIC,
          "{\"run_id\": \"abc\", \"key\": \"a\", \"value\": 1, \"timestamp\": -1}",
          "nonnegative" },
        { EP_RUN_LOG_BATCH,
          "{\"run_id\": \"abc\", \"metrics\": [{\"key\": \"a\", \"timestamp\": 1}]}",
          "Missing value for required parameter 'metrics[0].value'." },
        { EP_RUN_GET, "{\"run_id\": \"abc\"}", "Run with id=abc not found" },
        { EP_RUN_SET_TAG, "{\"run_id\": \"abc\", \"key\": \"a*b\"}",
          "Names may only contain" },
        { EP_ALIAS_SET, "{\"name\": \"m\", \"alias\": \"Latest\", \"version\": 1}",
          "reserved" },
        { EP_MODEL_CREATE, "{\"name\": \"a/b\"}", "Invalid model name" },
    };
    struct home home;
    home_init(&home);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        assert_has(ask(&home, cases[i].endpoint, cases[i].json), cases[i].answer);
    }
    home_fini(&home);
}

static void children_may_be_stored_before_their_parent(void **)
{
    static const char child[] = "11111111111111111111111111111111";
    static const char parent[] = "22222222222222222222222222222222";
    struct home home;
    struct err err = {};
    home_init(&home);
    AUTO_FREE char *nested =
        mem_printf("\"experiment_id\": \"0\", \"tags\": [{\"key\": "
                   "\"mlflow.parentRunId\", \"value\": \"%s\"}]",
                   parent);
    assert_string_equal(ask_of(&home, EP_IMPORT_RUN, child, nested), "{}");
    assert_string_equal(ask_of(&home, EP_IMPORT_RUN, parent, nested), "{}");
    AUTO_JSON json_t *top = NULL;
    assert_ok(store_query(home.reader, "tree", NULL, &top, &err), &err);
    const json_t *row = json_array_get(json_object_get(top, "rows"), 0);
    assert_int_equal(json_int(top, "total"), 1);
    assert_string_equal(json_text(row, "run_id"), parent);
    assert_int_equal(json_int(row, "children"), 1);
    home_fini(&home);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(experiments_live_and_die),
        TEST(runs_take_what_is_logged),
        TEST(points_are_kept_once),
        TEST(batches_are_kept_once),
        TEST(parameters_are_written_once),
        TEST(plots_get_fewer_points),
        TEST(datasets_and_models_belong_to_runs),
        TEST(deleting_takes_children_along),
        TEST(trials_are_runs),
        TEST(models_have_versions_stages_and_aliases),
        TEST(stages_are_asked_for_and_approved),
        TEST(models_and_experiments_are_searched),
        TEST(other_stores_are_taken_over),
        TEST(children_may_be_stored_before_their_parent),
        TEST(wrong_requests_say_why),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
