/* SPDX-License-Identifier: Apache-2.0 */
/* run_tree.c – walks the tree of runs depth first, with the `runs` query. */
#include "client/connection/results.h"

#include "base/json_reader.h"
#include "base/minmax.h"

/* Page size, both for queries and for the rows returned. */
#define PAGE_ROWS 200
/* Deeper nesting is shown at this indentation. */
#define INDENT_MAX 20

struct run_tree_level {
    char *parent;       /* owned; NULL: the first level */
    json_t *runs;       /* owned; the present page */
    size_t at;          /* the next of them */
    size_t before;      /* runs of earlier pages */
    bool has_first_run; /* of the parent, a repeated trial */
    bool last;          /* there are no further pages */
};

static void open_level(struct run_tree *tree, const char *parent)
{
    struct run_tree_level *level = mem_alloc(sizeof *level);
    *level = (struct run_tree_level){ .parent = mem_strdup(parent) };
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): pointers are meant */
    vec_push(&tree->open, level);
}

static void close_level(struct run_tree *tree)
{
    struct run_tree_level *level = vec_pop(&tree->open);
    mem_free(level->parent);
    json_decref(level->runs);
    mem_free(level);
}

void run_tree_fini(struct run_tree *tree)
{
    while (tree->open.len > 0) {
        close_level(tree);
    }
    vec_fini(&tree->open);
}

static enum err_code
read_page(const struct run_tree *tree, struct run_tree_level *level, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    json_put_bool(args, "folded", true);
    if (level->parent != NULL) {
        json_put_str(args, "parent", level->parent);
        if (level->has_first_run) {
            json_put_bool(args, "first_run", true);
        }
    } else if (tree->root != NULL) {
        json_put_str(args, "sweep", tree->root);
    }
    if (json_object_get(args, "sweep") == NULL
        && (tree->filter != NULL || tree->order != NULL)) {
        json_put_optional(args, "filter", tree->filter);
        json_put_optional(args, "order_by", tree->order);
        json_put_bool(args, "internal", true);
    }
    level->before += json_array_size(level->runs);
    json_put_i64(args, "offset", (int64_t)level->before);
    json_put_i64(args, "limit", PAGE_ROWS);
    json_decref(level->runs);
    level->runs = NULL;
    level->at = 0;
    enum err_code code = look_query(tree->look, "runs", args, &level->runs, err);
    level->last = json_array_size(level->runs) < PAGE_ROWS;
    return code;
}

json_t *run_tree_indented(json_t *run, size_t depth)
{
    const char *plain = json_text(run, "name");
    bool needs_suffix =
        json_int(run, "repeat") == 1 && !str_ends(str_from(plain), STR_LIT(".1"));
    AUTO_FREE char *name = mem_printf("%*s%s%s", (int)(2 * (MIN_OF(INDENT_MAX, depth))),
                                      "", plain, needs_suffix ? ".1" : "");
    json_t *copy = json_copy(run);
    json_put_str(copy, "name", name);
    return copy;
}

/* Appends the next run of the innermost level, or closes that level at its end. */
static enum err_code step(struct run_tree *tree, json_t *rows, struct err *err)
{
    struct run_tree_level *level = tree->open.ptr[tree->open.len - 1];
    if (level->at == json_array_size(level->runs)) {
        if (level->last) {
            close_level(tree);
            return ERR_OK;
        }
        return read_page(tree, level, err);
    }
    json_t *run = json_array_get(level->runs, level->at++);
    if (tree->hides_internal && json_flag(run, "internal")) {
        tree->hidden++;
        return ERR_OK;
    }
    json_push(rows, run_tree_indented(run, tree->plain ? 0 : tree->open.len - 1));
    tree->left--;
    if (tree->open.len <= tree->depth && json_object_get(run, "children") != NULL) {
        open_level(tree, json_text(run, "run_id"));
        tree->open.ptr[tree->open.len - 1]->has_first_run =
            json_flag(run, "repeated") && !tree->plain;
    }
    return ERR_OK;
}

enum err_code
run_tree_next(void *ctx, json_t **rows_out, bool *more_out, struct err *err)
{
    struct run_tree *tree = ctx;
    AUTO_JSON json_t *rows = json_array();
    enum err_code code = ERR_OK;
    if (!tree->begun) {
        tree->begun = true;
        open_level(tree, NULL);
    }
    while (code == ERR_OK && tree->open.len > 0 && tree->left > 0
           && json_array_size(rows) < PAGE_ROWS) {
        code = step(tree, rows, err);
    }
    *more_out = tree->open.len > 0 && tree->left > 0;
    *rows_out = json_incref(rows);
    return code;
}
