/* SPDX-License-Identifier: Apache-2.0 */
/* server_survey.c – counts the objects on an MLflow server that an import does not
 * copy.
 *
 * Only the first page of each list is read, because a store can have millions of
 * traces. Features that the server lacks have no objects. */
#include "client/mlflow/server_internal.h"

#include "base/base.h"
#include "base/json_reader.h"

#define API_V3 "/api/3.0/mlflow/"

/* How a request names its experiment. */
enum scope {
    SCOPE_SERVER,
    SCOPE_EXPERIMENT_ID,
    SCOPE_EXPERIMENT_IDS,
    SCOPE_LOCATIONS /* posted */
};

struct probe {
    enum mlflow_omission kind;
    enum scope scope;
    const char *path;
    const char *member; /* of the response */
};

static const struct probe traces_v3 = { MLFLOW_OMIT_TRACES, SCOPE_LOCATIONS,
                                        API_V3 "traces/search", "traces" };
static const struct probe traces_v2 = { MLFLOW_OMIT_TRACES, SCOPE_EXPERIMENT_IDS,
                                        MLFLOW_API "traces", "traces" };
static const struct probe scorers = { MLFLOW_OMIT_SCORERS, SCOPE_EXPERIMENT_ID,
                                      API_V3 "scorers/list", "scorers" };
static const struct probe datasets = { MLFLOW_OMIT_EVALUATION_DATASETS, SCOPE_SERVER,
                                       API_V3 "datasets/search", "datasets" };
static const struct probe server_probes[] = {
    { MLFLOW_OMIT_WEBHOOKS, SCOPE_SERVER, MLFLOW_API "webhooks", "webhooks" },
    { MLFLOW_OMIT_GATEWAY_ENDPOINTS, SCOPE_SERVER, API_V3 "gateway/endpoints/list",
      "endpoints" },
    { MLFLOW_OMIT_GATEWAY_SECRETS, SCOPE_SERVER, API_V3 "gateway/secrets/list",
      "secrets" },
    { MLFLOW_OMIT_WORKSPACES, SCOPE_SERVER, API_V3 "workspaces", "workspaces" },
};

static struct rest_request request_of(const struct probe *probe, const char *experiment)
{
    AUTO_JSON json_t *fields = NULL;
    switch (probe->scope) {
    case SCOPE_SERVER:
        return server_get(probe->path, NULL);
    case SCOPE_EXPERIMENT_ID:
        fields = json_object_with("experiment_id", experiment);
        return server_get(probe->path, fields);
    case SCOPE_EXPERIMENT_IDS:
        fields = json_object_with("experiment_ids", experiment);
        return server_get(probe->path, fields);
    case SCOPE_LOCATIONS:
        fields =
            json_pack("{s:[{s:s,s:{s:s}}]}", "locations", "type", "MLFLOW_EXPERIMENT",
                      "mlflow_experiment", "experiment_id", experiment);
        return server_post(probe->path, fields);
    }
    UNREACHABLE();
}

static void
count_page(struct mlflow_survey *survey, const struct probe *probe, const json_t *page)
{
    const json_t *objects = json_object_get(page, probe->member);
    bool more = server_next_token(page) != NULL;
    for (size_t i = 0; i < json_array_size(objects); i++) {
        const json_t *object = json_array_get(objects, i);
        size_t assessments = json_array_size(json_object_get(object, "assessments"));
        bool built_in = probe->kind == MLFLOW_OMIT_WORKSPACES
                        && strcmp(json_text(object, "name"), "default") == 0;
        survey->counts[probe->kind] += built_in ? 0 : 1;
        survey->counts[MLFLOW_OMIT_ASSESSMENTS] += assessments;
    }
    survey->at_least[probe->kind] |= more;
    survey->at_least[MLFLOW_OMIT_ASSESSMENTS] |=
        more && probe->kind == MLFLOW_OMIT_TRACES;
}

static enum err_code send_probe(struct mlflow_server *self,
                                const struct probe *probe,
                                const char *experiment,
                                struct err *err)
{
    struct rest_request request = request_of(probe, experiment);
    request.no_retry = probe->kind != MLFLOW_OMIT_TRACES;
    enum err_code code = rest_send(self->rest, &request, 1, 0, err);
    rest_request_fini(&request);
    return code;
}

static bool lacks_feature(const struct rest *rest)
{
    unsigned status = rest_status(rest, 0);
    return status == 404 || status == 405 || status == 501
           || (status == 503 && rest_error_contains(rest, 0, " disabled "));
}

/* ERR_UNSUPPORTED: the server lacks the feature. Any other error response is reported,
 * because objects may exist. */
static enum err_code run_probe(struct mlflow_server *self,
                               struct mlflow_survey *survey,
                               const struct probe *probe,
                               const char *experiment,
                               struct err *err)
{
    struct err why = {};
    AUTO_JSON json_t *page = NULL;
    enum err_code code = send_probe(self, probe, experiment, err);
    if (code != ERR_OK) {
        return code;
    }
    if (lacks_feature(self->rest)) {
        return ERR_UNSUPPORTED;
    }
    if (rest_json(self->rest, 0, &page, &why) == ERR_OK) {
        count_page(survey, probe, page);
        return ERR_OK;
    }
    AUTO_FREE char *what =
        experiment != NULL
            ? mem_printf("the check for %s in experiment %s", probe->member, experiment)
            : mem_printf("the check for %s", probe->member);
    mlflow_report(&self->source, what, why.msg);
    return ERR_OK;
}

static enum err_code probe_experiments(struct mlflow_server *self,
                                       struct mlflow_survey *survey,
                                       const struct probe *probe,
                                       struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(survey->experiments) && code == ERR_OK;
         i++) {
        const json_t *experiment = json_array_get(survey->experiments, i);
        code =
            run_probe(self, survey, probe, json_text(experiment, "experiment_id"), err);
    }
    return code;
}

static enum err_code allow_unsupported(enum err_code code)
{
    return code == ERR_UNSUPPORTED ? ERR_OK : code;
}

enum err_code server_survey(struct mlflow_source *source,
                            struct mlflow_survey *survey,
                            struct err *err)
{
    struct mlflow_server *self = (struct mlflow_server *)(void *)source;
    enum err_code code = probe_experiments(self, survey, &traces_v3, err);
    if (code == ERR_UNSUPPORTED) {
        code = allow_unsupported(probe_experiments(self, survey, &traces_v2, err));
    }
    /* A file store has only traces. Its other lists fail with a plain internal error,
     * and only this one gives the reason. */
    code = code == ERR_OK ? send_probe(self, &datasets, NULL, err) : code;
    if (code != ERR_OK || rest_error_contains(self->rest, 0, "with FileStore")) {
        return code;
    }
    code = allow_unsupported(probe_experiments(self, survey, &scorers, err));
    if (code == ERR_OK && !survey->partial) {
        code = allow_unsupported(run_probe(self, survey, &datasets, NULL, err));
    }
    for (size_t i = 0;
         i < ARRAY_LEN(server_probes) && !survey->partial && code == ERR_OK; i++) {
        code = allow_unsupported(run_probe(self, survey, &server_probes[i], NULL, err));
    }
    return code;
}
