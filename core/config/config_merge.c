/* SPDX-License-Identifier: Apache-2.0 */
/* config_merge.c – the merge, as rounds of text edits with a parse after each:
 *
 * 1. Unshare. An alias that a name passes through, or that refers to a collection on a
 *    name's path, is replaced by a copy of its target.
 * 2. Add. Each new name gets its next missing key, with an empty value.
 * 3. Set. All values are replaced, and then read back as a check.
 *
 * A round does the first of these that has anything to do. Most files need only the
 * last, and none needs more rounds than it has levels. */
#include "core/config/config.h"

#include <stdlib.h>

#include "base/ascii.h"
#include "base/base.h"
#include "core/config/config_literal.h"

#define ROUNDS_MAX (2 * DOCUMENT_DEPTH_MAX)

struct edit {
    uint32_t from, to; /* the bytes that are replaced */
    uint32_t node;     /* that it replaces or adds to */
    size_t order;
    const char *name; /* of its change; NULL: a copy */
    struct str key;   /* that it adds */
    char *text;
};

struct round {
    struct config_file *file;
    const struct doc_node *nodes;
    struct str text;
    const char *newline;
    const struct config_change *changes;
    size_t len;
    struct config_path *paths; /* of the changes; without nodes: skipped */
    VEC(struct edit) edits;
    struct err *err;
};

static void add_edit(struct round *r, struct edit edit, struct strbuf *text)
{
    edit.order = r->edits.len;
    edit.text = strbuf_take(text);
    vec_push(&r->edits, edit);
}

static bool is_yaml(const struct round *r)
{
    return r->file->format == CONFIG_YAML;
}

static enum literal_style key_style(const struct round *r)
{
    return is_yaml(r)                       ? LITERAL_YAML_PLAIN
           : r->file->format == CONFIG_TOML ? LITERAL_TOML
                                            : LITERAL_JSON;
}

static bool is_break(char c)
{
    return c == '\n' || c == '\r';
}

/* ---- replacing a value ---- */

bool config_tag_is_standard(struct str tag)
{
    static const char *const tags[] = { "!",      "!!str",  "!!int", "!!float",
                                        "!!bool", "!!null", "!!seq", "!!map" };
    return str_is_one_of(tag, tags, ARRAY_LEN(tags));
}

/* A tag of the program's own stays on a value of the same shape. */
static bool keeps_tag(const struct doc_node *node, const char *literal)
{
    enum doc_kind kind = literal[0] == '['   ? DOC_LIST
                         : literal[0] == '{' ? DOC_MAP
                                             : DOC_SCALAR;
    if (str_eq_c(node->tag, "!!float")) {
        return ascii_is_digit(literal[literal[0] == '-']);
    }
    return node->tag.len > 0 && !config_tag_is_standard(node->tag) && node->kind == kind
           && strcmp(literal, "null") != 0;
}

/* The offset after the colon of a map's value, or DOC_NONE if it has none. */
static uint32_t after_colon(const struct round *r, uint32_t value)
{
    uint32_t key = value - 1;
    while (r->nodes[key].parent != r->nodes[value].parent) {
        key = r->nodes[key].parent;
    }
    uint32_t colon = document_skip_space(r->text, r->nodes[key].end);
    return str_at(r->text, colon) == ':' ? colon + 1 : DOC_NONE;
}

static enum err_code
replace_value(struct round *r, uint32_t index, const char *name, const char *literal)
{
    const struct doc_node *node = &r->nodes[index];
    struct edit edit = { node->start, node->end, index, .name = name };
    struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    bool in_block = (node->kind == DOC_LIST || node->kind == DOC_MAP) && !node->flow;
    if (is_yaml(r) && r->nodes[node->parent].kind == DOC_MAP) {
        uint32_t slot = after_colon(r, index);
        if (slot == DOC_NONE) {
            return err_set(r->err, ERR_INVALID,
                           "%s:%u: cannot set '%s', because its key has no ':'",
                           r->file->name, r->nodes[index - 1].line, name);
        }
        /* A block list may be indented no more than its key, unlike brackets. */
        edit.from = in_block || node->block ? slot : edit.from;
    }
    while (edit.to > edit.from && ascii_is_space(r->text.ptr[edit.to - 1])) {
        edit.to--; /* a block scalar includes its last line break */
    }
    char before = str_at(r->text, edit.from - 1);
    strbuf_adds(&text, is_yaml(r) && (before == ':' || before == '-') ? " " : "");
    if (node->anchor.len > 0) {
        strbuf_addf(&text, "%.*s ", STR_ARG(node->anchor));
    }
    if (keeps_tag(node, literal)) {
        strbuf_addf(&text, "%.*s ", STR_ARG(node->tag));
    }
    strbuf_addf(&text, "%s%s", literal, str_at(r->text, edit.to) == '#' ? " " : "");
    add_edit(r, edit, &text);
    return ERR_OK;
}

