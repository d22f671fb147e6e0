/* SPDX-License-Identifier: Apache-2.0 */
/* test_mirror.c – what an MLflow client inside a trial is told, and what is recorded.
 */
#include "tests/lib/test.h"

#include <string.h>

#include "agent/mirror/mirror.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/strbuf.h"

#define OWN   "0123456789abcdef0123456789abcdef"
#define CHILD "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

struct scene {
    struct mirror *mirror;
    struct mirror_answer answer;
    json_t *args;
};

static void scene_init(struct scene *scene)
{
    static const struct mirror_text params[] = { { "lr", "0.001" },
                                                 { "deep", "true" } };
    struct mirror_config config = { .name = "svm/17",
                                    .params = params,
                                    .params_len = 2 };
    memcpy(config.run_id.hex, OWN, sizeof OWN);
    memset(config.sweep_id.hex, 'b', 32);
    *scene = (struct scene){ .mirror = mirror_create(&config) };
}

static void scene_fini(struct scene *scene)
{
    mirror_answer_fini(&scene->answer);
    json_decref(scene->args);
    mirror_destroy(scene->mirror);
}

/* The answer's text, or "forward". */
static const char *ask(struct scene *scene, enum endpoint_id endpoint, const char *json)
{
    struct err err = {};
    mirror_answer_fini(&scene->answer);
    json_decref(scene->args);
    scene->args = NULL;
    assert_ok(json_parse(json, strlen(json), &scene->args, &err), &err);
    assert_ok(endpoint_check(endpoint, scene->args, &err), &err);
    struct mirror_request request = { .endpoint = endpoint,
                                      .args = scene->args,
                                      .time_ms = 1000 };
    memcpy(request.new_id.hex, CHILD, sizeof CHILD);
    mirror_ask(scene->mirror, &request, &scene->answer);
    return scene->answer.forward ? "forward" : scene->answer.text;
}

#define assert_has(text, part) assert_non_null(strstr((text), (part)))

static void its_own_run_goes_to_the_trial(void **)
{
    struct scene s;
    scene_init(&s);
    assert_has(ask(&s, EP_RUN_GET, "{\"run_id\": \"" OWN "\"}"), "svm/17");
    ask(&s, EP_RUN_LOG_BATCH,
        "{\"run_id\": \"" OWN
        "\", \"metrics\": [{\"key\": \"a\", \"value\": 1, \"timestamp\": 5,"
        " \"step\": 3}, {\"key\": \"b\", \"value\": \"NaN\", \"timestamp\": 5}],"
        " \"params\": [{\"key\": \"lr\", \"value\": \"1e-3\"}, {\"key\": \"x\", "
        "\"value\": \"y\"}],"
        " \"tags\": [{\"key\": \"t\", \"value\": \"u\"}]}");
    assert_int_equal(s.answer.code, ERR_OK);
    assert_int_equal(s.answer.points.len, 2);
    assert_int_equal(s.answer.points.ptr[0].step, 3);
    assert_int_equal(s.answer.notes.len, 2); /* lr is known */
    assert_null(s.answer.request);
    const char *run = ask(&s, EP_RUN_GET, "{\"run_id\": \"" OWN "\"}");
    assert_has(run, "\"value\":\"NaN\"");
    assert_has(run, "\"key\":\"t\"");
    ask(&s, EP_RUN_LOG_PARAMETER,
        "{\"run_id\": \"" OWN "\", \"key\": \"lr\", \"value\": \"0.1\"}");
    assert_int_equal(s.answer.code, ERR_INVALID);
    assert_has(s.answer.text, "Changing param values is not allowed");
    ask(&s, EP_RUN_LOG_PARAMETER,
        "{\"run_id\": \"" OWN
        "\", \"key\": \"lr\", \"value\": \"0.001000000000000004\"}");
    assert_int_equal(s.answer.code, ERR_OK);
    ask(&s, EP_RUN_LOG_METRIC,
        "{\"run_id\": \"" OWN
        "\", \"key\": \"r\", \"value\": 1, \"timestamp\": 1, \"step\": \"1e+05\"}");
    assert_int_equal(s.answer.points.ptr[0].step, 100000);
    /* Its program ends the run, not the trial. */
    assert_has(
        ask(&s, EP_RUN_UPDATE, "{\"run_id\": \"" OWN "\", \"status\": \"FINISHED\"}"),
        "RUNNING");
    scene_fini(&s);
}

