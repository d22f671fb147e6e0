/* SPDX-License-Identifier: Apache-2.0 */
/* registry.h – MLflow's model registry in the store. */
#ifndef STORE_TRACK_REGISTRY_H
#define STORE_TRACK_REGISTRY_H

#include "base/base.h"
#include "base/json.h"
#include "store/track/track.h"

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
/* Creates and records the next version of the request's model. Returns the version
 * number. */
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

/* The source of a new version. */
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

/* ---- approvals: protected aliases and stages, requests for them, and pinned files.
 *
 * Protections are read in the transaction of the change, so they apply to every
 * transport. A failed request is not rolled back, which is why checks and writes are
 * separate functions. A target is a stage, or "@" and an alias. */

/* ---- registry_protections.c ---- */

/* {target, approvers, required_approvals, allow_unpinned}, owned; NULL: the target is
 * not protected. */
json_t *protection_find(struct db *db, int64_t model, const char *target) MUST_USE;
/* Whether `who` is one of its approvers and may read the model. A trial never is. */
bool protection_names(const struct policy *policy,
                      const json_t *protection,
                      int64_t model,
                      const struct principal *who);
/* ERR_DENIED, naming the approvers, unless the caller is one or an administrator. */
enum err_code protection_check(const struct track *t,
                               const struct policy *policy,
                               const json_t *protection,
                               int64_t model,
                               struct err *err);
/* Fails unless the caller may give, move and remove the target. */
void protection_guard(struct track *t, int64_t model, const char *target);
/* The same for all that a version has; 0: for all protections of the model. */
void protections_guard(struct track *t, int64_t model, int64_t version);
/* The same if the request's `key` or `tags` decide what clients load as a prompt. */
void protections_guard_tags(struct track *t, int64_t model);
/* The renamed or deleted model that last had this unused name; 0: none. */
int64_t protections_predecessor(struct track *t, const char *name);
/* Copies its protections to the model that takes the name, because servers and clients
 * that follow NAME@ALIAS switch to that model. */
void protections_inherit(struct track *t, int64_t model, int64_t predecessor);
/* Appends the member `protections` if the model has any. */
void protections_render(struct db *db, int64_t model, struct strbuf *out);
/* Parses the first column of the current row; owned. */
json_t *approvals_row_json(struct stmt *row) MUST_USE;

/* ---- registry_assign.c ---- */

/* An alias or a stage for a version. */
struct assignment {
    int64_t model, version;
    const char *alias; /* borrowed from the request; NULL: it is `stage` */
    enum model_stage stage;
    char *target;       /* owned */
    json_t *protection; /* owned; NULL: none */
    bool may_leave;     /* an approver of the stage that the version leaves agrees */
};
void assignment_fini(struct assignment *self);
#define AUTO_ASSIGNMENT CLEANUP(assignment_fini)

/* From the request's `name`, `version`, and `alias` or `stage`. */
struct assignment assignment_read(struct track *t) MUST_USE;
/* Whether the version already has the target. */
bool assignment_is_current(struct track *t, const struct assignment *self);
/* The protection of the stage that the version leaves; owned. NULL: none. */
json_t *assignment_leaves(struct track *t, const struct assignment *self) MUST_USE;
/* Fails if the request's `replaces` is outdated, or the files cannot be pinned. */
void assignment_check_version(struct track *t, const struct assignment *self);
/* The same, and also if the caller may not make the assignment. */
void assignment_check(struct track *t, const struct assignment *self);
/* Pins, assigns, logs, and closes the requests that this makes stale. */
void assignment_apply(struct track *t, const struct assignment *self);

/* ---- registry_requests.c ---- */

/* Closes the open requests for a target. `any_spelling`: `target` is a protected name.
 */
void requests_supersede(struct track *t,
                        int64_t model,
                        const char *target,
                        bool any_spelling);

/* Whether the assignment, or the same for a version with these files, was rejected. */
bool request_is_rejected(struct track *t, const struct assignment *wanted);
/* Appends the member `checks` of a version, if it has any. */
void checks_render(struct db *db, int64_t model, int64_t version, struct strbuf *out);

/* ---- registry_pins.c ---- */

/* Fails if the protection (NULL: none) needs pinned files and the version's cannot be
 * pinned, or if they are not those of the request's `files`. */
void pin_check(struct track *t,
               int64_t model,
               int64_t version,
               const json_t *protection);
/* Does nothing if the files are pinned already, or cannot be. */
void pin_write(struct track *t, int64_t model, int64_t version);
/* A file of the pin with that key in `artifacts` has got its final hash. */
void pin_update_digest(struct db *db, uint64_t key);
/* Pins a new version if the home has users, or if it was made of pinned files. */
void pin_inherit(struct track *t, int64_t model, int64_t version);
/* Releases the files of a version; 0: of the whole model. */
void pins_drop(struct track *t, int64_t model, int64_t version);
/* The URI of a version's pinned files, owned; NULL: they are not pinned. */
char *pin_uri(struct db *db, int64_t model, int64_t version) MUST_USE;
/* Appends the member `pinned_digest` if there is one. */
void pin_render(struct db *db, int64_t model, int64_t version, struct strbuf *out);
/* The key in `artifacts` of the pinned files or the logged model with this id. For
 * reading only. ERR_NOTFOUND. */
uint64_t model_files_key(struct db *db, const char *id);

track_fn registry_protections_fn(enum endpoint_id id);
track_fn registry_requests_fn(enum endpoint_id id);

#endif