/* ---- 1. unsharing ---- */

enum mark {
    MARK_COPY = 1U << 0,  /* an alias to be replaced */
    MARK_DETACH = 1U << 1 /* all aliases of this node are */
};

static void
mark_path(const struct round *r, const struct config_path *path, uint8_t *marks)
{
    size_t inner = path->missing == NULL ? 1 : 0;
    for (size_t i = path->nodes.len; i > inner; i--) {
        uint32_t node = path->nodes.ptr[i - 1];
        if (r->nodes[node].kind == DOC_ALIAS) {
            marks[node] |= MARK_COPY;
            return; /* the rest of the path will be in the copy */
        }
        marks[node] |= MARK_DETACH;
    }
    /* Anchors inside the old value disappear with it. */
    uint32_t value = path->nodes.ptr[0];
    for (uint32_t i = value + 1; inner > 0 && i < r->nodes[value].after; i++) {
        marks[i] |= MARK_DETACH;
    }
}

static enum err_code copy_alias(struct round *r, uint32_t index, size_t *bytes)
{
    const struct doc_node *alias = &r->nodes[index];
    bool recursive = index < r->nodes[alias->target].after;
    if (recursive || r->file->doc.anchors_repeat) {
        return err_set(r->err, ERR_INVALID,
                       "%s:%u: cannot set a value that is shared through '*%.*s', "
                       "because %s",
                       r->file->name, alias->line,
                       STR_ARG(str_sub(r->nodes[alias->target].anchor, 1, 60)),
                       recursive ? "the alias refers to itself"
                                 : "two anchors have the same name");
    }
    struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX - *bytes);
    config_literal_copy(&r->file->doc, alias->target, &text);
    bool toobig = text.toobig;
    *bytes += text.len;
    add_edit(r, (struct edit){ alias->start, alias->end, index, .name = NULL }, &text);
    return toobig ? err_set(r->err, ERR_TOOBIG,
                            "%s: copies of its aliases would exceed %zu bytes",
                            r->file->name, YAML_BYTES_MAX)
                  : ERR_OK;
}

static enum err_code plan_copies(struct round *r)
{
    size_t len = r->file->doc.nodes.len;
    AUTO_FREE uint8_t *marks = mem_alloc_array(len, sizeof *marks);
    enum err_code code = ERR_OK;
    size_t bytes = 0;
    for (size_t i = 0; i < r->len; i++) {
        if (r->paths[i].nodes.len > 0) {
            mark_path(r, &r->paths[i], marks);
        }
    }
    for (uint32_t i = 0; i < len && code == ERR_OK; i++) {
        if (r->nodes[i].kind == DOC_ALIAS
            && ((marks[i] & MARK_COPY) != 0
                || (marks[r->nodes[i].target] & MARK_DETACH) != 0)) {
            code = copy_alias(r, i, &bytes);
        }
    }
    return code;
}

/* ---- 2. adding keys ---- */

/* The next part of the name; or all of it in a map of keys like `model.lr`. */
static struct str new_key(const struct round *r, uint32_t map, const char *missing)
{
    struct str rest = str_from(missing);
    size_t dot = str_chr(rest, '.');
    for (uint32_t i = map + 1; dot < rest.len && i < r->nodes[map].after;
         i = r->nodes[r->nodes[i].after].after) {
        if (str_starts(str_from(r->nodes[i].text), str_sub(rest, 0, dot + 1))) {
            return rest;
        }
    }
    return str_sub(rest, 0, dot);
}

static uint32_t line_start(struct str text, uint32_t at)
{
    while (at > 0 && !is_break(text.ptr[at - 1])) {
        at--;
    }
    return at;
}

static uint32_t last_child(const struct round *r, uint32_t collection)
{
    uint32_t last = r->nodes[collection].after - 1;
    while (r->nodes[last].parent != collection) {
        last = r->nodes[last].parent;
    }
    return last;
}

