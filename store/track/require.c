/* SPDX-License-Identifier: Apache-2.0 */
/* require.c – maps runs, logged models and files to the experiment or model whose
 * grants apply. Owners and names are read only if the grants alone do not suffice, so
 * an ordinary write costs no further statement. */
#include "store/track/track.h"

#include "core/cause.h"
#include "core/tracking/artifact_path.h"
#include "store/track/registry.h"

/* The string in the statement's only row; owned. NULL if there is none. */
static char *read_text(struct db *db, enum sql_id id, uint64_t key)
{
    struct stmt *row = stmt_of(db, id, key);
    char *text = stmt_next(row) ? mem_strdup(col_text(row, 0)) : NULL;
    stmt_end(row);
    return text;
}

static char *describe(struct db *db, struct policy_target target)
{
    if (target.scope == SCOPE_HOME) {
        return NULL;
    }
    bool is_model = target.scope == SCOPE_MODEL;
    AUTO_FREE char *name =
        read_text(db, is_model ? SQL_REQUIRE_MODEL_NAME : SQL_REQUIRE_EXPERIMENT_NAME,
                  (uint64_t)target.id);
    return mem_printf("%s '%.60s'", is_model ? "model" : "experiment",
                      text_or(name, ""));
}

bool require_target(const struct db_caller *by,
                    enum policy_action action,
                    struct policy_target target)
{
    if (policy_may(by->policy, by->who, action, target)) {
        return true;
    }
    struct err err = {};
    AUTO_FREE char *name = describe(by->db, target);
    enum err_code code = policy_check(by->policy, by->who, action, target, name, &err);
    if (code == ERR_NOTFOUND && target.scope != SCOPE_HOME) {
        return false;
    }
    db_fail(by->db, ERR_DENIED, "%s", err.msg);
    return true;
}

/* Whether the object must be reported as missing. */
static bool is_missing(const struct db_caller *by,
                       bool exists,
                       enum policy_action action,
                       struct policy_target target)
{
    return exists ? !require_target(by, action, target) : !by->allows_absent;
}

void require_experiment(const struct db_caller *by,
                        enum policy_action action,
                        const char *id)
{
    struct policy_target target = { .scope = SCOPE_EXPERIMENT };
    id = text_or(id, "0");
    bool exists =
        num_parse_i64(str_from(id), &target.id) == ERR_OK
        && stmt_i64(stmt_of(by->db, SQL_TRACK_EXPERIMENT, (uint64_t)target.id), -1)
               >= 0;
    if (is_missing(by, exists, action, target)) {
        db_fail(by->db, ERR_NOTFOUND, "No Experiment with id=%.64s exists", id);
    }
}

/* ---- runs ---- */

static bool is_own_run(const struct db_caller *by, uint64_t run)
{
    if (by->who->kind != PRINCIPAL_TRIAL || by->who->run_key == 0 || run == 0) {
        return false;
    }
    struct stmt *row = stmt_of(by->db, SQL_REQUIRE_IS_BELOW, run);
    bind_u64(row, by->who->run_key);
    return stmt_i64(row, 0) != 0;
}

struct track_run
require_run(const struct db_caller *by, enum policy_action action, const char *id)
{
    struct track_run run = track_find_run(by->db, id);
    struct policy_target target = { .scope = SCOPE_EXPERIMENT, .id = run.experiment };
    if (run.run != 0 && policy_may(by->policy, by->who, action, target)) {
        return run;
    }
    AUTO_FREE char *owner = run.kind != RUN_CLIENT
                                ? read_text(by->db, SQL_REQUIRE_SWEEP_OWNER, run.run)
                                : NULL;
    target.owner = owner;
    target.own = is_own_run(by, run.run);
    if (is_missing(by, run.run != 0, action, target)) {
        db_fail(by->db, ERR_NOTFOUND, "Run with id=%.64s not found", id);
    }
    return run;
}

void require_referenced_run(const struct db_caller *by,
                            enum policy_action action,
                            const char *id)
{
    if (id != NULL && run_id_is_valid(id)) {
        require_run(by, action, id);
    }
}

bool caller_controls_run(const struct db_caller *by, const struct track_run *run)
{
    AUTO_FREE char *owner = read_text(by->db,
                                      run->kind == RUN_CLIENT ? SQL_REQUIRE_RUN_OWNER
                                                              : SQL_REQUIRE_SWEEP_OWNER,
                                      run->run);
    const struct policy_target target = { .scope = SCOPE_EXPERIMENT,
                                          .id = run->experiment,
                                          .owner = owner };
    return policy_may(by->policy, by->who, MAY_CONTROL, target)
           || is_own_run(by, run->run);
}

/* ---- logged models and files ---- */

void require_logged_model(const struct db_caller *by,
                          enum policy_action action,
                          const char *id)
{
    struct policy_target target = { .scope = SCOPE_EXPERIMENT };
    struct stmt *row = stmt_use(by->db, SQL_REQUIRE_LOGGED_MODEL);
    bind_text(row, id);
    bool exists = stmt_next(row);
    if (exists) {
        target.id = col_i64(row, 0);
        target.own = by->who->kind == PRINCIPAL_TRIAL && !col_is_null(row, 1)
                     && is_own_run(by, track_find_run(by->db, col_text(row, 1)).run);
        stmt_end(row);
    }
    if (is_missing(by, exists, action, target)) {
        db_fail(by->db, ERR_NOTFOUND, "Logged model with ID '%.80s' not found.", id);
    }
}

static bool may_read_pinned(const struct db_caller *by, const char *holder)
{
    struct stmt *row = stmt_use(by->db, SQL_REQUIRE_PIN);
    bind_text(row, holder);
    const struct policy_target model = { .scope = SCOPE_MODEL, .id = stmt_i64(row, 0) };
    return model.id != 0 && policy_may(by->policy, by->who, MAY_READ, model);
}

void require_files(const struct db_caller *by,
                   enum policy_action action,
                   const char *id)
{
    if (strcmp(id, ARTIFACT_SHARED) == 0) {
        require_experiment(by, action, NULL);
    } else if (strncmp(id, "m-", 2) != 0) {
        require_run(by, action, id);
    } else if (action != MAY_READ || !may_read_pinned(by, id)) {
        require_logged_model(by, action, id);
    }
}

/* ---- registered models ---- */

void require_model(const struct db_caller *by,
                   enum policy_action action,
                   const char *name)
{
    const struct policy_target target = { .scope = SCOPE_MODEL,
                                          .id = registry_find(by->db, name).id };
    if (is_missing(by, target.id != 0, action, target)) {
        db_fail(by->db, ERR_NOTFOUND, "Registered Model with name=%.150s not found",
                name);
    }
}

/* Names are unique, so a hidden model cannot be treated as absent and created. */
void require_model_or_create(const struct db_caller *by,
                             enum policy_action action,
                             const char *name)
{
    const struct policy_target target = { .scope = SCOPE_MODEL,
                                          .id = registry_find(by->db, name).id };
    if (target.id == 0) {
        require_target(by, MAY_CREATE, (struct policy_target){ .scope = SCOPE_HOME });
    } else if (!require_target(by, action, target)) {
        db_fail(by->db, ERR_DENIED,
                "%s: you have no access to model '%.100s'; register under another name",
                cause_text(CAUSE_DENIED), name);
    }
}
