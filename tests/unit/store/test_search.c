/* SPDX-License-Identifier: Apache-2.0 */
/* test_search.c – random runs and random searches, answered by the store and by a slow
 * look at every run; all ways to the runs, page by page, must agree. */
#include "tests/unit/store/records.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/rng.h"
#include "store/query/query.h"
#include "store/store_internal.h"
#include "store/track/run_set.h"

#define RUNS    240
#define SWEEPS  6
#define NAMES   3
#define ROUNDS  400
#define MISSING (-1)

static const char *const metric_names[NAMES] = { "loss", "val.acc", "rare" };
static const char *const param_names[NAMES] = { "lr", "kernel", "my key" };
static const char *const tag_names[NAMES] = { "team", "mlflow.note.content", "t" };
static const char *const user_names[] = { "ann", "Bob" };
static const char *const texts[] = { "a",
                                     "b",
                                     "A",
                                     "10",
                                     "2.5",
                                     "ab*c[d]?",
                                     "abc",
                                     "9",
                                     "2.50",
                                     "nan",
                                     "a'b",
                                     "sweep2",
                                     "a%",
                                     "x_y",
                                     "",
                                     "\xc3\xa4",
                                     "a text of more than 16 characters" };
static const double numbers[] = { 0, 0.5, 1, -1, 2, 3, INFINITY, 1e-3, 10, 2.5 };

/* One run as the test knows it. Texts are indexes, MISSING when it has none. */
struct model {
    uint64_t key;
    struct run_id id;
    int experiment, kind, status, lifecycle, name, user;
    int parent; /* index */
    int number;
    int64_t start; /* 0: none */
    bool has_metric[NAMES];
    double metrics[NAMES]; /* may be NaN */
    int params[NAMES], tags[NAMES];
    int dataset; /* its name */
};

struct home {
    struct tmpdir dir;
    struct store *store;
    struct store_reader *reader;
    struct model runs[RUNS];
    struct rng rng;
};

static int below(struct home *home, int n)
{
    return (int)rng_below(&home->rng, (uint64_t)n);
}

static int maybe_text(struct home *home)
{
    return below(home, 3) == 0 ? MISSING : below(home, (int)ARRAY_LEN(texts));
}

/* ---- making runs ---- */

static void exec(struct home *home, const char *sql)
{
    struct err err = {};
    assert_ok(db_exec(&home->store->db, sql, &err), &err);
}

static void draw_run(struct home *home, int at)
{
    struct model *run = &home->runs[at];
    bool sweep = at < SWEEPS;
    run->key = (uint64_t)at + 1;
    run->kind = sweep ? RUN_SWEEP : below(home, 3) == 0 ? RUN_CLIENT : RUN_TRIAL;
    run->parent = sweep || (run->kind == RUN_CLIENT && below(home, 2) == 0)
                      ? MISSING
                      : below(home, run->kind == RUN_TRIAL ? SWEEPS : at);
    run->number = run->kind == RUN_TRIAL ? at : MISSING;
    run->experiment = run->kind == RUN_CLIENT ? below(home, 3) : 0;
    run->status = 1 + below(home, 5);
    run->lifecycle = below(home, 6) == 0;
    run->start = below(home, 8) == 0 ? 0 : 1000 + below(home, 20);
    run->dataset = maybe_text(home);
    run->user = run->kind == RUN_TRIAL ? MISSING : below(home, 2);
    run->name = run->kind == RUN_TRIAL ? MISSING : maybe_text(home);
    for (int i = 0; i < NAMES; i++) {
        run->has_metric[i] = below(home, i == 2 ? 20 : 4) != 0 ? i != 2 : i == 2;
        run->metrics[i] = below(home, 9) == 0
                              ? (double)NAN
                              : numbers[below(home, (int)ARRAY_LEN(numbers))];
        /* The second has no numbers, so its index is in MLflow's order too. */
        run->params[i] = i == 1 ? below(home, 4) - 1 : maybe_text(home);
        run->tags[i] = maybe_text(home);
    }
    if (run->kind == RUN_TRIAL) {
        run->id = run_id_of_trial(&home->runs[run->parent].id, (uint32_t)run->number);
        return;
    }
    uint8_t bytes[16];
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)below(home, 256);
    }
    run->id = run_id_from_bytes(bytes);
}