/* `edit` gets the position. `follows`: another new key comes before it. */
static void add_to_flow_map(const struct round *r,
                            struct edit *edit,
                            const char *entry,
                            bool follows,
                            struct strbuf *text)
{
    const struct doc_node *map = &r->nodes[edit->node];
    if (map->len == 0) {
        edit->from = map->body + 1;
        strbuf_addf(text, "%s%s", follows ? ", " : "", entry);
        return;
    }
    const struct doc_node *last = &r->nodes[last_child(r, edit->node)];
    uint32_t first = r->nodes[edit->node + 1].start;
    uint32_t line = line_start(r->text, first);
    struct str indent = str_sub(r->text, line, first - line);
    edit->from = last->end;
    strbuf_adds(text, last->body == last->end ? " ," : ",");
    if (str_trim(indent).len == 0) {
        strbuf_addf(text, "%s%.*s%s", r->newline, STR_ARG(indent), entry);
    } else {
        strbuf_addf(text, " %s", entry);
    }
}

static void add_to_block_map(const struct round *r,
                             struct edit *edit,
                             const char *entry,
                             struct strbuf *text)
{
    const struct doc_node *map = &r->nodes[edit->node];
    int indent = (int)(map->body - line_start(r->text, map->body));
    edit->from = map->end;
    if (is_break(r->text.ptr[map->end - 1])) { /* after a block scalar */
        strbuf_addf(text, "%*s%s%s", indent, "", entry, r->newline);
    } else if (r->nodes[map->after - 1].block) {
        /* At the end of the file, where a line break would become a part of it. */
        edit->from = map->body;
        strbuf_addf(text, "%s%s%*s", entry, r->newline, indent, "");
    } else {
        while (edit->from < r->text.len && !is_break(r->text.ptr[edit->from])) {
            edit->from++;
        }
        strbuf_addf(text, "%s%*s%s", r->newline, indent, "", entry);
    }
}

static bool is_index(struct str text)
{
    return text.len > 0 && strspn(text.ptr, "0123456789") >= text.len
           && (text.ptr[0] != '0' || text.len == 1);
}

/* A number joins the keys of `{0: 1.0}` as an integer, where the program looks for it.
 */
static bool has_integer_keys(const struct round *r, uint32_t map)
{
    const struct doc_node *first = r->nodes[map].len > 0 ? &r->nodes[map + 1] : NULL;
    return is_yaml(r) && first != NULL && first->kind == DOC_SCALAR && first->plain
           && is_index(str_from(first->text));
}

static void
add_key(struct round *r, uint32_t map, const char *name, const char *missing)
{
    struct edit edit = { .node = map, .name = name, .key = new_key(r, map, missing) };
    AUTO_STRBUF struct strbuf entry = STRBUF_INIT(SIZE_MAX / 2);
    struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    bool follows = false;
    for (size_t i = 0; i < r->edits.len; i++) {
        if (r->edits.ptr[i].node == map && str_eq(r->edits.ptr[i].key, edit.key)) {
            return;
        }
        follows = follows || r->edits.ptr[i].node == map;
    }
    if (is_index(edit.key) && has_integer_keys(r, map)) {
        strbuf_add_str(&entry, edit.key);
    } else {
        config_literal_string(edit.key, key_style(r), &entry);
    }
    strbuf_adds(&entry, missing[edit.key.len] == '\0' ? ": null" : ": {}");
    if (r->nodes[map].flow) {
        add_to_flow_map(r, &edit, entry.ptr, follows, &text);
    } else {
        add_to_block_map(r, &edit, entry.ptr, &text);
    }
    edit.to = edit.from;
    add_edit(r, edit, &text);
}

/* Adds all that is missing as one dotted key, at the beginning of the table. */
static void
add_toml_key(struct round *r, uint32_t map, const char *name, const char *missing)
{
    struct edit edit = { .node = map, .name = name, .key = str_from(missing) };
    struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    const struct doc_node *node = &r->nodes[map];
    bool has_header = map > 0 && !node->flow;
    struct str rest = edit.key;
    struct str part;
    edit.from = node->flow ? node->body + 1 : has_header ? node->end : 0;
    while (has_header && edit.from < r->text.len && !is_break(r->text.ptr[edit.from])) {
        edit.from++;
    }
    edit.to = edit.from;
    const char *separator = has_header ? r->newline : "";
    for (; str_split_next(&rest, '.', &part); separator = ".") {
        strbuf_adds(&text, separator);
        config_literal_string(part, LITERAL_TOML, &text);
    }
    strbuf_adds(&text, " = 0");
    strbuf_adds(&text, map == 0 ? r->newline : node->len > 0 ? ", " : "");
    add_edit(r, edit, &text);
}

