/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_runs.c – `winnow runs`: the runs of a home, searched or as a tree.
 * Owns the ordering of the tree. Knows run_id and parent_id. Does not know sweeps. */
#include "cli/io/io.h"

#include "base/json.h"
#include "base/json_reader.h"
#include "base/limits.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/str.h"
#include "cli/io/listing.h"
#include "cli/io/option_readers.h"
#include "cli/io/output.h"
#include "cli/io/pages.h"
#include "cli/io/run_scope.h"
#include "cli/tables/tables.h"
#include "client/connection/results.h"

/* Each level of a tree is an array and an object, and a run has objects of its own. */
#define JSON_LEVELS_MAX ((JSON_DEPTH_MAX - 1) / 2)

/* What csv begins with when there are no runs. */
static const struct output_column run_members[] = {
    { "run_id", "run", OUTPUT_ID },
    { "name", "name", OUTPUT_TEXT },
    { "status", "status", OUTPUT_TEXT },
    { "start_time", "started", OUTPUT_TIME },
};

static const struct table_column run_columns[] = {
    { "run_id", "run", OUTPUT_ID, TABLE_KEY },
    { "name", "name", OUTPUT_TEXT, TABLE_KEY },
    { "status", "status", OUTPUT_TEXT, TABLE_PLAIN },
    { "params.*", "", OUTPUT_TEXT, TABLE_PLAIN },
    { "metrics.*", "", OUTPUT_TEXT, TABLE_PLAIN },
    { "start_time", "started", OUTPUT_TIME, TABLE_PLAIN },
};

/* The tree's lines are indented names, so the name comes first. */
static const struct table_column tree_columns[] = {
    { "name", "name", OUTPUT_TEXT, TABLE_KEY },
    { "run_id", "run", OUTPUT_ID, TABLE_KEY },
    { "children", "children", OUTPUT_TEXT, TABLE_KEY },
    { "best", "best", OUTPUT_TEXT, TABLE_KEY },
    { "best_child.metric", "of", OUTPUT_TEXT, TABLE_KEY },
    { "status", "status", OUTPUT_TEXT, TABLE_PLAIN },
    { "params.*", "", OUTPUT_TEXT, TABLE_RANKED },
    { "metrics.*", "", OUTPUT_TEXT, TABLE_RANKED },
    { "start_time", "started", OUTPUT_TIME, TABLE_RANKED },
};

struct node {
    json_t *run;   /* borrowed from the answer */
    size_t first;  /* first child, 0: none; indexes are 1-based */
    size_t last;   /* newest child */
    size_t next;   /* next sibling */
    size_t parent; /* 0: a root */
};

/* nodes[1..len] in the order of the answer, linked to their parents. nodes[0] holds the
 * roots. */
static struct node *link_nodes(const json_t *runs)
{
    size_t len = json_array_size(runs);
    struct node *nodes = mem_alloc_array(len + 1, sizeof *nodes);
    struct map_str by_id = {};
    for (size_t i = 1; i <= len; i++) {
        nodes[i].run = json_array_get(runs, i - 1);
        const char *id = json_str(nodes[i].run, "run_id");
        map_str_set(&by_id, str_from(id), &nodes[i]);
    }
    for (size_t i = 1; i <= len; i++) {
        const char *id = json_str(nodes[i].run, "parent_id");
        const struct node *parent = map_str_get(&by_id, str_from(id));
        size_t at = parent != NULL ? (size_t)(parent - nodes) : 0;
        nodes[i].parent = at;
        if (nodes[at].last == 0) {
            nodes[at].first = i;
        } else {
            nodes[nodes[at].last].next = i;
        }
        nodes[at].last = i;
    }
    map_str_fini(&by_id);
    return nodes;
}

/* Depth first without recursion: down to the first child, else to the next sibling of
 * the nearest ancestor that has one. 0 at the end. */
static size_t next_node(const struct node *nodes, size_t at, size_t *depth)
{
    if (nodes[at].first != 0) {
        ++*depth;
        return nodes[at].first;
    }
    while (at != 0 && nodes[at].next == 0) {
        at = nodes[at].parent;
        *depth -= *depth > 0 ? 1 : 0;
    }
    return at != 0 ? nodes[at].next : 0;
}

static json_t *tree_rows(const struct node *nodes)
{
    json_t *rows = json_array();
    size_t depth = 0;
    for (size_t at = nodes[0].first; at != 0; at = next_node(nodes, at, &depth)) {
        json_push(rows, run_tree_indented(nodes[at].run, depth));
    }
    return rows;
}