static void bind_text_or_null(struct stmt *stmt, int text)
{
    bind_text(stmt, text == MISSING ? NULL : texts[text]);
}

static void insert_run(struct home *home, const struct model *run)
{
    struct err err = {};
    struct stmt stmt;
    uint8_t uuid[16];
    uuid_from_hex(run->id.hex, uuid);
    assert_ok(
        stmt_open(&stmt, &home->store->db,
                  "INSERT INTO runs (id, uuid, experiment, parent, kind, number,"
                  " name, status, lifecycle, state, phase, attempts, has_value,"
                  " created_ms, start_ms, user) VALUES"
                  " (?,?,?,nullif(?,0),?,nullif(?,-1),?,?,?,0,0,0,0,1,nullif(?,0),"
                  "?)",
                  &err),
        &err);
    bind_u64(&stmt, run->key);
    bind_blob(&stmt, uuid, sizeof uuid);
    bind_i64(&stmt, run->experiment);
    bind_i64(&stmt, run->parent + 1);
    bind_i64(&stmt, run->kind);
    bind_i64(&stmt, run->number);
    bind_text_or_null(&stmt, run->name);
    bind_i64(&stmt, run->status);
    bind_i64(&stmt, run->lifecycle);
    bind_i64(&stmt, run->start);
    bind_text(&stmt, run->user == MISSING ? NULL : user_names[run->user]);
    assert_ok(stmt_run(&stmt, &err), &err);
    stmt_close(&stmt);
}

static int64_t name_key(struct home *home, const char *name)
{
    struct err err = {};
    int64_t key = names_key(home->store, name);
    assert_ok(db_end(&home->store->db, &err), &err);
    return key;
}

static void
put_tag(struct home *home, uint64_t run, const char *name, const char *value)
{
    struct err err = {};
    int64_t key = name_key(home, name);
    struct stmt *stmt = stmt_use(&home->store->db, SQL_TAG_PUT);
    bind_u64(stmt, run);
    bind_i64(stmt, key);
    bind_text(stmt, value);
    assert_ok(stmt_run(stmt, &err), &err);
}

static void insert_data(struct home *home, const struct model *run)
{
    if (run->kind == RUN_CLIENT && run->parent != MISSING) { /* as clients say it */
        put_tag(home, run->key, "mlflow.parentRunId", home->runs[run->parent].id.hex);
    }
    for (int i = 0; i < NAMES; i++) {
        struct stmt stmt;
        struct err err = {};
        if (run->params[i] != MISSING) {
            int64_t key = name_key(home, param_names[i]);
            struct stmt *put = stmt_use(&home->store->db, SQL_PARAM_INSERT);
            bind_u64(put, run->key);
            bind_i64(put, key);
            bind_i64(put, VALUE_STR);
            bind_text(put, texts[run->params[i]]);
            assert_ok(stmt_run(put, &err), &err);
        }
        if (run->tags[i] != MISSING) {
            put_tag(home, run->key, tag_names[i], texts[run->tags[i]]);
        }
        if (!run->has_metric[i]) {
            continue;
        }
        AUTO_SQL struct sql sql;
        sql_init(&sql);
        sql_add(&sql, "INSERT INTO latest VALUES (");
        sql_add_i64(&sql, (int64_t)run->key);
        sql_add(&sql, ",");
        sql_add_i64(&sql, name_key(home, metric_names[i]));
        sql_add(&sql, ",");
        sql_add_i64(&sql, run->experiment);
        sql_add(&sql, ",1,1,1,1,");
        sql_add_f64(&sql, run->metrics[i]);
        sql_add(&sql, ",");
        sql_add_i64(&sql, isnan(run->metrics[i]) ? 1 : 0);
        sql_add(&sql, ",0,0,1)");
        assert_ok(stmt_open(&stmt, &home->store->db, strbuf_cstr(&sql.text), &err),
                  &err);
        sql_bind(&sql, &stmt);
        assert_ok(stmt_run(&stmt, &err), &err);
        stmt_close(&stmt);
    }
}

