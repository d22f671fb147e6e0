/* SPDX-License-Identifier: Apache-2.0 */
/* visibility.c – a reader's caller, and the SQL functions through which the views of a
 * restricted reader ask the policy. */
#include "store/visibility.h"

#include <sqlite3.h>

#include "base/yaml.h"
#include "store/access/access.h"
#include "store/query/browse/browse.h"
#include "store/query/logged/logged.h"
#include "store/query/query.h"

/* Decisions that are cached for each kind of object, by id modulo this number. */
#define DECISIONS_MAX 4096

enum object_kind {
    OBJECT_EXPERIMENT,
    OBJECT_MODEL,
    OBJECT_RUN,
    OBJECT_SWEEP,
    OBJECT_EDITABLE_RUN,
    OBJECT_KIND_NR
};

struct decision {
    int64_t id;
    uint64_t request; /* for which it was made */
    bool allowed;
};

/* The context of one SQL function. */
struct checker {
    struct store_reader *reader;
    enum object_kind kind;
    struct decision decisions[DECISIONS_MAX];
};

struct reader_caller {
    struct policy *policy; /* NULL: not set yet */
    struct principal who;
    uint64_t request;         /* counts up, which invalidates all decisions */
    struct checker *checkers; /* one for each kind; NULL: not restricted */
};

static bool may_read(struct checker *checker, int64_t id);

/* NOLINTNEXTLINE(misc-no-recursion): one level, from a run to its experiment */
static bool decide(const struct checker *checker, int64_t id)
{
    const struct reader_caller *caller = checker->reader->caller;
    if (checker->kind == OBJECT_EDITABLE_RUN) {
        return reader_may_edit(checker->reader, (uint64_t)id);
    }
    if (checker->kind == OBJECT_RUN || checker->kind == OBJECT_SWEEP) {
        enum sql_id sql = checker->kind == OBJECT_RUN ? SQL_EXPERIMENT_OF_RUN
                                                      : SQL_EXPERIMENT_OF_SWEEP;
        int64_t experiment =
            stmt_i64(stmt_of(&checker->reader->db, sql, (uint64_t)id), INT64_MIN);
        return experiment != INT64_MIN
               && may_read(&caller->checkers[OBJECT_EXPERIMENT], experiment);
    }
    const struct policy_target target = { .scope = checker->kind == OBJECT_MODEL
                                                       ? SCOPE_MODEL
                                                       : SCOPE_EXPERIMENT,
                                          .id = id };
    return policy_may(caller->policy, &caller->who, MAY_READ, target);
}

/* NOLINTNEXTLINE(misc-no-recursion): see decide */
static bool may_read(struct checker *checker, int64_t id)
{
    const struct reader_caller *caller = checker->reader->caller;
    struct decision *cached = &checker->decisions[(uint64_t)id % DECISIONS_MAX];
    if (caller->policy == NULL) {
        return false;
    }
    if (cached->id != id || cached->request != caller->request) {
        bool allowed = decide(checker, id);
        /* A search can interrupt the lookup, and continue with another statement. */
        uint64_t request = db_ok(&checker->reader->db) ? caller->request : 0;
        *cached = (struct decision){ .id = id, .request = request, .allowed = allowed };
    }
    return cached->allowed;
}

static void sql_may_read(sqlite3_context *context, int, sqlite3_value **values)
{
    bool allowed =
        sqlite3_value_type(values[0]) == SQLITE_INTEGER
        && may_read(sqlite3_user_data(context), sqlite3_value_int64(values[0]));
    sqlite3_result_int(context, allowed ? 1 : 0);
}

static void restrict_reader(struct store_reader *reader)
{
    static const char *const functions[OBJECT_KIND_NR] = {
        [OBJECT_EXPERIMENT] = "may_read_experiment",
        [OBJECT_MODEL] = "may_read_model",
        [OBJECT_RUN] = "may_read_run",
        [OBJECT_SWEEP] = "may_read_sweep",
        [OBJECT_EDITABLE_RUN] = "may_edit_run",
    };
    struct db *db = &reader->db;
    reader->caller = mem_alloc(sizeof *reader->caller);
    reader->caller->checkers = mem_alloc_array(OBJECT_KIND_NR, sizeof(struct checker));
    for (size_t i = 0; i < OBJECT_KIND_NR; i++) {
        struct checker *checker = &reader->caller->checkers[i];
        checker->reader = reader;
        checker->kind = (enum object_kind)i;
        /* They are constant during one execution, so SQLite may hoist their calls. */
        int rc = sqlite3_create_function_v2(db->raw, functions[i], 1,
                                            SQLITE_UTF8 | SQLITE_DETERMINISTIC, checker,
                                            sql_may_read, NULL, NULL, NULL);
        if (rc != SQLITE_OK) {
            DB_TRY(db, db_error(db, rc, "open", &db->failure));
        }
    }
    visible_views_create(db);
}

enum err_code store_reader_open_as(const char *home,
                                   bool restricted,
                                   struct store_reader **out,
                                   struct err *err)
{
    struct store_reader *reader = NULL;
    enum err_code code = store_reader_open(home, &reader, err);
    if (code == ERR_OK && restricted) {
        restrict_reader(reader);
        code = db_end(&reader->db, err);
    }
    if (code != ERR_OK) {
        store_reader_close(reader);
        return code;
    }
    *out = reader;
    return ERR_OK;
}

