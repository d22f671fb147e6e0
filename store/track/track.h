/* SPDX-License-Identifier: Apache-2.0 */
/* track.h – what the files that carry out tracking requests share. Not for other
 * folders: they use struct track_op and store_read of store/store.h. */
#ifndef STORE_TRACK_TRACK_H
#define STORE_TRACK_TRACK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/json_reader.h"
#include "store/stmt.h"
#include "store/store.h"
#include "store/store_internal.h"

/* A run as writes need it. */
struct track_run {
    uint64_t run; /* 0: there is none */
    enum run_kind kind;
    bool deleted;
    int64_t experiment;
    uint32_t attempts;
    struct run_id run_id;
};

/* A request at hand. `out` gets the answer's JSON; empty: {}. */
struct track {
    struct db *db;
    struct store *store; /* NULL when only reading */
    struct track_op *op;
    json_t *request;
    struct strbuf *out;
    struct track_run run; /* found by track_authorize, for the next track_run */
};

/* Carries out one endpoint; its errors are the connection's (store/stmt.h). A write
 * looks at everything before it changes anything, so that an error leaves no trace. */
typedef void (*track_fn)(struct track *t);

/* Fails unless the caller may make this write. Replaces op->user by a verified name. */
void track_authorize(struct track *t);

/* A text or a number of the request; NULL or 0 without. */
const char *track_text(const struct track *t, const char *name);
int64_t track_i64(const struct track *t, const char *name);
/* The value of the last {"key", "value"} with this key; NULL without. */
const char *track_tag_value(const json_t *tags, const char *key);

/* The run named by `run_id`; ERR_NOTFOUND. */
struct track_run track_run(struct track *t);
/* … which must not be deleted. */
struct track_run track_active_run(struct track *t);
/* By its id. */
struct track_run track_find_run(struct db *db, const char *id);

/* An experiment's row. */
struct track_experiment {
    int64_t id;
    bool deleted;
};
/* The experiment named by `experiment_id`; ERR_NOTFOUND. */
struct track_experiment track_experiment(struct track *t);
/* … which must not be deleted. */
struct track_experiment track_active_experiment(struct track *t);
/* The experiment of that name; -1: there is none. */
int64_t track_experiment_named(struct db *db, const char *name);
/* A new one as the request says, and the number that is free for it. */
int64_t track_experiment_next(struct db *db);
void track_experiment_insert(struct track *t, int64_t id);
/* Puts the request's `tags`. */
void track_put_experiment_tags(struct track *t, int64_t experiment);

/* Inserts or replaces one tag of a run; also its name or parent if that is what the tag
 * means. */
void track_put_tag(struct track *t,
                   const struct track_run *run,
                   const char *key,
                   const char *value);
/* The request's `tags`. */
void track_put_tags(struct track *t, const struct track_run *run);

/* Adds points to the run's metrics; an exact repeat is stored once. */
void track_log_points(struct track *t,
                      const struct track_run *run,
                      const struct metric_batch *metrics);

/* ---- JSON of MLflow's objects, appended ---- */

void render_experiment(struct db *db, int64_t id, struct strbuf *out);
/* {"info", "data", "inputs"}; with `info_only` just what "info" holds. */
void render_run(struct db *db, uint64_t run, bool info_only, struct strbuf *out);
/* Where a client finds the run's files: mlflow-artifacts:/…, or as its experiment says.
 * Owned. */
char *render_artifact_uri(const char *location, const char *experiment, const char *id);
/* The same for a run; NULL when it is none. */
char *track_run_place(struct track *t, const struct track_run *run);
/* Members `inputs` and `outputs` of a run that has them. */
void render_inputs(struct db *db, uint64_t run, struct strbuf *out);
/* A double as MLflow writes it: NaN as text, infinities as the greatest numbers. */
void render_f64(double value, struct strbuf *out);
/* An item {"key", "value"} of a list. */
void render_pair(struct strbuf *out, const char *key, const char *value);
/* The best trial of a sweep as tags of its run; none before a trial has a value. */
void render_best(struct db *db, uint64_t sweep, struct strbuf *out);
/* Whether a tag is one of these. */
bool render_is_best_tag(const char *name);
/* `"name": "text"`, with a comma before unless it follows a bracket. */
void render_member(struct strbuf *out, const char *name, const char *text);
void render_number(struct strbuf *out, const char *name, int64_t value);

/* `[{key, value}, …]` as `name` of a statement with these two columns; left out when
 * there is none. */
void render_pairs(struct strbuf *out, const char *name, struct stmt *row);
void render_if(struct strbuf *out, const char *name, struct stmt *row, int column);

/* The number of a logged model; its files are listed under it. 0: there is none. */
uint64_t logged_model_find(struct db *db, const char *id);
/* … ERR_NOTFOUND. */
uint64_t logged_model_key(struct db *db, const char *id);

