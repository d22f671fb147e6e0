/* SPDX-License-Identifier: Apache-2.0 */
/* document.c – builds a document from libyaml's events. libyaml counts characters, not
 * bytes, and its marks of empty values and block collections depend on the next token,
 * so both are corrected here. */
#include "base/document.h"
#include "base/base.h"

#include <stdarg.h>
#include <stdio.h>
#include <yaml.h>

#include "base/ascii.h"
#include "base/map.h"

static void node_fini(struct doc_node *node)
{
    mem_free(node->text);
    mem_free(node->full_tag);
}

void document_fini(struct document *doc)
{
    vec_fini_all(&doc->nodes, node_fini);
    *doc = (struct document){};
}

bool document_add(struct document *doc, struct doc_node node)
{
    bool opens = node.kind == DOC_LIST || node.kind == DOC_MAP;
    if (doc->nodes.len == YAML_NODES_MAX
        || (opens && doc->depth == DOCUMENT_DEPTH_MAX)) {
        node_fini(&node);
        return false;
    }
    uint32_t index = (uint32_t)doc->nodes.len;
    node.parent = doc->depth > 0 ? doc->open : DOC_NONE;
    node.after = index + 1;
    if (doc->depth > 0) {
        struct doc_node *parent = &doc->nodes.ptr[doc->open];
        node.is_key = parent->kind == DOC_MAP && parent->len % 2 == 0;
        parent->len++;
    }
    vec_push(&doc->nodes, node);
    if (opens) {
        doc->open = index;
        doc->depth++;
    }
    return true;
}

void document_close(struct document *doc, uint32_t end)
{
    ASSERT(doc->nodes.ptr != NULL);
    struct doc_node *node = &doc->nodes.ptr[doc->open];
    node->end = end;
    node->after = (uint32_t)doc->nodes.len;
    doc->open = node->parent;
    doc->depth--;
}

uint32_t document_skip_space(struct str text, uint32_t at)
{
    bool comment = false;
    for (; at < text.len; at++) {
        char c = text.ptr[at];
        comment = c == '#' || (comment && c != '\n' && c != '\r');
        if (!comment && !ascii_is_space(c)) {
            break;
        }
    }
    return at;
}

/* ---- YAML ---- */

struct reader {
    struct document *doc;
    const char *source;
    struct err *err;
    size_t chars;           /* a position in the text, in characters … */
    uint32_t bytes;         /* … and in bytes */
    uint32_t last_end;      /* of the latest complete node */
    struct map_str anchors; /* to the index of their node, owned */
    size_t documents;
};

static enum err_code PRINTF_LIKE(3, 4)
    fail_at(const struct reader *r, yaml_mark_t mark, const char *fmt, ...)
{
    char text[ERR_MSG_SIZE];
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    ASSERT(n >= 0);
    return err_set(r->err, ERR_INVALID, "%s:%zu:%zu: %s", r->source, mark.line + 1,
                   mark.column + 1, text);
}

static bool continues_character(char c)
{
    return ((unsigned char)c & 0xC0U) == 0x80U;
}

/* Consecutive marks are close together, so this takes linear time overall. */
static uint32_t offset_of(struct reader *r, yaml_mark_t mark)
{
    struct str text = r->doc->text;
    for (; r->chars < mark.index && r->bytes < text.len; r->chars++) {
        do {
            r->bytes++;
        } while (continues_character(str_at(text, r->bytes)));
    }
    for (; r->chars > mark.index; r->chars--) {
        do {
            r->bytes--;
        } while (r->bytes > 0 && continues_character(text.ptr[r->bytes]));
    }
    return r->bytes;
}

static uint32_t tag_end(struct str text, uint32_t at)
{
    bool verbatim = str_at(text, at + 1) == '<';
    while (at < text.len && !ascii_is_space(text.ptr[at])
           && (verbatim || text.ptr[at] != ',')) {
        if (text.ptr[at++] == '>') {
            break;
        }
    }
    return at;
}