static int setup(void **state)
{
    struct home *home = mem_alloc(sizeof *home);
    struct err err = {};
    tmpdir_init(&home->dir);
    home->rng = rng_stream(11, 0, STR_LIT("search"), RNG_TEST);
    assert_ok(store_open(tmpdir_path(&home->dir, "home"), &home->store, &err), &err);
    exec(home, "BEGIN");
    exec(home, "INSERT INTO experiments VALUES (1, 'one', 's3://b/1', 0, 0, 0),"
               " (2, 'two', NULL, 0, 0, 0)");
    for (int i = 0; i < RUNS; i++) {
        draw_run(home, i);
        insert_run(home, &home->runs[i]);
        insert_data(home, &home->runs[i]);
    }
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        AUTO_FREE char *sql =
            mem_printf("INSERT INTO datasets VALUES (%zu, 0, \"%s\", '1', '', '', NULL,"
                       " NULL)",
                       i + 1, texts[i]);
        exec(home, sql);
    }
    for (int i = 0; i < RUNS; i++) {
        AUTO_FREE char *sql = mem_printf("INSERT INTO inputs VALUES (%d, %d, '', NULL)",
                                         i + 1, home->runs[i].dataset + 1);
        exec(home, home->runs[i].dataset == MISSING ? "SELECT 1" : sql);
    }
    exec(home, "INSERT INTO sweeps SELECT id, id, 's', 'loss', 0, 0, 0, NULL, '', NULL,"
               " '', 0, 0, NULL FROM runs WHERE kind = 1");
    exec(home, "COMMIT");
    assert_ok(store_reader_open(tmpdir_path(&home->dir, "home"), &home->reader, &err),
              &err);
    *state = home;
    return 0;
}

static int teardown(void **state)
{
    struct home *home = *state;
    store_reader_close(home->reader);
    store_close(home->store);
    tmpdir_fini(&home->dir);
    mem_free(home);
    return 0;
}

/* ---- the slow answer ---- */

/* A value of a run: a text, a number (maybe NaN), or none. */
struct seen {
    bool none;
    bool is_number;
    double number;
    char text[64];
};

static struct seen seen_text(const char *text)
{
    struct seen seen = { .none = text == NULL };
    int len = snprintf(seen.text, sizeof seen.text, "%s", text != NULL ? text : "");
    assert_true(len >= 0 && (size_t)len < sizeof seen.text);
    return seen;
}

static struct seen seen_index(int text)
{
    return seen_text(text == MISSING ? NULL : texts[text]);
}

static struct seen seen_number(bool has, double number)
{
    return (struct seen){ .none = !has, .is_number = true, .number = number };
}

static struct seen name_of(const struct home *home, const struct model *run)
{
    if (run->kind != RUN_TRIAL) {
        return seen_index(run->name);
    }
    struct seen sweep = name_of(home, &home->runs[run->parent]);
    char text[64];
    int len = snprintf(text, sizeof text, "%s/%d", sweep.text, run->number);
    assert_true(len > 0 && (size_t)len < sizeof text);
    return seen_text(sweep.none ? NULL : text);
}

static struct seen tag_of(const struct home *home, const struct model *run, int tag)
{
    bool inherits = run->kind == RUN_TRIAL && tag != 1;
    int text = run->tags[tag];
    return seen_index(text == MISSING && inherits ? home->runs[run->parent].tags[tag]
                                                  : text);
}