/* Each run gets `children`; gives the roots, or NULL if the tree is too deep. */
static json_t *tree_json(const struct node *nodes)
{
    AUTO_JSON json_t *roots = json_array();
    size_t depth = 0;
    for (size_t at = nodes[0].first; at != 0; at = next_node(nodes, at, &depth)) {
        if (depth >= JSON_LEVELS_MAX) {
            return NULL;
        }
        if (nodes[at].first != 0) {
            json_put(nodes[at].run, "children", json_array());
        }
        const json_t *parent = nodes[nodes[at].parent].run;
        json_push(parent != NULL ? json_object_get(parent, "children") : roots,
                  json_incref(nodes[at].run));
    }
    return json_incref(roots);
}

static enum err_code
read_tree(const struct opts *opts, struct run_tree *tree, struct err *err)
{
    static const enum opt_id others[] = { OPT_PAGE, OPT_EXPERIMENT, OPT_PARENT,
                                          OPT_DESCENDANTS };
    /* Matches may be at any depth, and naming a run opens it. */
    uint32_t depth = opt_given(opts, OPT_FILTER) ? UINT32_MAX
                     : opts->args_len > 0        ? 1
                                                 : 0;
    uint32_t limit = UINT32_MAX;
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        if (opt_given(opts, others[i])) {
            return err_set(err, ERR_USAGE, "--tree cannot be used with %s",
                           opt_name(others[i]));
        }
    }
    struct opt_reader r = { .opts = opts, .err = err };
    opt_u32(&r, OPT_DEPTH, 0, &depth);
    opt_u32(&r, OPT_LIMIT, 1, &limit);
    tree->root = opts->args[0];
    tree->filter = opts->values[OPT_FILTER];
    tree->order = opts->values[OPT_ORDER_BY];
    tree->depth = depth;
    tree->left = limit;
    return r.code;
}

static enum err_code
read_search(const struct opts *opts, struct pages *pages, struct err *err)
{
    if (opt_given(opts, OPT_DEPTH)) {
        return err_set(err, ERR_USAGE, "--depth needs --tree");
    }
    enum err_code code = pages_init(pages, opts, NULL, err);
    if (code == ERR_OK && opts->args_len > 0) {
        json_put_str(pages->args, "below", opts->args[0]);
    }
    return code;
}

static enum err_code
walk_tree(struct run_tree *tree, json_t **runs_out, struct err *err)
{
    enum err_code code = ERR_OK;
    tree->plain = true;
    tree->depth = SIZE_MAX;
    *runs_out = json_array();
    for (bool more = true; more && code == ERR_OK;) {
        AUTO_JSON json_t *rows = NULL;
        code = run_tree_next(tree, &rows, &more, err);
        json_array_extend(*runs_out, rows);
    }
    return code;
}

/* In a table, the mean of folds takes the place of the luckiest one. */
static enum err_code
next_with_means(void *ctx, json_t **rows_out, bool *more_out, struct err *err)
{
    enum err_code code = run_tree_next(ctx, rows_out, more_out, err);
    for (size_t i = 0; i < json_array_size(*rows_out); i++) {
        json_t *run = json_array_get(*rows_out, i);
        if (json_str(run, "mean_of") != NULL) {
            AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
            output_mean(run, &text);
            json_put_str(run, "best", strbuf_cstr(&text));
            json_put(run, "best_child",
                     json_object_with("metric", json_text(run, "mean_of")));
        }
    }
    return code;
}

/* Names the first run of a repeated trial as a tree does. */
static enum err_code
next_named(void *ctx, json_t **rows_out, bool *more_out, struct err *err)
{
    enum err_code code = list_next_page(ctx, rows_out, more_out, err);
    for (size_t i = 0; i < json_array_size(*rows_out); i++) {
        json_array_set_new(*rows_out, i,
                           run_tree_indented(json_array_get(*rows_out, i), 0));
    }
    return code;
}

/* Leaves the members that the `runs` query returns for a whole tree. */
static void remove_summaries(json_t *runs)
{
    static const char *const summary[] = { "children", "best",         "best_child",
                                           "mean",     "spread",       "folds",
                                           "mean_of",  "failed_folds", "repeated" };
    for (size_t i = 0; i < json_array_size(runs); i++) {
        for (size_t k = 0; k < ARRAY_LEN(summary); k++) {
            json_object_del(json_array_get(runs, i), summary[k]);
        }
    }
}

/* For programs a tree is sweeps and runs with all that is below them. */
static enum err_code get_tree(struct run_tree *tree, json_t **runs_out, struct err *err)
{
    if (tree->filter != NULL || tree->order != NULL) {
        enum err_code code = walk_tree(tree, runs_out, err);
        remove_summaries(*runs_out);
        return code;
    }
    AUTO_JSON json_t *args = json_object();
    json_put_optional(args, "sweep", tree->root);
    if (tree->left != UINT32_MAX) {
        json_put_i64(args, "limit", (int64_t)tree->left);
    }
    return look_query(tree->look, "runs", args, runs_out, err);
}