static bool sees_the_same(const struct reader_caller *caller,
                          const struct policy *policy,
                          const struct principal *who)
{
    return caller->policy == policy && caller->who.kind == who->kind
           && caller->who.token == who->token
           && strcmp(caller->who.name, who->name) == 0
           && memcmp(caller->who.groups, who->groups, sizeof who->groups) == 0;
}

void store_reader_set_caller(struct store_reader *reader,
                             struct policy *policy,
                             const struct principal *who)
{
    if (reader->caller == NULL) {
        reader->caller = mem_alloc(sizeof *reader->caller);
    }
    struct reader_caller *caller = reader->caller;
    /* These caches span experiments. The cache of trials belongs to one sweep, which
     * each query must find first. */
    if (caller->checkers != NULL && !sees_the_same(caller, policy, who)) {
        members_destroy(mem_take(&reader->members));
        browse_cache_destroy(mem_take(&reader->browse));
    }
    struct policy *previous = caller->policy;
    caller->policy = policy_ref(policy);
    policy_unref(previous);
    caller->who = *who;
    caller->request++;
    reader->db.user = principal_sweep_owner(&caller->who);
}

bool reader_may_control(struct store_reader *reader, uint64_t run)
{
    const struct reader_caller *caller = reader->caller;
    if (caller == NULL) {
        return true;
    }
    struct stmt *row = stmt_of(&reader->db, SQL_AUDIT_SWEEP_OWNER, run);
    bool allowed = caller->policy != NULL && stmt_next(row)
                   && policy_may(caller->policy, &caller->who, MAY_CONTROL,
                                 (struct policy_target){ .scope = SCOPE_EXPERIMENT,
                                                         .id = col_i64(row, 0),
                                                         .owner = col_text(row, 1) });
    stmt_end(row);
    return allowed;
}

bool reader_may_edit(struct store_reader *reader, uint64_t run)
{
    const struct reader_caller *caller = reader->caller;
    if (caller == nullptr) {
        return true;
    }
    const struct policy_target target = {
        .scope = SCOPE_EXPERIMENT,
        .id = stmt_i64(stmt_of(&reader->db, SQL_EXPERIMENT_OF_RUN, run), INT64_MIN)
    };
    return caller->policy != nullptr && target.id != INT64_MIN
           && policy_may(caller->policy, &caller->who, MAY_EDIT, target);
}

static bool has_config(const char *text)
{
    AUTO_YAML struct yaml_node *root = nullptr;
    return yaml_parse(text, strlen(text), "", &root, nullptr) != ERR_OK
           || yaml_get(root, "config") != nullptr;
}

/* Hidden sweeps count too, because a reproduction shares a package but not its tag. */
enum err_code store_package_is_withheld(struct store_reader *reader,
                                        const char *name,
                                        bool *withheld_out,
                                        struct err *err)
{
    bool is_private = false;
    bool holds_config = false;
    bool controls = false;
    bool edits = false;
    struct stmt *row = stmt_use(&reader->db, SQL_PACKAGE_SWEEPS);
    bind_text(row, name);
    while (!controls && stmt_next(row)) {
        controls = reader_may_control(reader, col_u64(row, 0));
        edits = edits || reader_may_edit(reader, col_u64(row, 0));
        holds_config = holds_config || has_config(col_text(row, 1));
        is_private = is_private || col_i64(row, 2) != 0;
    }
    stmt_end(row);
    *withheld_out = !controls && (is_private || (holds_config && !edits));
    return db_end(&reader->db, err);
}

void reader_caller_destroy(struct reader_caller *caller)
{
    if (caller != NULL) {
        policy_unref(caller->policy);
        mem_free(caller->checkers);
        mem_free(caller);
    }
}

struct hash_search {
    const char *hash;
    bool found;
};

static void compare_hash(void *ctx, const char *hash)
{
    struct hash_search *search = ctx;
    search->found = search->found || strcmp(hash, search->hash) == 0;
}

enum err_code store_hash_is_visible(struct store_reader *reader,
                                    const char *hash,
                                    bool *visible_out,
                                    struct err *err)
{
    struct hash_search search = { .hash = hash };
    enum err_code code = store_artifact_wanted(reader, hash, &search.found, err);
    if (code == ERR_OK && !search.found) {
        code = store_named_blobs(reader, compare_hash, &search, err);
    }
    *visible_out = code == ERR_OK && search.found;
    return code;
}

enum err_code
store_reader_policy(struct store_reader *reader, struct policy **out, struct err *err)
{
    enum err_code code = reader_begin(reader, err);
    if (code != ERR_OK) {
        return code;
    }
    struct policy *policy = policy_load(&reader->db);
    code = reader_end(reader, err);
    if (code != ERR_OK) {
        policy_unref(policy);
        return code;
    }
    *out = policy;
    return ERR_OK;
}

enum err_code
store_newest_event(struct store_reader *reader, int64_t *id_out, struct err *err)
{
    *id_out = stmt_i64(stmt_use(&reader->db, SQL_EVENT_LAST), 0);
    return db_end(&reader->db, err);
}