static bool is_edited(const struct round *r, uint32_t node)
{
    for (size_t i = 0; i < r->edits.len; i++) {
        if (r->edits.ptr[i].node == node) {
            return true;
        }
    }
    return false;
}

static enum err_code
plan_key(struct round *r, const char *name, const struct config_path *path)
{
    uint32_t index = path->nodes.ptr[0];
    const struct doc_node *node = &r->nodes[index];
    if (config_node_is_null(node)) {
        return is_edited(r, index) ? ERR_OK : replace_value(r, index, name, "{}");
    }
    /* [a: 1] is a map without braces, which can have only one key. */
    bool single_pair =
        node->flow && node->len > 0 && r->nodes[last_child(r, index)].end == node->end;
    if (node->kind != DOC_MAP || single_pair) {
        return err_set(r->err, ERR_INVALID, "%s:%u: cannot add '%s', because %s",
                       r->file->name, node->line, name,
                       node->kind == DOC_LIST  ? "the list there has no such item"
                       : node->kind == DOC_MAP ? "the map there has no braces"
                                               : "the value there is not a map");
    }
    if (r->file->format != CONFIG_TOML) {
        add_key(r, index, name, path->missing);
    } else if (node->len > 0 || !node->flow || !is_edited(r, index)) {
        add_toml_key(r, index, name, path->missing); /* `{}` takes one key a round */
    }
    return ERR_OK;
}

static enum err_code plan_keys(struct round *r)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < r->len && code == ERR_OK; i++) {
        if (r->paths[i].nodes.len > 0 && r->paths[i].missing != NULL) {
            code = plan_key(r, r->changes[i].name, &r->paths[i]);
        }
    }
    return code;
}

/* ---- 3. setting values ---- */

/* Fills in the literal of each change that is not skipped. */
static enum err_code plan_values(struct round *r, char **literals)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < r->len && code == ERR_OK; i++) {
        if (r->paths[i].nodes.len == 0) {
            continue;
        }
        uint32_t index = r->paths[i].nodes.ptr[0];
        bool quoted = r->nodes[index].kind == DOC_SCALAR && !r->nodes[index].plain;
        if (r->file->format == CONFIG_TOML
            && strcmp(r->changes[i].value, "null") == 0) {
            return err_set(r->err, ERR_INVALID,
                           "%s: cannot set '%s' to null, which TOML does not have",
                           r->file->name, r->changes[i].name);
        }
        struct strbuf literal = STRBUF_INIT(SIZE_MAX / 2);
        config_literal(str_from(r->changes[i].value),
                       quoted && is_yaml(r) ? LITERAL_YAML : key_style(r), &literal);
        literals[i] = strbuf_take(&literal);
        code = replace_value(r, index, r->changes[i].name, literals[i]);
    }
    return code;
}

static enum err_code read_back(const struct config_file *file,
                               const char *name,
                               const char *literal,
                               struct err *err)
{
    AUTO_CONFIG_PATH struct config_path path = {};
    enum err_code code = config_file_find(file, name, &path, err);
    const struct doc_node *node = &file->doc.nodes.ptr[path.nodes.ptr[0]];
    struct str found = str_sub(file->doc.text, node->body, node->end - node->body);
    return code != ERR_OK || (path.missing == NULL && str_eq_c(found, literal))
               ? code
               : err_set(
                   err, ERR_INVALID,
                   "%s:%u: cannot set '%s'; write it as a plain 'key: value' line",
                   file->name, node->line, name);
}

/* ---- rounds ---- */

/* Where maps end together, the inner one gets its key first. */
static int compare_edits(const void *left, const void *right)
{
    const struct edit *a = left;
    const struct edit *b = right;
    if (a->from != b->from) {
        return a->from < b->from ? -1 : 1;
    }
    if (a->node != b->node) {
        return a->node > b->node ? -1 : 1;
    }
    return a->order < b->order ? -1 : 1;
}

