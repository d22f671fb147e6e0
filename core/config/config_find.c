/* SPDX-License-Identifier: Apache-2.0 */
/* config_find.c – resolves dotted names in a config file. Keys may contain dots, so
 * every way of splitting a name is tried. `<<` has PyYAML's precedence. */
#include "core/config/config.h"

#include "base/ascii.h"
#include "base/base.h"
#include "base/map.h"

/* Aliases can multiply the ways through a small file. */
#define STEPS_MAX 100000

/* A node that was reached from another step. */
struct step {
    uint32_t node;
    uint32_t from; /* DOC_NONE: it is the root */
    size_t used;   /* bytes of the name, with the dot after them */
};

struct search {
    const struct config_file *file;
    const struct doc_node *nodes;
    struct str name;
    VEC(struct step) steps;
    VEC(uint32_t) values; /* the steps that a prefix of the name refers to */
    struct err *err;
};

static uint32_t add_step(struct search *s, uint32_t node, uint32_t from, size_t used)
{
    vec_push(&s->steps, ((struct step){ node, from, used }));
    return (uint32_t)s->steps.len - 1;
}

static bool is_merge_key(const struct doc_node *key)
{
    return key->kind == DOC_SCALAR && key->plain && strcmp(key->text, "<<") == 0;
}

struct step_stack {
    VEC(uint32_t) list;
};

/* Pushes the maps that a `<<` names; the one with the highest precedence comes last. */
static void
push_merged(struct search *s, uint32_t from, uint32_t value, struct step_stack *stack)
{
    uint32_t step = add_step(s, value, from, 0);
    uint32_t list = document_resolve(&s->file->doc, value);
    if (s->nodes[list].kind != DOC_LIST) {
        vec_push(&stack->list, step);
        return;
    }
    for (uint32_t i = list + 1; i < s->nodes[list].after; i = s->nodes[i].after) {
        add_step(s, i, step, 0);
    }
    for (uint32_t i = (uint32_t)s->steps.len - 1; i > step; i--) {
        vec_push(&stack->list, i);
    }
}

/* Sets *value_out if the step's own map has the key, and pushes the maps it merges. */
static enum err_code scan_map(struct search *s,
                              uint32_t step,
                              struct str key,
                              struct step_stack *stack,
                              uint32_t *value_out)
{
    uint32_t map = document_resolve(&s->file->doc, s->steps.ptr[step].node);
    uint32_t line = 0;
    for (uint32_t i = map + 1; i < s->nodes[map].after;) {
        const struct doc_node *name = &s->nodes[document_resolve(&s->file->doc, i)];
        uint32_t value = s->nodes[i].after;
        if (is_merge_key(name)) {
            push_merged(s, step, value, stack);
        } else if (name->kind == DOC_SCALAR
                   && str_eq(key, str_from_n(name->text, name->text_len))) {
            if (line > 0) {
                return err_set(
                    s->err, ERR_INVALID,
                    "%s:%u: duplicate key '%.*s', first on line %u; remove one",
                    s->file->name, s->nodes[i].line, STR_ARG(key), line);
            }
            line = s->nodes[i].line;
            *value_out = value;
        }
        i = s->nodes[value].after;
    }
    return ERR_OK;
}

/* Follows the key that ends at byte `end` of the name. */
static enum err_code follow_key(struct search *s, uint32_t from, size_t end)
{
    size_t used = s->steps.ptr[from].used;
    struct str key = str_sub(s->name, used, end - used);
    struct step_stack stack = {};
    struct map_u64 seen = {};
    enum err_code code = ERR_OK;
    uint32_t value = DOC_NONE;
    vec_push(&stack.list, from);
    while (stack.list.len > 0 && code == ERR_OK && value == DOC_NONE
           && s->steps.len < STEPS_MAX) {
        uint32_t step = vec_pop(&stack.list);
        uint32_t map = document_resolve(&s->file->doc, s->steps.ptr[step].node);
        if (s->nodes[map].kind == DOC_MAP && !map_u64_has(&seen, map)) {
            map_u64_set(&seen, map, NULL);
            code = scan_map(s, step, key, &stack, &value);
        }
        if (value != DOC_NONE) {
            uint32_t found = add_step(s, value, step, end + 1);
            vec_push(&s->values, found);
        }
    }
    map_u64_fini(&seen);
    vec_fini(&stack.list);
    return code;
}

static void follow_index(struct search *s, uint32_t from, uint32_t list)
{
    size_t used = s->steps.ptr[from].used;
    struct str rest = str_sub(s->name, used, SIZE_MAX);
    struct str digits = str_sub(rest, 0, str_chr(rest, '.'));
    int64_t index = 0;
    if (digits.len == 0 || !ascii_is_digit(digits.ptr[0])
        || num_parse_i64(digits, &index) != ERR_OK || index >= s->nodes[list].len) {
        return;
    }
    uint32_t item = list + 1;
    for (; index > 0; index--) {
        item = s->nodes[item].after;
    }
    uint32_t found = add_step(s, item, from, used + digits.len + 1);
    vec_push(&s->values, found);
}

