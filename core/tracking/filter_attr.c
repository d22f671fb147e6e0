/* SPDX-License-Identifier: Apache-2.0 */
/* filter_attr.c – what can be searched for: entities and attributes with their aliases.
 * Owns the tables. Knows which of them MLflow has. Does not know grammar or SQL. */
#include "core/tracking/filter_internal.h"

#include "base/assert.h"

/* In a filter and in order_by. */
#define BOTH  (FILTER_ATTR_WHERE | FILTER_ATTR_ORDER)
#define LISTS (FILTER_ATTR_IN | FILTER_ATTR_NOT_IN)

/* Names first that messages propose and filter_print writes. */
static const struct filter_attr attrs[] = {
    { FILTER_RUNS, "run_id", FIELD_RUN_ID, BOTH | LISTS },
    { FILTER_RUNS, "run_name", FIELD_RUN_NAME, BOTH },
    { FILTER_RUNS, "status", FIELD_STATUS, BOTH },
    { FILTER_RUNS, "user_id", FIELD_USER_ID, BOTH },
    { FILTER_RUNS, "artifact_uri", FIELD_ARTIFACT_URI, BOTH },
    { FILTER_RUNS, "start_time", FIELD_START_TIME, BOTH },
    { FILTER_RUNS, "end_time", FIELD_END_TIME, BOTH },
    { FILTER_RUNS, "run name", FIELD_RUN_NAME, BOTH },
    { FILTER_RUNS, "Run name", FIELD_RUN_NAME, BOTH },
    { FILTER_RUNS, "Run Name", FIELD_RUN_NAME, BOTH },
    { FILTER_RUNS, "created", FIELD_START_TIME, BOTH },
    { FILTER_RUNS, "Created", FIELD_START_TIME, BOTH },

    { FILTER_WINNOW, "state", FIELD_STATE, BOTH },
    { FILTER_WINNOW, "phase", FIELD_PHASE, BOTH },
    { FILTER_WINNOW, "number", FIELD_NUMBER, BOTH },
    { FILTER_WINNOW, "trial", FIELD_NUMBER, BOTH },
    { FILTER_WINNOW, "value", FIELD_VALUE, BOTH },
    { FILTER_WINNOW, "step", FIELD_STEP, BOTH },
    { FILTER_WINNOW, "attempts", FIELD_ATTEMPTS, BOTH },
    { FILTER_WINNOW, "running", FIELD_RUNNING, FILTER_ATTR_ORDER },
    { FILTER_WINNOW, "agent", FIELD_AGENT, BOTH },
    { FILTER_WINNOW, "cause", FIELD_CAUSE, BOTH },
    { FILTER_WINNOW, "kind", FIELD_KIND, BOTH },
    { FILTER_WINNOW, "name", FIELD_RUN_NAME, BOTH },
    { FILTER_WINNOW, "created_time", FIELD_CREATED_TIME, BOTH },

    { FILTER_EXPERIMENTS, "name", FIELD_NAME, BOTH },
    { FILTER_EXPERIMENTS, "creation_time", FIELD_CREATION_TIME, BOTH },
    { FILTER_EXPERIMENTS, "last_update_time", FIELD_LAST_UPDATE_TIME, BOTH },
    { FILTER_EXPERIMENTS, "experiment_id", FIELD_EXPERIMENT_ID, FILTER_ATTR_ORDER },

    { FILTER_MODELS, "name", FIELD_NAME, BOTH },
    { FILTER_MODELS, "timestamp", FIELD_LAST_UPDATE_TIME, FILTER_ATTR_ORDER },
    { FILTER_MODELS, "last_updated_timestamp", FIELD_LAST_UPDATE_TIME,
      FILTER_ATTR_ORDER },
    { FILTER_MODELS, "creation_timestamp", FIELD_CREATION_TIME, FILTER_ATTR_ORDER },

    { FILTER_VERSIONS, "name", FIELD_NAME, BOTH },
    { FILTER_VERSIONS, "version_number", FIELD_VERSION_NUMBER,
      BOTH | FILTER_ATTR_QUOTED },
    { FILTER_VERSIONS, "run_id", FIELD_RUN_ID, FILTER_ATTR_WHERE | FILTER_ATTR_IN },
    { FILTER_VERSIONS, "source_path", FIELD_SOURCE_PATH, FILTER_ATTR_WHERE },
    { FILTER_VERSIONS, "creation_timestamp", FIELD_CREATION_TIME, FILTER_ATTR_ORDER },
    { FILTER_VERSIONS, "last_updated_timestamp", FIELD_LAST_UPDATE_TIME,
      FILTER_ATTR_ORDER },

    { FILTER_LOGGED_MODELS, "name", FIELD_NAME, BOTH | LISTS },
    { FILTER_LOGGED_MODELS, "model_id", FIELD_MODEL_ID, BOTH | LISTS },
    { FILTER_LOGGED_MODELS, "model_type", FIELD_MODEL_TYPE, BOTH | LISTS },
    { FILTER_LOGGED_MODELS, "status", FIELD_STATUS, BOTH | LISTS },
    { FILTER_LOGGED_MODELS, "source_run_id", FIELD_RUN_ID, BOTH | LISTS },
    { FILTER_LOGGED_MODELS, "artifact_location", FIELD_ARTIFACT_URI, BOTH | LISTS },
    { FILTER_LOGGED_MODELS, "creation_timestamp", FIELD_CREATION_TIME, BOTH },
    { FILTER_LOGGED_MODELS, "creation_timestamp_ms", FIELD_CREATION_TIME, BOTH },
    { FILTER_LOGGED_MODELS, "creation_time", FIELD_CREATION_TIME, BOTH },
    { FILTER_LOGGED_MODELS, "last_updated_timestamp", FIELD_LAST_UPDATE_TIME, BOTH },
    { FILTER_LOGGED_MODELS, "last_updated_timestamp_ms", FIELD_LAST_UPDATE_TIME, BOTH },
};