/* Finds the anchor and the tag, in either order, and the body after them. */
static void read_properties(struct reader *r,
                            const yaml_char_t *anchor,
                            const yaml_char_t *tag,
                            struct doc_node *node)
{
    struct str text = r->doc->text;
    uint32_t at = node->start;
    for (int left = (anchor != NULL) + (tag != NULL); left > 0; left--) {
        bool is_anchor = anchor != NULL && str_at(text, at) == '&';
        uint32_t end = is_anchor ? at + 1 + (uint32_t)strlen((const char *)anchor)
                                 : tag_end(text, at);
        *(is_anchor ? &node->anchor : &node->tag) = str_sub(text, at, end - at);
        at = document_skip_space(text, end);
    }
    node->full_tag = tag != NULL ? mem_strdup((const char *)tag) : NULL;
    node->body = node->kind == DOC_SCALAR && at > node->end ? node->end : at;
    if (anchor != NULL) {
        uint32_t index = (uint32_t)r->doc->nodes.len;
        AUTO_FREE uint32_t *earlier = map_str_set(
            &r->anchors, str_from((const char *)anchor), mem_dup(&index, sizeof index));
        r->doc->anchors_repeat = r->doc->anchors_repeat || earlier != NULL;
    }
}

/* An empty value of a map is right after its colon, or after its key if there is none.
 */
static void place_empty_value(const struct reader *r, struct doc_node *node)
{
    const struct document *doc = r->doc;
    const struct doc_node *parent = doc->depth > 0 ? &doc->nodes.ptr[doc->open] : NULL;
    if (parent != NULL && parent->kind == DOC_MAP && parent->len % 2 == 1) {
        uint32_t colon = document_skip_space(doc->text, r->last_end);
        node->start = str_at(doc->text, colon) == ':' ? colon + 1 : r->last_end;
        node->body = node->start;
        node->end = node->start;
    }
}

static void
read_scalar(struct reader *r, const yaml_event_t *event, struct doc_node *node)
{
    yaml_scalar_style_t style = event->data.scalar.style;
    node->plain = style == YAML_PLAIN_SCALAR_STYLE;
    node->block =
        style == YAML_LITERAL_SCALAR_STYLE || style == YAML_FOLDED_SCALAR_STYLE;
    node->text_len = event->data.scalar.length;
    node->text = mem_alloc(node->text_len + 1);
    memcpy(node->text, event->data.scalar.value, node->text_len);
    read_properties(r, event->data.scalar.anchor, event->data.scalar.tag, node);
    if (node->start == node->end) {
        place_empty_value(r, node);
    }
}

static enum err_code
read_alias(struct reader *r, const yaml_event_t *event, struct doc_node *node)
{
    const char *name = (const char *)event->data.alias.anchor;
    const uint32_t *index = map_str_get(&r->anchors, str_from(name));
    node->kind = DOC_ALIAS;
    node->target = index != NULL ? *index : DOC_NONE;
    if (index == NULL) {
        return fail_at(r, event->start_mark, "undefined anchor '&%.100s'", name);
    }
    r->doc->nodes.ptr[node->target].aliases++;
    return ERR_OK;
}

static enum err_code on_node(struct reader *r, const yaml_event_t *event)
{
    struct doc_node node = { .start = offset_of(r, event->start_mark),
                             .line = (uint32_t)event->start_mark.line + 1,
                             .col = (uint32_t)event->start_mark.column + 1 };
    enum err_code code = ERR_OK;
    node.body = node.start;
    node.end = offset_of(r, event->end_mark);
    if (event->type == YAML_SCALAR_EVENT) {
        read_scalar(r, event, &node);
    } else if (event->type == YAML_MAPPING_START_EVENT) {
        node.kind = DOC_MAP;
        node.flow = event->data.mapping_start.style == YAML_FLOW_MAPPING_STYLE;
        read_properties(r, event->data.mapping_start.anchor,
                        event->data.mapping_start.tag, &node);
    } else if (event->type == YAML_SEQUENCE_START_EVENT) {
        node.kind = DOC_LIST;
        node.flow = event->data.sequence_start.style == YAML_FLOW_SEQUENCE_STYLE;
        read_properties(r, event->data.sequence_start.anchor,
                        event->data.sequence_start.tag, &node);
    } else {
        code = read_alias(r, event, &node);
    }
    r->last_end = node.end;
    if (document_add(r->doc, node)) {
        return code;
    }
    return r->doc->nodes.len == YAML_NODES_MAX
               ? fail_at(r, event->start_mark, "more than %d values", YAML_NODES_MAX)
               : fail_at(r, event->start_mark, "more than %d nesting levels",
                         DOCUMENT_DEPTH_MAX);
}