/* What can be asked for, as words of a filter. */
static const char *const keys[] = {
    "metrics.loss",
    "metric.`val.acc`",
    "metrics.rare",
    "params.lr",
    "param.kernel",
    "params.\"my key\"",
    "tags.team",
    "tag.mlflow.note.content",
    "tags.t",
    "start_time",
    "status",
    "attributes.run_name",
    "tags.mlflow.parentRunId",
    "user_id",
    "run_id",
    "kind",
    "number",
    "datasets.name",
};
#define ORDER_KEYS      (ARRAY_LEN(keys) - 1)
#define NUMBER_KEY(key) ((key) < 3 || (key) == 9 || (key) == 16)

static struct seen value_of(const struct home *home, const struct model *run, int key)
{
    static const char *const statuses[] = { "RUNNING", "SCHEDULED", "FINISHED",
                                            "FAILED", "KILLED" };
    static const char *const kinds[] = { "run", "sweep", "trial" };
    if (key < 3) {
        return seen_number(run->has_metric[key], run->metrics[key]);
    }
    if (key < 6) {
        return seen_index(run->params[key - 3]);
    }
    if (key < 9) {
        return tag_of(home, run, key - 6);
    }
    const struct model *parent =
        run->parent == MISSING ? NULL : &home->runs[run->parent];
    switch (key) {
    case 9:
        return seen_number(run->start != 0, (double)run->start);
    case 10:
        return seen_text(statuses[run->status - 1]);
    case 11:
        return name_of(home, run);
    case 12:
        return seen_text(parent != NULL ? parent->id.hex : NULL);
    case 13:
        return seen_text(user_names[run->kind == RUN_TRIAL ? parent->user : run->user]);
    case 14:
        return seen_text(run->id.hex);
    case 15:
        return seen_text(kinds[run->kind]);
    case 17:
        return seen_index(run->dataset);
    default:
        return seen_number(run->number != MISSING, run->number);
    }
}

static bool like(const char *text, const char *pattern, bool fold)
{
    if (*pattern == '\0') {
        return *text == '\0';
    }
    if (*pattern == '%') {
        return like(text, pattern + 1, fold)
               || (*text != '\0' && like(text + 1, pattern, fold));
    }
    char a = *text;
    char b = *pattern;
    a = (char)(fold && a >= 'A' && a <= 'Z' ? a + 32 : a);
    b = (char)(fold && b >= 'A' && b <= 'Z' ? b + 32 : b);
    size_t len = b == '_' && (unsigned char)a >= 0xC0 ? 2 : 1; /* of the texts here */
    bool same = *text != '\0' && (b == '_' || a == b);
    return same && like(text + len, pattern + 1, fold);
}

struct ask {
    int key, op; /* op: index of ops */
    double number;
    char text[64];
};

static const char *const ops[] = { "=",       "!=",          ">",    ">=",
                                   "<",       "<=",          "LIKE", "ILIKE",
                                   "IS NULL", "IS NOT NULL", "IN",   "NOT IN" };

static bool compare(double a, double b, int op)
{
    switch (op) {
    case 0:
        return a == b;
    case 1:
        return a != b;
    case 2:
        return a > b;
    case 3:
        return a >= b;
    case 4:
        return a < b;
    default:
        return a <= b;
    }
}

static bool
holds(const struct home *home, const struct model *run, const struct ask *ask)
{
    struct seen value = value_of(home, run, ask->key);
    if (ask->op == 8 || ask->op == 9) {
        return value.none == (ask->op == 8);
    }
    if (value.none) {
        return false;
    }
    if (value.is_number) {
        return compare(value.number, ask->number, ask->op);
    }
    if (ask->text[0] == '\1') { /* a text compared as a number */
        double number = 0;
        return num_parse_f64_ext(str_from(value.text), &number) == ERR_OK
               && !isnan(number) && compare(number, ask->number, ask->op);
    }
    bool equal = strcmp(value.text, ask->text) == 0;
    switch (ask->op) {
    case 0:
    case 10:
        return equal;
    case 1:
    case 11:
        return !equal;
    default:
        return like(value.text, ask->text, ask->op == 7);
    }
}