static enum err_code follow(struct search *s, uint32_t from)
{
    struct step step = s->steps.ptr[from];
    uint32_t node = document_resolve(&s->file->doc, step.node);
    enum err_code code = ERR_OK;
    if (s->nodes[node].kind == DOC_LIST) {
        follow_index(s, from, node);
    }
    for (size_t end = step.used;
         s->nodes[node].kind == DOC_MAP && end <= s->name.len && code == ERR_OK;
         end++) {
        if (end == s->name.len || s->name.ptr[end] == '.') {
            code = follow_key(s, from, end);
        }
    }
    return code == ERR_OK && s->steps.len >= STEPS_MAX
               ? err_set(s->err, ERR_TOOBIG, "%s: too many aliases lead to '%.*s'",
                         s->file->name, STR_ARG(s->name))
               : code;
}

/* Sets *best_out to the step that uses most of the name. */
static enum err_code search(struct search *s, uint32_t *best_out)
{
    uint32_t best = add_step(s, 0, DOC_NONE, 0);
    enum err_code code = ERR_OK;
    vec_push(&s->values, best);
    for (size_t i = 0; i < s->values.len && code == ERR_OK; i++) {
        uint32_t next = s->values.ptr[i];
        struct step step = s->steps.ptr[next];
        struct step earlier = s->steps.ptr[best];
        if (step.used > s->name.len && earlier.used > s->name.len) {
            return err_set(
                s->err, ERR_INVALID,
                "%s: '%.*s' is ambiguous: it names the values on lines %u and "
                "%u; remove one",
                s->file->name, STR_ARG(s->name), s->nodes[earlier.node].line,
                s->nodes[step.node].line);
        }
        best = step.used > earlier.used ? next : best;
        code = step.used > s->name.len ? ERR_OK : follow(s, next);
    }
    *best_out = best;
    return code;
}

enum err_code config_file_find(const struct config_file *file,
                               const char *name,
                               struct config_path *path,
                               struct err *err)
{
    struct search s = {
        .file = file, .nodes = file->doc.nodes.ptr, .name = str_from(name), .err = err
    };
    uint32_t best = 0;
    enum err_code code = search(&s, &best);
    size_t used = s.steps.ptr[best].used;
    vec_reset(&path->nodes);
    path->missing = used > s.name.len ? NULL : name + used;
    for (; best != DOC_NONE; best = s.steps.ptr[best].from) {
        vec_push(&path->nodes, s.steps.ptr[best].node);
    }
    vec_fini(&s.steps);
    vec_fini(&s.values);
    return code;
}

void config_path_fini(struct config_path *path)
{
    vec_fini(&path->nodes);
}

/* ---- all names ---- */

struct listing {
    size_t prefix_len;
    uint32_t collection, next, index;
    bool merged; /* its items are maps after `<<`, and add nothing to the name */
};

/* Extends the name by the next child, which it returns; *merged_out: it follows `<<`.
 */
static uint32_t next_child(const struct document *doc,
                           struct listing *open,
                           struct strbuf *name,
                           bool *merged_out)
{
    const struct doc_node *nodes = doc->nodes.ptr;
    bool is_map = nodes[open->collection].kind == DOC_MAP;
    const struct doc_node *key = &nodes[document_resolve(doc, open->next)];
    uint32_t child = is_map ? nodes[open->next].after : open->next;
    const char *dot = open->prefix_len > 0 ? "." : "";
    open->next = nodes[child].after;
    strbuf_truncate(name, open->prefix_len);
    *merged_out = is_map && is_merge_key(key);
    if (is_map && !*merged_out) {
        strbuf_addf(name, "%s%s", dot, key->text != NULL ? key->text : "?");
    } else if (!is_map && !open->merged) {
        strbuf_addf(name, "%s%u", dot, open->index++);
    }
    return document_resolve(doc, child);
}

void config_file_names(const struct config_file *file, struct strbuf *out)
{
    const struct doc_node *nodes = file->doc.nodes.ptr;
    struct listing open[DOCUMENT_DEPTH_MAX] = { { .next = 1 } };
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(SIZE_MAX / 2);
    size_t depth = config_file_is_empty(file) ? 0 : 1;
    for (size_t steps = 0; depth > 0 && !out->toobig && steps < YAML_NODES_MAX;
         steps++) {
        struct listing *top = &open[depth - 1];
        bool merged = false;
        if (top->next == nodes[top->collection].after) {
            depth--;
            continue;
        }
        uint32_t child = next_child(&file->doc, top, &name, &merged);
        if (nodes[child].kind != DOC_MAP && !merged) {
            strbuf_add(out, strbuf_cstr(&name), name.len + 1);
        }
        if (nodes[child].kind != DOC_SCALAR && depth < DOCUMENT_DEPTH_MAX
            && name.len < PATH_BYTES_MAX) {
            open[depth++] = (struct listing){ .collection = child,
                                              .next = child + 1,
                                              .prefix_len = name.len,
                                              .merged = merged };
        }
    }
}