/* What is sent twice is a point once; a client that logs a model sends old points. */
static void points_count_once(void **)
{
    struct scene s;
    scene_init(&s);
    for (int i = 0; i < 2; i++) {
        ask(&s, EP_RUN_LOG_BATCH,
            "{\"run_id\": \"" OWN "\", \"metrics\": ["
            "{\"key\": \"a\", \"value\": 1, \"timestamp\": 5000, \"step\": 3},"
            "{\"key\": \"a\", \"value\": 2, \"timestamp\": 5000, \"step\": 3},"
            "{\"key\": \"b\", \"value\": 1, \"timestamp\": 5000, \"step\": 3}]}");
        assert_int_equal(s.answer.points.len, i == 0 ? 3 : 0);
    }
    ask(&s, EP_RUN_LOG_BATCH,
        "{\"run_id\": \"" OWN "\", \"metrics\": [{\"key\": \"a\", \"value\": 7,"
        " \"timestamp\": 1, \"model_id\": \"m-1\"}]}");
    assert_int_equal(s.answer.points.len, 0);
    ask(&s, EP_RUN_LOG_BATCH,
        "{\"run_id\": \"" OWN "\", \"metrics\": [{\"key\": \"a\", \"value\": 8,"
        " \"timestamp\": 1}]}");
    assert_int_equal(s.answer.points.len, 1);
    scene_fini(&s);
}

static void runs_below_it_are_recorded(void **)
{
    struct scene s;
    scene_init(&s);
    const char *made = ask(&s, EP_RUN_CREATE,
                           "{\"run_name\": \"fold 1\", \"tags\": [{\"key\":"
                           " \"mlflow.parentRunId\", \"value\": \"" OWN "\"}]}");
    assert_has(made, CHILD);
    assert_has(s.answer.request, CHILD);
    assert_string_equal(ask(&s, EP_RUN_LOG_METRIC,
                            "{\"run_id\": \"" CHILD
                            "\", \"key\": \"a\", \"value\": 1, \"timestamp\": 5}"),
                        "{}");
    assert_int_equal(s.answer.points.len, 0);
    assert_has(s.answer.request, "\"time\":1000");
    assert_has(
        ask(&s, EP_RUN_UPDATE, "{\"run_id\": \"" CHILD "\", \"status\": \"FINISHED\"}"),
        "FINISHED");
    scene_fini(&s);
}

/* Clients that were not told of the trial's run make one: it is that. */
static void the_first_run_that_is_made_is_the_trials(void **)
{
    struct scene s;
    scene_init(&s);
    const char *first =
        ask(&s, EP_RUN_CREATE, "{\"experiment_id\": \"7\", \"run_name\": \"mine\"}");
    assert_has(first, "\"run_id\":\"" OWN "\"");
    assert_has(first, "\"experiment_id\":\"7\"");
    assert_null(s.answer.request);
    assert_int_equal(s.answer.notes.len, 1);
    assert_string_equal(s.answer.notes.ptr[0].value, "mine");
    const char *second = ask(&s, EP_RUN_CREATE, "{}");
    assert_has(second, "\"run_id\":\"" CHILD "\"");
    assert_has(second, "{\"key\":\"mlflow.parentRunId\",\"value\":\"" OWN "\"}");
    assert_has(s.answer.request, OWN);
    scene_fini(&s);
}

static void an_experiment_that_is_not_known_is_the_coordinators(void **)
{
    struct scene s;
    scene_init(&s);
    ask(&s, EP_RUN_GET, "{\"run_id\": \"" OWN "\"}");
    assert_string_equal(ask(&s, EP_RUN_CREATE, "{\"experiment_id\": \"7\"}"),
                        "forward");
    AUTO_FREE char *sent = json_dump_line(s.args);
    assert_has(sent, OWN); /* it stands below the trial all the same */
    /* After the start of the run, it is only a look-up. */
    assert_null(
        mirror_learn(s.mirror, EP_EXPERIMENT_GET_BY_NAME,
                     "{\"experiment\": {\"experiment_id\": \"7\", \"lifecycle_stage\": "
                     "\"active\", \"artifact_location\": \"s3://b/7\"}}"));
    assert_has(ask(&s, EP_RUN_CREATE, "{\"experiment_id\": \"7\"}"),
               "s3://b/7/" CHILD "/artifacts");
    /* Clients compare it with the experiment that they have set. */
    assert_has(ask(&s, EP_RUN_GET, "{\"run_id\": \"" OWN "\"}"),
               "\"experiment_id\":\"7\"");
    assert_null(mirror_learn(s.mirror, EP_EXPERIMENT_GET, "no JSON"));
    scene_fini(&s);
}