/* Its JSON, appended. */
void logged_model_render(struct track *t, uint64_t key);
/* Its artifacts' place as a text of the caller's; the run that made it, or NULL. */
void logged_model_place(struct track *t,
                        const char *id,
                        char **uri_out,
                        char **source_run_out);
/* Notes in its tags that a registered version was made of it. */
void logged_model_add_version(struct track *t,
                              uint64_t key,
                              const char *name,
                              int64_t version);
void logged_models_search(struct track *t);
/* Keeps those of the request's metrics that have a `model_id`; ERR_NOTFOUND, before
 * anything is written, when one names no model. */
void logged_metrics_put(struct track *t, const struct track_run *run);
/* Keeps the request's `metrics` of a model that another store had: each with its
 * run_id; those of runs that are not here are left out. */
void logged_metrics_import(struct track *t, uint64_t model);
/* Appends the member `metrics` of a model that has some. */
void logged_metrics_render(struct track *t, uint64_t model, const char *model_id);

/* ---- the model registry: registry.c ---- */

/* MLflow's stages, in the order of their numbers. */
enum model_stage {
    STAGE_NONE,
    STAGE_STAGING,
    STAGE_PRODUCTION,
    STAGE_ARCHIVED,
    STAGE_NR
};
const char *stage_name(enum model_stage stage);
/* In any case of letters; ERR_INVALID names the known ones. */
enum model_stage stage_parse(struct track *t, const char *text);

/* A registered model, and a version of it. */
struct registry_model {
    int64_t id;       /* 0: there is none */
    int64_t versions; /* greatest number ever given */
    int64_t version;  /* of the request */
};
struct registry_model registry_find(struct db *db, const char *name);
/* The model that `name` of the request names; ERR_NOTFOUND. */
struct registry_model registry_model(struct track *t);
/* … and its `version`, which must exist. */
struct registry_model registry_version(struct track *t);
/* A new one as the request says. */
struct registry_model registry_insert(struct track *t);
/* Makes the next version of the request's model, as the request says, and notes it;
 * gives its number. */
int64_t registry_add_version(struct track *t);
/* Where the files of the request's version are; owned. */
char *registry_location(struct track *t);
/* The same for any version; NULL and ERR_NOTFOUND: it does not exist. */
char *registry_location_of(struct db *db, const char *name, int64_t version);
/* Sets the model's time of last change. */
void registry_touch(struct track *t, int64_t model);

/* The statement about a model and a version of it; 0: about the whole model. */
struct stmt *
registry_stmt(struct db *db, enum sql_id id, int64_t model, int64_t version);
/* Puts the request's `tags`. */
void registry_put_tags(struct track *t, int64_t model, int64_t version);
/* Puts the tag that the request is, or takes it away. */
void registry_set_tag(struct track *t, int64_t model, int64_t version);
void registry_delete_tag(struct track *t, int64_t model, int64_t version);
/* Removes the tags, aliases, requests and pinned files of a version; 0: of the whole
 * model, with its protections. */
void registry_drop(struct track *t, int64_t model, int64_t version);
/* Notes who changed what of the model that the request names. */
void registry_note(struct track *t, int64_t version);
void registry_note_of(struct track *t, const char *name, int64_t version);
/* Logs something that follows from the request. */
void registry_log(struct track *t,
                  const char *name,
                  int64_t version,
                  const char *action,
                  const json_t *details);

/* What a new version is made of. */
struct version_origin {
    char *location; /* where its files are, owned; NULL: at the source itself */
    char *run_id;   /* that made it, owned; NULL: not known */
    uint64_t model; /* the logged model that `model_id` names; 0: none */
};
void version_origin_fini(struct version_origin *origin);
/* From source, run_id and model_id of the request. ERR_INVALID when the source leads
 * where clients have no business. */
struct version_origin version_origin(struct track *t);
void render_version(struct db *db, int64_t model, int64_t version, struct strbuf *out);
void render_model(struct db *db, int64_t model, struct strbuf *out);

/* ---- the endpoints, by file ---- */

track_fn access_fn(enum endpoint_id id);
track_fn track_experiments_fn(enum endpoint_id id);
track_fn track_runs_fn(enum endpoint_id id);
track_fn track_data_fn(enum endpoint_id id);
track_fn track_history_fn(enum endpoint_id id);
track_fn track_search_fn(enum endpoint_id id);
track_fn track_inputs_fn(enum endpoint_id id);
track_fn track_artifacts_fn(enum endpoint_id id);
track_fn logged_models_fn(enum endpoint_id id);
track_fn registry_models_fn(enum endpoint_id id);
track_fn registry_versions_fn(enum endpoint_id id);
track_fn registry_best_fn(enum endpoint_id id);
track_fn track_run_search_fn(enum endpoint_id id);
track_fn track_import_fn(enum endpoint_id id);
track_fn registry_import_fn(enum endpoint_id id);

#endif