/* ---- random searches ---- */

static void print_number(double number, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    num_format_f64(number, text);
    strbuf_adds(out, isinf(number) ? "1e999" : text);
}

static void draw_text(struct home *home, struct ask *ask)
{
    const struct model *run = &home->runs[below(home, RUNS)];
    struct seen some = value_of(home, run, ask->key); /* mostly one that exists */
    const char *text = some.none || below(home, 4) == 0
                           ? texts[below(home, (int)ARRAY_LEN(texts))]
                           : some.text;
    memcpy(ask->text, text, strlen(text) + 1);
    size_t len = strlen(text);
    if ((ask->op == 6 || ask->op == 7) && len > 0 && (text[0] & 0x80) == 0) {
        ask->text[below(home, (int)len)] = below(home, 2) == 0 ? '%' : '_';
    }
}

static void draw_ask(struct home *home, struct ask *ask, struct strbuf *out)
{
    *ask = (struct ask){ .key = below(home, (int)ARRAY_LEN(keys)) };
    bool number = NUMBER_KEY(ask->key);
    bool as_number = ask->key >= 3 && ask->key < 9 && below(home, 3) == 0;
    ask->op = number || as_number ? below(home, 6) : below(home, 8);
    ask->op = !number && !as_number && ask->op > 1 && ask->op < 6 ? 10 + ask->op % 2
                                                                  : ask->op;
    ask->op = ask->key != 17 && below(home, 12) == 0 ? 8 + below(home, 2) : ask->op;
    strbuf_addf(out, "%s %s ", keys[ask->key], ops[ask->op]);
    if (ask->op == 8 || ask->op == 9) {
        return;
    }
    if (number || as_number) {
        ask->number = ask->key == 9 ? 1000 + below(home, 20)
                                    : numbers[below(home, (int)ARRAY_LEN(numbers))];
        ask->text[0] = as_number ? '\1' : '\0';
        print_number(ask->number, out);
        return;
    }
    draw_text(home, ask);
    strbuf_adds(out, ask->op >= 10 ? "('?', '" : "'");
    for (const char *at = ask->text; *at != '\0'; at++) {
        strbuf_addf(out, "%s%c", *at == '\'' ? "'" : "", *at);
    }
    strbuf_adds(out, ask->op >= 10 ? "')" : "'");
}

struct order_by {
    int keys[3];
    bool descending[3];
    int len;
    bool numeric_params;
};

static struct order_by draw_order(struct home *home, struct strbuf *out)
{
    struct order_by order = { .len = 0 };
    int len = below(home, 3);
    for (int i = 0; i < len; i++) {
        int key = below(home, 2) == 0   ? below(home, 5)
                  : below(home, 4) == 0 ? 16
                                        : below(home, (int)ORDER_KEYS);
        if (i > 0 && key == order.keys[0]) {
            continue;
        }
        strbuf_addf(out, "%s%s", order.len > 0 ? ", " : "", keys[key]);
        order.descending[order.len] = below(home, 2) == 0;
        strbuf_adds(out, order.descending[order.len] ? " DESC" : "");
        order.keys[order.len++] = key;
    }
    return order;
}

static int rank(const struct seen *value)
{
    return value->none ? 2 : value->is_number && isnan(value->number) ? 1 : 0;
}

/* A parameter that is no number has the rank of NaN. */
static struct seen sort_value(const struct home *home,
                              const struct order_by *order,
                              const struct model *run,
                              int key)
{
    struct seen value = value_of(home, run, key);
    if (order->numeric_params && key >= 3 && key < 6) {
        value.is_number = true;
        value.number = (double)NAN;
        IGNORE_ERR(num_parse_f64_ext(str_from(value.text), &value.number), "stays NaN");
    }
    return value;
}