static void models_of_its_runs_are_recorded(void **)
{
    struct scene s;
    scene_init(&s);
    assert_has(ask(&s, EP_LOGGED_MODEL_CREATE,
                   "{\"experiment_id\": \"0\", \"name\": \"model\", \"source_run_id\": "
                   "\"" OWN "\", \"params\": [{\"key\": \"a\", \"value\": \"b\"}]}"),
               "mlflow-artifacts:/0/models/m-" CHILD "/artifacts");
    assert_has(s.answer.request, "\"run_id\":\"" CHILD "\"");
    assert_true(mirror_takes_files(s.mirror, STR_LIT("m-" CHILD)));
    ask(&s, EP_LOGGED_MODEL_SET_TAGS,
        "{\"model_id\": \"m-" CHILD
        "\", \"tags\": [{\"key\": \"t\", \"value\": \"u\"}]}");
    assert_has(ask(&s, EP_LOGGED_MODEL_FINALIZE,
                   "{\"model_id\": \"m-" CHILD
                   "\", \"status\": \"LOGGED_MODEL_READY\"}"),
               "LOGGED_MODEL_READY");
    assert_non_null(s.answer.request);
    const char *model = ask(&s, EP_LOGGED_MODEL_GET, "{\"model_id\": \"m-" CHILD "\"}");
    assert_has(model, "{\"key\":\"t\",\"value\":\"u\"}");
    assert_has(model, "{\"key\":\"a\",\"value\":\"b\"}");
    assert_null(s.answer.request);
    ask(&s, EP_RUN_LOG_METRIC,
        "{\"run_id\": \"" OWN "\", \"key\": \"acc\", \"value\": 0.5, \"timestamp\": 9, "
        "\"model_id\": \"m-" CHILD "\", \"dataset_name\": \"d\"}");
    assert_int_equal(s.answer.points.len, 1);
    assert_int_equal(s.answer.recorded, EP_LOGGED_MODEL_MEASURE);
    assert_has(s.answer.request, "\"dataset_name\":\"d\"");
    assert_has(ask(&s, EP_LOGGED_MODEL_GET, "{\"model_id\": \"m-" CHILD "\"}"),
               "\"key\":\"acc\"");
    /* What the store refuses it refuses itself. */
    assert_string_equal(
        ask(&s, EP_LOGGED_MODEL_CREATE,
            "{\"experiment_id\": \"0\", \"name\": \"a/b\", \"source_run_id\": \"" OWN
            "\"}"),
        "forward");
    assert_string_equal(ask(&s, EP_LOGGED_MODEL_FINALIZE,
                            "{\"model_id\": \"m-" CHILD "\", \"status\": \"x\"}"),
                        "forward");
    ask(&s, EP_LOGGED_MODEL_DELETE, "{\"model_id\": \"m-" CHILD "\"}");
    assert_false(mirror_takes_files(s.mirror, STR_LIT("m-" CHILD)));
    scene_fini(&s);
}

/* Autologging names the same model and data with every epoch. */
static void what_a_run_was_given_is_listed_once(void **)
{
    struct scene s;
    scene_init(&s);
    for (int i = 0; i < 2; i++) {
        ask(&s, EP_RUN_LOG_INPUTS,
            "{\"run_id\": \"" OWN "\", \"models\": [{\"model_id\": \"m-1\"}, "
            "{\"model_id\": \"m-2\"}], \"datasets\": [{\"dataset\": {\"name\": \"d\", "
            "\"digest\": \"1\", \"source_type\": \"local\", \"source\": \"x\"}}]}");
        assert_int_equal(s.answer.recorded, EP_RUN_LOG_INPUTS);
        ask(&s, EP_RUN_OUTPUTS,
            i == 0 ? "{\"run_id\": \"" OWN
                     "\", \"models\": [{\"model_id\": \"m-3\", \"step\": 1}]}"
                   : "{\"run_id\": \"" OWN
                     "\", \"models\": [{\"model_id\": \"m-3\", \"step\": 2}]}");
    }
    const char *run = ask(&s, EP_RUN_GET, "{\"run_id\": \"" OWN "\"}");
    assert_has(run,
               "\"model_inputs\":[{\"model_id\":\"m-1\"},{\"model_id\":\"m-2\"}]}");
    assert_has(run, "\"model_outputs\":[{\"model_id\":\"m-3\",\"step\":2}]}");
    assert_has(run, "\"inputs\":{\"dataset_inputs\":[{\"dataset\":");
    assert_null(strstr(strstr(run, "\"digest\"") + 1, "\"digest\""));
    scene_fini(&s);
}

/* A model shows every point; one with more than are kept is the coordinator's to show.
 */
