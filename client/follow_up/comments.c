/* SPDX-License-Identifier: Apache-2.0 */
/* comments.c – finds the key that each comment of a sweep file belongs to, and
 * restores the comments after sections have been rewritten. */
#include "client/follow_up/internal.h"

#include "base/json_reader.h"
#include "base/yaml.h"

/* A top-level key or a parameter. */
struct anchor {
    char *name; /* owned */
    uint32_t line, col;
};

struct comment {
    struct str text; /* from the # on */
    uint32_t line;
    bool alone; /* on its line */
    bool present;
};

struct outline {
    VEC(struct anchor) anchors; /* in the order of the file */
    VEC(struct comment) comments;
};

static void outline_fini(struct outline *outline)
{
    vec_free_members(&outline->anchors, name);
    vec_fini(&outline->comments);
}

/* Where the comment of a line begins, or its length. */
static size_t comment_start(struct str line)
{
    char quote = '\0';
    for (size_t i = 0; i < line.len; i++) {
        char c = line.ptr[i];
        bool after_space = i == 0 || line.ptr[i - 1] == ' ' || line.ptr[i - 1] == '\t';
        if (quote == '"' && c == '\\') {
            i++;
        } else if (quote != '\0') {
            if (c == quote) {
                quote = '\0';
            }
        } else if (c == '#' && after_space) {
            return i;
        } else if ((c == '"' || c == '\'')
                   && (after_space || strchr("[{,", line.ptr[i - 1]) != NULL)) {
            quote = c;
        }
    }
    return line.len;
}

static void
add_anchor(struct outline *outline, const char *prefix, const struct yaml_node *key)
{
    struct anchor anchor = { mem_printf("%s%s", prefix, key->text), key->line,
                             key->col };
    vec_push(&outline->anchors, anchor);
}

static enum err_code
outline_read(const char *text, struct outline *outline, struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    if (yaml_parse(text, strlen(text), "the sweep file", &root, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; root->kind == YAML_MAP && i < root->len; i++) {
        const struct yaml_node *section = root->items[i];
        bool is_space =
            strcmp(root->keys[i]->text, "space") == 0 && section->kind == YAML_MAP;
        add_anchor(outline, "", root->keys[i]);
        for (size_t k = 0; is_space && k < section->len; k++) {
            add_anchor(outline, "space.", section->keys[k]);
        }
    }
    struct str rest = str_from(text);
    struct str line;
    for (uint32_t number = 1; str_split_next(&rest, '\n', &line); number++) {
        size_t start = comment_start(line);
        struct comment comment = { .text = str_trim(str_sub(line, start, SIZE_MAX)),
                                   .line = number,
                                   .alone =
                                       str_trim(str_sub(line, 0, start)).len == 0 };
        if (start < line.len) {
            vec_push(&outline->comments, comment);
        }
    }
    return ERR_OK;
}

static void mark_present(struct outline *before, const struct outline *after)
{
    for (size_t i = 0; i < after->comments.len; i++) {
        for (size_t k = 0; k < before->comments.len; k++) {
            struct comment *comment = &before->comments.ptr[k];
            if (!comment->present
                && str_eq(comment->text, after->comments.ptr[i].text)) {
                comment->present = true;
                break;
            }
        }
    }
}

/* A comment on a line of its own belongs to the next key, another to the key before it.
 */
static const char *owner_of(const struct outline *outline,
                            const struct comment *comment)
{
    size_t at = 0;
    while (at + 1 < outline->anchors.len
           && outline->anchors.ptr[at + 1].line <= comment->line) {
        at++;
    }
    bool next = comment->alone && at + 1 < outline->anchors.len
                && outline->anchors.ptr[at].line < comment->line;
    return outline->anchors.ptr[next ? at + 1 : at].name;
}

static void print_comments(const struct outline *before,
                           const struct anchor *anchor,
                           const json_t *notes,
                           struct strbuf *out)
{
    int indent = str_starts(str_from(anchor->name), STR_LIT("space."))
                     ? (int)anchor->col - 1
                     : 0;
    for (size_t i = 0; i < before->comments.len; i++) {
        const struct comment *comment = &before->comments.ptr[i];
        if (!comment->present && strcmp(owner_of(before, comment), anchor->name) == 0) {
            strbuf_addf(out, "%*s%.*s\n", indent, "", STR_ARG(comment->text));
        }
    }
    struct str rest = str_from(json_text(notes, anchor->name));
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        if (line.len > 0) {
            strbuf_addf(out, "%*s# %.*s\n", indent, "", STR_ARG(line));
        }
    }
}

enum err_code comments_add(const char *text,
                           const char *original,
                           const json_t *notes,
                           struct strbuf *out,
                           struct err *err)
{
    struct outline CLEANUP(outline_fini) before = { .anchors.len = 0 };
    struct outline CLEANUP(outline_fini) after = { .anchors.len = 0 };
    if (outline_read(original, &before, err) != ERR_OK
        || outline_read(text, &after, err) != ERR_OK) {
        return err->code;
    }
    mark_present(&before, &after);
    struct str rest = str_from(text);
    struct str line;
    size_t at = 0;
    for (uint32_t number = 1; rest.len > 0 && str_split_next(&rest, '\n', &line);
         number++) {
        for (; at < after.anchors.len && after.anchors.ptr[at].line <= number; at++) {
            print_comments(&before, &after.anchors.ptr[at], notes, out);
        }
        strbuf_add_str(out, line);
        strbuf_addc(out, '\n');
    }
    return ERR_OK;
}

char *comments_remove(const char *text, const char *const *starts, size_t len)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    struct str rest = str_from(text);
    struct str line;
    while (rest.len > 0 && str_split_next(&rest, '\n', &line)) {
        bool removed = false;
        for (size_t i = 0; i < len; i++) {
            removed = removed || str_starts(str_trim(line), str_from(starts[i]));
        }
        if (!removed) {
            strbuf_add_str(&out, line);
            strbuf_addc(&out, '\n');
        }
    }
    return strbuf_take(&out);
}