/* A tree is nested in JSON, and has indented names elsewhere. */
static int print_runs(const struct list *list,
                      const struct opts *opts,
                      json_t *runs,
                      enum output_format format)
{
    bool tree = opt_given(opts, OPT_TREE);
    AUTO_FREE struct node *nodes = tree ? link_nodes(runs) : NULL;
    AUTO_JSON json_t *rows = !tree                   ? json_incref(runs)
                             : format == OUTPUT_JSON ? tree_json(nodes)
                                                     : tree_rows(nodes);
    if (rows == NULL) {
        output_say(
            "the runs are nested more than %d levels deep, which is too deep for "
            "--tree -o json; list them without --tree",
            JSON_LEVELS_MAX);
        return err_exit_status(ERR_TOOBIG);
    }
    return list_export(list, opts, rows, format);
}

static int cmd_runs(const struct opts *opts)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *runs = NULL;
    AUTO_PAGES struct pages pages = { .verb = "search", .member = "runs" };
    AUTO_RUN_TREE struct run_tree tree = { .look = NULL };
    enum output_format format = OUTPUT_TABLE;
    bool as_tree = opt_given(opts, OPT_TREE);
    struct err err = {};
    enum err_code code =
        as_tree ? read_tree(opts, &tree, &err) : read_search(opts, &pages, &err);
    if (code != ERR_OK || list_open(opts, &format, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    pages.look = look;
    tree.look = look;
    if (!as_tree && run_scope_apply(&pages, opts, &err) != ERR_OK) {
        return output_fail(&err);
    }
    const struct list list = {
        .next = as_tree ? next_with_means : next_named,
        .ctx = as_tree ? (void *)&tree : (void *)&pages,
        .columns = as_tree ? tree_columns : run_columns,
        .columns_len = as_tree ? ARRAY_LEN(tree_columns) : ARRAY_LEN(run_columns),
        .members = run_members,
        .members_len = ARRAY_LEN(run_members),
        .look = look,
        .of = opts->args[0],
    };
    if (format == OUTPUT_TABLE) {
        pages.hides_internal = opts->args_len == 0 && !opt_given(opts, OPT_PARENT)
                               && !opt_given(opts, OPT_INTERNAL);
        tree.hides_internal = pages.hides_internal;
        int status = list_print(&list, opts);
        internal_rows_hint(pages.hidden + tree.hidden);
        return status;
    }
    if (as_tree && tree.root != NULL && format == OUTPUT_TABLE) {
        objective_say_best_mean(tree.look, tree.root);
    }
    code = !as_tree                       ? pages_all(&pages, &runs, &err)
           : opt_given(opts, OPT_COLUMNS) ? walk_tree(&tree, &runs, &err)
                                          : get_tree(&tree, &runs, &err);
    return code == ERR_OK ? print_runs(&list, opts, runs, format) : output_fail(&err);
}

/* clang-format off */
const struct verb cli_runs = {
    .name = "runs", .fn = cmd_runs, .args = "[REF]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, SEARCH_OPTIONS, OPT_EXPERIMENT, OPT_PARENT, OPT_DESCENDANTS,
                    OPT_TREE, OPT_DEPTH, OPT_INTERNAL, LIST_OPTIONS),
    .says = { { OPT_QUIET, LIST_QUIET },
              { OPT_EXPERIMENT, "only runs of the experiment with this name or id (repeatable)" },
              { OPT_DESCENDANTS, "with --parent: all runs below it, at any depth" } },
    .summary = "List or search all runs, including those of MLflow clients",
    .text = "Lists runs with their params and metrics, newest first. REF limits the list to\n"
            "that sweep or run and its nested runs. --tree shows top-level runs, each with\n"
            "its number of children and their best value, or the mean of folds; name one or\n"
            "use --depth to expand them. With --filter a tree has the matching runs and their\n"
            "ancestors, and --order-by sorts the children of each run.\n\n"
            INTERNAL_TEXT "\n"
            TABLE_TEXT FILTER_TEXT REF_TEXT,
    .example = "  winnow runs --filter \"metrics.acc > 0.9 and tags.team = 'vision'\" -n 20\n"
               "  winnow runs --order-by 'metrics.acc desc'\n"
               "  winnow runs --tree\n"
               "  winnow runs --tree last\n"
               "  winnow runs --tree --filter \"params.depth = '8'\" --order-by metrics.loss\n",
};
/* clang-format on */