static enum err_code apply_edits(struct round *r)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    uint32_t at = 0;
    qsort(r->edits.ptr, r->edits.len, sizeof *r->edits.ptr, compare_edits);
    for (size_t i = 0; i < r->edits.len; i++) {
        const struct edit *edit = &r->edits.ptr[i];
        if (i > 0
            && (edit->from < at
                || (edit->node == edit[-1].node && edit->key.ptr == NULL))) {
            return err_set(r->err, ERR_INVALID,
                           "%s:%u: '%s' and '%s' set the same value; remove one",
                           r->file->name, r->nodes[edit->node].line,
                           text_or(edit[-1].name, "*"), text_or(edit->name, "*"));
        }
        strbuf_add_str(&text, str_sub(r->text, at, edit->from - at));
        strbuf_adds(&text, edit->text);
        at = edit->to;
    }
    strbuf_add_str(&text, str_sub(r->text, at, SIZE_MAX));
    enum err_code code = config_file_replace(r->file, &text, r->err);
    return code == ERR_INVALID ? err_wrap(r->err, "after setting the parameters")
                               : code;
}

static enum err_code find_paths(struct round *r)
{
    for (size_t i = 0; i < r->len; i++) {
        const struct config_change *change = &r->changes[i];
        struct config_path *path = &r->paths[i];
        enum err_code code = config_file_find(r->file, change->name, path, r->err);
        if (code != ERR_OK) {
            return code;
        }
        uint32_t node = document_resolve(&r->file->doc, path->nodes.ptr[0]);
        if (change->missing == CONFIG_MISSING_FAILS && path->missing != NULL) {
            return err_set(r->err, ERR_INVALID, "%s has no '%s'", r->file->name,
                           change->name);
        }
        if (change->missing == CONFIG_MISSING_SKIPPED
            && (path->missing != NULL || r->nodes[node].kind == DOC_MAP)) {
            vec_reset(&path->nodes);
        }
    }
    return ERR_OK;
}

static enum err_code run_round(struct round *r, char **literals, bool *done_out)
{
    r->nodes = r->file->doc.nodes.ptr;
    r->text = r->file->doc.text;
    enum err_code code = find_paths(r);
    code = code == ERR_OK ? plan_copies(r) : code;
    code = code == ERR_OK && r->edits.len == 0 ? plan_keys(r) : code;
    *done_out = code == ERR_OK && r->edits.len == 0;
    code = *done_out ? plan_values(r, literals) : code;
    code = code == ERR_OK && r->edits.len > 0 ? apply_edits(r) : code;
    vec_free_members(&r->edits, text);
    return code;
}

static const char *newline_of(struct str text)
{
    size_t at = str_chr(text, '\r');
    if (at >= str_chr(text, '\n')) {
        return "\n";
    }
    return str_at(text, at + 1) == '\n' ? "\r\n" : "\r";
}

static enum err_code add_root(struct round *r)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    strbuf_add_str(&text, r->file->doc.text);
    bool ends_line = text.len == 0 || is_break(text.ptr[text.len - 1]);
    strbuf_addf(&text, "%s{}%s", ends_line ? "" : r->newline, r->newline);
    return config_file_replace(r->file, &text, r->err);
}

enum err_code config_merge(struct config_file *file,
                           const struct config_change *changes,
                           size_t len,
                           struct err *err)
{
    AUTO_FREE struct config_path *paths = mem_alloc_array(len, sizeof *paths);
    AUTO_FREE char **literals = mem_alloc_array(len, sizeof *literals);
    struct round r = { .file = file,
                       .newline = newline_of(file->doc.text),
                       .changes = changes,
                       .len = len,
                       .paths = paths,
                       .err = err };
    enum err_code code = config_file_is_empty(file) && file->format != CONFIG_TOML
                             ? add_root(&r)
                             : ERR_OK;
    bool done = false;
    for (int rounds = 0; !done && code == ERR_OK; rounds++) {
        code = rounds < ROUNDS_MAX
                   ? run_round(&r, literals, &done)
                   : err_set(err, ERR_TOOBIG, "%s: its aliases are nested too deeply",
                             file->name);
    }
    for (size_t i = 0; i < len; i++) {
        if (code == ERR_OK && literals[i] != NULL) {
            code = read_back(file, changes[i].name, literals[i], err);
        }
        mem_free(literals[i]);
        config_path_fini(&paths[i]);
    }
    return code;
}
