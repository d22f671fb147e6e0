/* SPDX-License-Identifier: Apache-2.0 */
/* document.h – a YAML, JSON or TOML file as a tree with byte offsets, so that its text
 * can be edited in place. Tags, anchors, aliases, `<<` and duplicate keys stay as they
 * are written; base/yaml.h interprets them. */
#ifndef BASE_DOCUMENT_H
#define BASE_DOCUMENT_H

#include <stdint.h>

#include "base/err.h"
#include "base/str.h"
#include "base/vec.h"

/* Deeper than any real file. libyaml needs quadratic time for deep nesting. */
#define DOCUMENT_DEPTH_MAX 64
#define DOC_NONE           UINT32_MAX

enum doc_kind {
    DOC_SCALAR,
    DOC_LIST,
    DOC_MAP,
    DOC_ALIAS
};

/* Nodes are in the order of the text, so the descendants of node i are those from i + 1
 * up to `after`. The children of a map are its keys and values in turn. */
struct doc_node {
    enum doc_kind kind;
    uint32_t parent; /* DOC_NONE: the root */
    uint32_t after;  /* its next sibling, if it has one */
    uint32_t len;    /* children */
    uint32_t start;  /* byte offset of its anchor or tag, or else of its body */
    uint32_t body, end;
    uint32_t line;    /* from 1 */
    uint32_t col;     /* from 1, in characters; YAML only */
    uint32_t target;  /* of an alias */
    uint32_t aliases; /* that refer to it */
    bool is_key;
    bool flow;              /* a collection in brackets */
    bool plain;             /* a scalar without quotes, `|` or `>` */
    bool block;             /* a scalar after `|` or `>` */
    struct str anchor, tag; /* as written, with & or !; empty: none */
    char *full_tag;         /* with its prefix expanded; NULL: none */
    char *text;             /* a scalar's value */
    size_t text_len;
};

/* Zeroed: empty. */
struct document {
    struct str text;            /* borrowed */
    VEC(struct doc_node) nodes; /* none if the text has only comments */
    uint32_t open;              /* while parsing: the innermost open collection */
    uint32_t depth;
    bool anchors_repeat; /* two anchors have the same name */
};

/* The text is UTF-8 without a byte-order mark, at most YAML_BYTES_MAX long, and has one
 * document. Errors start with "source:line:". Call document_fini also after an error.
 * The nodes up to the error remain; an undefined alias has the target DOC_NONE. */
enum err_code document_parse_yaml(struct str text,
                                  const char *source,
                                  struct document *doc,
                                  struct err *err);
/* Also accepts comments, trailing commas, NaN and JSON5's keys and quotes. */
enum err_code document_parse_json(struct str text,
                                  const char *source,
                                  struct document *doc,
                                  struct err *err);
/* The root is a map with the full dotted names of all keys and headers. */
enum err_code document_parse_toml(struct str text,
                                  const char *source,
                                  struct document *doc,
                                  struct err *err);
void document_fini(struct document *doc);
#define AUTO_DOCUMENT CLEANUP(document_fini)

/* The node itself, or the target of an alias. */
static inline uint32_t document_resolve(const struct document *doc, uint32_t node)
{
    return doc->nodes.ptr[node].kind == DOC_ALIAS ? doc->nodes.ptr[node].target : node;
}

/* The offset of the first byte from `at` that is neither space nor a YAML comment. */
uint32_t document_skip_space(struct str text, uint32_t at);

/* ---- for the parsers ---- */

/* Adds a child to the open collection, and takes its text. A collection stays open
 * until document_close. False: too deep or too many nodes. */
bool document_add(struct document *doc, struct doc_node node) MUST_USE;
void document_close(struct document *doc, uint32_t end);

#endif