/* Only a closing bracket has a width. */
static void on_close(struct reader *r, const yaml_event_t *event)
{
    if (event->end_mark.index > event->start_mark.index) {
        r->last_end = offset_of(r, event->end_mark);
    }
    document_close(r->doc, r->last_end);
}

static enum err_code on_event(struct reader *r, const yaml_event_t *event)
{
    switch (event->type) {
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        return ERR_OK;
    case YAML_DOCUMENT_START_EVENT:
        return ++r->documents == 1
                   ? ERR_OK
                   : fail_at(r, event->start_mark, "more than one document");
    case YAML_ALIAS_EVENT:
    case YAML_SCALAR_EVENT:
    case YAML_SEQUENCE_START_EVENT:
    case YAML_MAPPING_START_EVENT:
        return on_node(r, event);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        on_close(r, event);
        return ERR_OK;
    }
    UNREACHABLE();
}

/* libyaml gives no line for bytes it cannot decode, only their offset. */
static yaml_mark_t mark_at(struct str text, size_t offset)
{
    yaml_mark_t mark = {};
    for (size_t i = 0; i < offset && i < text.len; i++) {
        if (text.ptr[i] == '\n') {
            mark.line++;
            mark.column = 0;
        } else if (!continues_character(text.ptr[i])) {
            mark.column++;
        }
    }
    return mark;
}

/* Returns a hint about a common non-YAML character on the line of the error or the one
 * before it, or "". */
static const char *strange_sign(struct str text, size_t line)
{
    struct str one;
    for (size_t i = 0; i <= line && str_split_next(&text, '\n', &one); i++) {
        struct str plain = str_trim(one);
        if (i + 1 < line) {
            continue;
        }
        if (str_find(one, STR_LIT("\xc2\xa0")) < one.len) {
            return "; replace the no-break space with an ordinary space";
        }
        if (str_starts(plain, STR_LIT("```"))) {
            return "; remove the Markdown code fences (```)";
        }
        if (i == line && str_chr(one, '\t') < (size_t)(plain.ptr - one.ptr)) {
            return "; the line is indented with a tab, but YAML needs spaces";
        }
    }
    return "";
}

static enum err_code fail_syntax(const struct reader *r, const yaml_parser_t *p)
{
    const char *problem = text_or(p->problem, "malformed document");
    if (p->error == YAML_MEMORY_ERROR) {
        return err_set(r->err, ERR_NOMEM, "%s: out of memory", r->source);
    }
    if (p->error == YAML_READER_ERROR) {
        return fail_at(r, mark_at(r->doc->text, p->problem_offset),
                       "not valid UTF-8 text: %s", problem);
    }
    const char *hint = strange_sign(r->doc->text, p->problem_mark.line);
    return p->context != NULL
               ? fail_at(r, p->problem_mark, "%s (%s)%s", problem, p->context, hint)
               : fail_at(r, p->problem_mark, "%s%s", problem, hint);
}

enum err_code document_parse_yaml(struct str text,
                                  const char *source,
                                  struct document *doc,
                                  struct err *err)
{
    struct reader r = { .doc = doc, .source = source, .err = err };
    yaml_parser_t parser;
    *doc = (struct document){ .text = text };
    if (yaml_parser_initialize(&parser) == 0) {
        return err_set(err, ERR_NOMEM, "%s: out of memory", source);
    }
    yaml_parser_set_encoding(&parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(
        &parser, (const unsigned char *)(text.len > 0 ? text.ptr : ""), text.len);
    enum err_code code = ERR_OK;
    for (bool done = false; !done && code == ERR_OK;) {
        yaml_event_t event;
        if (yaml_parser_parse(&parser, &event) == 0) {
            code = fail_syntax(&r, &parser);
            break;
        }
        code = on_event(&r, &event);
        done = event.type == YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
    }
    map_str_destroy_all(&r.anchors, mem_free);
    yaml_parser_delete(&parser);
    return code;
}
