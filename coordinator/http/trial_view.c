/* SPDX-License-Identifier: Apache-2.0 */
/* trial_view.c – see trial_view.h.
 * Owns which experiment each trial's program has looked up last. Knows that agents give
 * their trials tokens "RUN-ATTEMPT.SECRET" (agent/tracking.c), which anybody may say:
 * it changes only what he is shown. */
#include "coordinator/http/trial_view.h"

#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/owned.h"
#include "coordinator/http/http_thread_internal.h"
#include "core/ids.h"
#include "http/args.h"
#include "store/track/track.h"

/* Trials that are remembered; then it begins anew. */
#define VIEWS_MAX 10000u

/* The run of the trial whose program asks (mem_free), or NULL. */
static char *run_of_asker(struct http_request *request)
{
    AUTO_FREE char *token = http_token(request);
    char *dash = token != NULL ? strchr(token, '-') : NULL;
    if (dash == NULL) {
        return NULL;
    }
    *dash = '\0';
    return run_id_is_valid(token) ? mem_take(&token) : NULL;
}

void trial_view_fini(struct http_thread *http)
{
    map_str_destroy_all(&http->views, mem_free);
}

static void remember(struct http_thread *http, const char *run, const char *experiment)
{
    if (map_str_len(&http->views) >= VIEWS_MAX) {
        trial_view_fini(http);
        map_str_init(&http->views);
    }
    mem_free(map_str_set(&http->views, str_from(run), mem_strdup(experiment)));
}

/* {"experiment": …} goes to a program: it may set this one. */
static void on_experiment(void *ctx,
                          struct http_thread *http,
                          uint64_t id,
                          enum err_code code,
                          const char *text)
{
    AUTO_FREE char *run = ctx;
    AUTO_JSON json_t *said = NULL;
    if (http == NULL || code != ERR_OK) {
        if (http != NULL) {
            http_thread_answer_err(http, id, code, text);
        }
        return;
    }
    if (json_parse(text, strlen(text), &said, NULL) == ERR_OK) {
        const json_t *experiment = json_object_get(said, "experiment");
        const char *found = json_str(experiment, "experiment_id");
        remember(http, run, found != NULL ? found : "");
    }
    http_thread_answer_text(http, id, 200, NULL, text);
}

/* {"run": …} of the program's own trial. */
static void on_run(void *ctx,
                   struct http_thread *http,
                   uint64_t id,
                   enum err_code code,
                   const char *text)
{
    AUTO_FREE char *experiment = ctx;
    AUTO_JSON json_t *said = NULL;
    if (http == NULL || code != ERR_OK) {
        if (http != NULL) {
            http_thread_answer_err(http, id, code, text);
        }
        return;
    }
    if (json_parse(text, strlen(text), &said, NULL) != ERR_OK) {
        http_thread_answer_text(http, id, 200, NULL, text);
        return;
    }
    json_t *info = json_object_get(json_object_get(said, "run"), "info");
    json_put_str(info, "experiment_id", experiment);
    AUTO_FREE char *shown = json_dump_line(said);
    http_thread_answer_text(http, id, 200, NULL, shown);
}

void trial_view_expect(struct http_thread *http,
                       struct http_request *request,
                       const struct track_op *op)
{
    uint64_t id = http_request_id(request);
    bool is_experiment =
        op->endpoint == EP_EXPERIMENT_GET || op->endpoint == EP_EXPERIMENT_GET_BY_NAME;
    if (!is_experiment && op->endpoint != EP_RUN_GET) {
        return;
    }
    AUTO_FREE char *run = run_of_asker(request);
    if (run == NULL) {
        return;
    }
    if (is_experiment) {
        http_thread_then(http, id, on_experiment, mem_take(&run));
        return;
    }
    const char *asked = json_str(op->request, "run_id");
    const char *experiment = map_str_get(&http->views, str_from(run));
    if (experiment != NULL && strcmp(asked, run) == 0) {
        http_thread_then(http, id, on_run, mem_strdup(experiment));
    }
}