static int compare_values(struct seen x, struct seen y, bool descending)
{
    if (rank(&x) != rank(&y) || x.none) {
        return rank(&x) - rank(&y);
    }
    int cmp = (x.number > y.number) - (x.number < y.number);
    cmp = cmp != 0 ? cmp : strcmp(x.text, y.text);
    return descending ? -cmp : cmp;
}

static int compare_runs(const struct home *home,
                        const struct order_by *order,
                        const struct model *a,
                        const struct model *b)
{
    int cmp = 0;
    for (int i = 0; i < order->len && cmp == 0; i++) {
        cmp = compare_values(sort_value(home, order, a, order->keys[i]),
                             sort_value(home, order, b, order->keys[i]),
                             order->descending[i]);
    }
    cmp = cmp != 0 ? cmp
                   : compare_values(value_of(home, a, 9), value_of(home, b, 9), true);
    return cmp != 0 ? cmp : strcmp(a->id.hex, b->id.hex);
}

static bool
is_below(const struct home *home, const struct model *run, const struct search *search)
{
    while (run->key != search->below && run->parent != MISSING) {
        run = &home->runs[run->parent];
    }
    return search->below == 0 || run->key == search->below;
}

/* Keys of the runs that match, by insertion. */
static size_t slow(const struct home *home,
                   const struct ask *asks,
                   int asks_len,
                   const struct search *search,
                   const struct order_by *order,
                   const struct model **out)
{
    size_t len = 0;
    for (int i = 0; i < RUNS; i++) {
        const struct model *run = &home->runs[i];
        bool in = search->view == SEARCH_ALL
                  || (search->view == SEARCH_DELETED) == (run->lifecycle == 1);
        in = in && is_below(home, run, search)
             && (search->parent == 0 || (uint64_t)(run->parent + 1) == search->parent);
        bool known = search->every_experiment;
        for (size_t k = 0; k < search->experiments.len; k++) {
            known = known || search->experiments.ptr[k] == run->experiment;
        }
        for (int k = 0; k < asks_len; k++) {
            in = in && holds(home, run, &asks[k]);
        }
        if (!in || !known) {
            continue;
        }
        size_t at = len++;
        for (; at > 0 && compare_runs(home, order, run, out[at - 1]) < 0; at--) {
            out[at] = out[at - 1];
        }
        out[at] = run;
    }
    return len;
}

/* ---- comparison ---- */

/* All pages of one way; false when there is no such way. */
static bool check_way(struct home *home,
                      struct search *search,
                      const struct model **expected,
                      size_t len,
                      const char *what)
{
    size_t at = 0;
    AUTO_FREE char *token = NULL;
    do {
        AUTO_SEARCH_PAGE struct search_page page = { .token = NULL };
        struct err err = {};
        search->token = token;
        search_run(&home->reader->db, search, &page);
        enum err_code code = db_end(&home->reader->db, &err);
        if (code == ERR_NOTFOUND && search->only > 0) {
            return false;
        }
        assert_ok(code, &err);
        for (size_t i = 0; i < page.runs.len; i++, at++) {
            if (at >= len || page.runs.ptr[i] != expected[at]->key) {
                fail_msg("%s: way %d, place %zu: got run %llu, expected %llu", what,
                         search->only, at, (unsigned long long)page.runs.ptr[i],
                         at < len ? (unsigned long long)expected[at]->key : 0);
            }
        }
        assert_true(page.token == NULL || page.runs.len == search->max);
        mem_free(token);
        token = mem_take(&page.token);
    } while (token != NULL);
    if (at != len) {
        fail_msg("%s: way %d gave %zu of %zu runs", what, search->only, at, len);
    }
    search->token = NULL;
    return true;
}