static void models_keep_their_points(void **)
{
    struct scene s;
    scene_init(&s);
    static const char get[] = "{\"model_id\": \"m-" CHILD "\"}";
    ask(&s, EP_LOGGED_MODEL_CREATE,
        "{\"experiment_id\": \"0\", \"name\": \"m\", \"source_run_id\": \"" OWN "\"}");
    for (int batch = 0; batch < 21; batch++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
        strbuf_adds(&text, "{\"run_id\": \"" OWN "\", \"metrics\": [");
        for (int i = 0; i < 1000; i++) {
            strbuf_addf(&text,
                        "%s{\"key\": \"a\", \"value\": 1, \"timestamp\": 9, \"step\": "
                        "%d, \"model_id\": \"m-" CHILD "\"}",
                        i > 0 ? "," : "", batch * 1000 + i);
        }
        strbuf_adds(&text, "]}");
        ask(&s, EP_RUN_LOG_BATCH, strbuf_cstr(&text));
        const char *model = ask(&s, EP_LOGGED_MODEL_GET, get);
        if (batch < 20) {
            AUTO_FREE char *last = mem_printf("\"step\":%d,", batch * 1000 + 999);
            assert_has(model, "\"step\":0,");
            assert_has(model, last);
        } else {
            assert_string_equal(model, "forward");
        }
    }
    scene_fini(&s);
}

/* A report could not hold it. */
static void large_requests_are_forwarded(void **)
{
    struct scene s;
    scene_init(&s);
    AUTO_FREE char *value = mem_alloc(PARAM_VALUE_CHARS_MAX + 1);
    memset(value, 'v', PARAM_VALUE_CHARS_MAX);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_adds(&text, "{\"run_id\": \"" CHILD "\", \"params\": [");
    for (int i = 0; i < 100; i++) {
        strbuf_addf(&text, "%s{\"key\": \"p%d\", \"value\": \"%s\"}", i > 0 ? "," : "",
                    i, value);
    }
    strbuf_adds(&text, "]}");
    ask(&s, EP_RUN_GET, "{\"run_id\": \"" OWN "\"}");
    ask(&s, EP_RUN_CREATE, "{}");
    assert_string_equal(ask(&s, EP_RUN_LOG_BATCH, strbuf_cstr(&text)), "forward");
    assert_null(s.answer.request);
    scene_fini(&s);
}

static void everything_else_is_forwarded(void **)
{
    struct scene s;
    scene_init(&s);
    assert_string_equal(ask(&s, EP_RUN_GET, "{\"run_id\": \"" CHILD "\"}"), "forward");
    assert_string_equal(ask(&s, EP_RUN_SEARCH, "{}"), "forward");
    assert_string_equal(
        ask(&s, EP_METRIC_HISTORY, "{\"run_id\": \"" OWN "\", \"metric_key\": \"a\"}"),
        "forward");
    assert_string_equal(
        ask(&s, EP_RUN_CREATE,
            "{\"tags\": [{\"key\": \"mlflow.parentRunId\", \"value\": \""
            "cccccccccccccccccccccccccccccccc\"}]}"),
        "forward");
    assert_false(mirror_takes_files(s.mirror, STR_LIT(CHILD)));
    mirror_confirm(s.mirror, STR_LIT(CHILD));
    assert_true(mirror_takes_files(s.mirror, STR_LIT(CHILD)));
    scene_fini(&s);
}

static void a_failed_run_counts_until_the_program_tries_again(void **)
{
    static const char own_fails[] = "{\"run_id\": \"" OWN "\", \"status\": \"FAILED\"}";
    static const char second_fails[] =
        "{\"run_id\": \"" CHILD "\", \"status\": \"FAILED\"}";
    struct scene s;
    scene_init(&s);
    ask(&s, EP_RUN_UPDATE, own_fails);
    assert_true(mirror_has_failed(s.mirror));
    ask(&s, EP_RUN_LOG_METRIC,
        "{\"run_id\": \"" OWN "\", \"key\": \"a\", \"value\": 1, \"timestamp\": 5}");
    assert_false(mirror_has_failed(s.mirror));
    ask(&s, EP_RUN_UPDATE, own_fails);
    ask(&s, EP_RUN_CREATE, "{\"experiment_id\": \"0\"}");
    assert_false(mirror_has_failed(s.mirror));
    ask(&s, EP_RUN_UPDATE, second_fails);
    assert_true(mirror_has_failed(s.mirror));
    scene_fini(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(its_own_run_goes_to_the_trial),
        TEST(points_count_once),
        TEST(a_failed_run_counts_until_the_program_tries_again),
        TEST(runs_below_it_are_recorded),
        TEST(the_first_run_that_is_made_is_the_trials),
        TEST(an_experiment_that_is_not_known_is_the_coordinators),
        TEST(models_of_its_runs_are_recorded),
        TEST(what_a_run_was_given_is_listed_once),
        TEST(models_keep_their_points),
        TEST(large_requests_are_forwarded),
        TEST(everything_else_is_forwarded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