static const struct filter_attr dataset_fields[] = {
    { FILTER_RUNS, "name", FIELD_DATASET_NAME, BOTH | LISTS },
    { FILTER_RUNS, "digest", FIELD_DATASET_DIGEST, BOTH | LISTS },
    { FILTER_RUNS, "context", FIELD_DATASET_CONTEXT, BOTH | LISTS },
};

/* As in `attrs`; experiments and the registry know the first three only. */
static const struct {
    const char *name;
    enum filter_entity entity;
    bool everywhere;
} entities[] = {
    { "attribute", FILTER_ATTRIBUTE, true },
    { "tag", FILTER_TAG, true },
    { "tags", FILTER_TAG, true },
    { "metrics", FILTER_METRIC, false },
    { "metric", FILTER_METRIC, false },
    { "params", FILTER_PARAM, false },
    { "param", FILTER_PARAM, false },
    { "parameter", FILTER_PARAM, false },
    { "parameters", FILTER_PARAM, false },
    { "attributes", FILTER_ATTRIBUTE, false },
    { "attr", FILTER_ATTRIBUTE, false },
    { "run", FILTER_ATTRIBUTE, false },
    { "datasets", FILTER_DATASET, false },
    { "dataset", FILTER_DATASET, false },
};

static bool is_runs(enum filter_of of)
{
    return of == FILTER_RUNS || of == FILTER_WINNOW;
}

enum filter_entity filter_entity_find(enum filter_of of, struct str name)
{
    for (size_t i = 0; i < ARRAY_LEN(entities); i++) {
        bool known =
            entities[i].everywhere || is_runs(of)
            || (of == FILTER_LOGGED_MODELS && entities[i].entity != FILTER_DATASET);
        if (known && str_eq_c(name, entities[i].name)) {
            return entities[i].entity;
        }
    }
    return FILTER_ENTITY_NR;
}

const char *filter_entity_names(enum filter_of of)
{
    return is_runs(of) ? "metrics, params, tags, attributes or datasets"
           : of == FILTER_LOGGED_MODELS ? "metrics, params, tags or attributes"
                                        : "tags or attribute";
}

static bool fits(const struct filter_attr *attr, enum filter_of of, unsigned flags)
{
    bool known = attr->of == of || (attr->of == FILTER_RUNS && of == FILTER_WINNOW);
    return known && (attr->flags & flags) == flags;
}