/* The same search on the set of all runs in its frame, for a page at some offset. */
static void check_set(struct home *home,
                      struct search *search,
                      const struct order_by *order,
                      const struct model **expected,
                      size_t len)
{
    struct err err = {};
    const struct model *frame[RUNS];
    AUTO_RUN_SET struct run_set set = { .span = 0 };
    AUTO_SEARCH_PAGE struct search_page page = { .token = NULL };
    for (size_t i = slow(home, NULL, 0, search, order, frame); i-- > 0;) {
        vec_push(&set.runs, frame[i]->key);
    }
    run_set_seal(&set);
    search_set_filter(&home->reader->db, search, &set);
    assert_int_equal(set.runs.len, len);
    size_t offset = (size_t)below(home, (int)len + 1);
    search_set_page(&home->reader->db, search, &set, offset, NULL, &page);
    assert_ok(db_end(&home->reader->db, &err), &err);
    assert_int_equal(page.runs.len, MIN_OF(len - offset, search->max));
    for (size_t i = 0; i < page.runs.len; i++) {
        assert_int_equal(page.runs.ptr[i], expected[offset + i]->key);
    }
}

static void draw_frame(struct home *home, struct search *search)
{
    search->view = (enum search_view)below(home, 3);
    search->every_experiment = below(home, 2) == 0;
    for (int i = 0; i < 3; i++) {
        if (search->every_experiment || below(home, 2) == 0) {
            vec_push(&search->experiments, i);
        }
    }
    search->below = below(home, 6) == 0 ? 1 + (uint64_t)below(home, RUNS) : 0;
    search->parent = below(home, 6) == 0 ? 1 + (uint64_t)below(home, SWEEPS) : 0;
    search->max = 1 + (size_t)below(home, below(home, 2) == 0 ? 5 : RUNS);
}

static void all_ways_agree_with_a_slow_look(void **state)
{
    struct home *home = *state;
    size_t found = 0;
    for (int round = 0; round < ROUNDS; round++) {
        AUTO_SEARCH struct search search = { .of = FILTER_WINNOW };
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(10000);
        AUTO_STRBUF struct strbuf order_text = STRBUF_INIT(10000);
        struct ask asks[3];
        int asks_len = below(home, 4);
        struct err err = {};
        for (int i = 0; i < asks_len; i++) {
            strbuf_adds(&text, i > 0 ? " AND " : "");
            draw_ask(home, &asks[i], &text);
        }
        struct order_by order = draw_order(home, &order_text);
        draw_frame(home, &search);
        assert_ok(filter_parse(search.of, strbuf_str(&text), &search.filter, &err),
                  &err);
        bool by_start = false;
        for (int i = 0; i < order.len; i++) {
            by_start = by_start || order.keys[i] == 9;
        }
        strbuf_adds(&order_text, by_start        ? ""
                                 : order.len > 0 ? ", start_time DESC"
                                                 : "start_time DESC");
        assert_ok(
            filter_order_parse(search.of, strbuf_str(&order_text), &search.order, &err),
            &err);
        AUTO_FREE char *what = mem_printf("round %d: %s ORDER BY %s", round,
                                          strbuf_cstr(&text), strbuf_cstr(&order_text));
        bool mlflow = strstr(what, "kind") == NULL && strstr(what, "number") == NULL;
        search.of = mlflow && below(home, 3) == 0 ? FILTER_RUNS : FILTER_WINNOW;
        order.numeric_params = search.of == FILTER_WINNOW;
        const struct model *expected[RUNS];
        size_t len = slow(home, asks, asks_len, &search, &order, expected);
        found += len;
        for (search.only = 0; check_way(home, &search, expected, len, what);) {
            search.only++;
        }
        check_set(home, &search, &order, expected, len);
    }
    assert_true(found > ROUNDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(all_ways_agree_with_a_slow_look),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