static const struct filter_attr *table(enum filter_entity entity, size_t *len_out)
{
    bool dataset = entity == FILTER_DATASET;
    *len_out = dataset ? ARRAY_LEN(dataset_fields) : ARRAY_LEN(attrs);
    return dataset ? dataset_fields : attrs;
}

const struct filter_attr *filter_attr_find(enum filter_of of,
                                           enum filter_entity entity,
                                           struct str name,
                                           unsigned flags)
{
    size_t len = 0;
    const struct filter_attr *rows = table(entity, &len);
    for (size_t i = 0; i < len; i++) {
        if (fits(&rows[i], of, flags) && str_eq_c(name, rows[i].name)) {
            return &rows[i];
        }
    }
    return NULL;
}

/* Whether an earlier row already stands for the same field. */
static bool is_alias(const struct filter_attr *rows, size_t at)
{
    for (size_t i = 0; i < at; i++) {
        if (rows[i].field == rows[at].field && rows[i].of == rows[at].of) {
            return true;
        }
    }
    return false;
}

void filter_attr_names(enum filter_of of,
                       enum filter_entity entity,
                       unsigned flags,
                       struct str name,
                       struct strbuf *out,
                       const char **nearest_out)
{
    const char *names[ARRAY_LEN(attrs)];
    size_t names_len = 0;
    size_t len = 0;
    const struct filter_attr *rows = table(entity, &len);
    for (size_t i = 0; i < len; i++) {
        if (!fits(&rows[i], of, flags)) {
            continue;
        }
        names[names_len++] = rows[i].name;
        if (!is_alias(rows, i)) {
            strbuf_addf(out, "%s%s", out->len > 0 ? ", " : "", rows[i].name);
        }
    }
    *nearest_out = str_nearest(name, names, names_len);
}

const char *filter_entity_name(enum filter_entity entity)
{
    switch (entity) {
    case FILTER_ATTRIBUTE:
        return "attribute";
    case FILTER_METRIC:
        return "metric";
    case FILTER_PARAM:
        return "param";
    case FILTER_TAG:
        return "tag";
    case FILTER_DATASET:
        return "dataset";
    case FILTER_ENTITY_NR:
        break;
    }
    UNREACHABLE();
}

const char *filter_field_name(enum filter_of of, enum filter_field field)
{
    for (size_t i = 0; i < ARRAY_LEN(attrs); i++) {
        if (attrs[i].field == field && fits(&attrs[i], of, 0)) {
            return attrs[i].name;
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(dataset_fields); i++) {
        if (dataset_fields[i].field == field) {
            return dataset_fields[i].name;
        }
    }
    UNREACHABLE();
}

bool filter_field_is_number(enum filter_field field)
{
    switch (field) {
    case FIELD_START_TIME:
    case FIELD_END_TIME:
    case FIELD_CREATED_TIME:
    case FIELD_NUMBER:
    case FIELD_VALUE:
    case FIELD_STEP:
    case FIELD_ATTEMPTS:
    case FIELD_RUNNING:
    case FIELD_EXPERIMENT_ID:
    case FIELD_CREATION_TIME:
    case FIELD_LAST_UPDATE_TIME:
    case FIELD_VERSION_NUMBER:
        return true;
    case FIELD_NONE:
    case FIELD_RUN_ID:
    case FIELD_RUN_NAME:
    case FIELD_STATUS:
    case FIELD_USER_ID:
    case FIELD_ARTIFACT_URI:
    case FIELD_KIND:
    case FIELD_STATE:
    case FIELD_PHASE:
    case FIELD_AGENT:
    case FIELD_CAUSE:
    case FIELD_STATE_OR_STATUS:
    case FIELD_DATASET_NAME:
    case FIELD_DATASET_DIGEST:
    case FIELD_DATASET_CONTEXT:
    case FIELD_NAME:
    case FIELD_SOURCE_PATH:
    case FIELD_MODEL_ID:
    case FIELD_MODEL_TYPE:
    case FILTER_FIELD_NR:
        break;
    }
    return false;
}
