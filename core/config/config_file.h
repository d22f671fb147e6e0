/* SPDX-License-Identifier: Apache-2.0 */
/* config_file.h – a program's YAML or JSON config file, and the values that dotted
 * names refer to in it. */
#ifndef CORE_CONFIG_CONFIG_FILE_H
#define CORE_CONFIG_CONFIG_FILE_H

#include "base/document.h"
#include "base/strbuf.h"

enum config_encoding {
    CONFIG_UTF8,
    CONFIG_UTF8_BOM,
    CONFIG_UTF16_LE,
    CONFIG_UTF16_BE
};

/* Zeroed: closed. */
struct config_file {
    const char *name; /* borrowed; for messages, and its extension selects the format */
    bool is_json;
    enum config_encoding encoding;
    struct strbuf text; /* as UTF-8 without a byte-order mark */
    struct document doc;
};

/* The file must be a map, a list or empty. Call config_file_fini also after an error.
 */
enum err_code config_file_open(struct config_file *file,
                               const char *name,
                               struct str bytes,
                               struct err *err) MUST_USE;
/* Takes the text in place of the present one, and parses it. */
enum err_code config_file_replace(struct config_file *file,
                                  struct strbuf *text,
                                  struct err *err) MUST_USE;
/* Appends the text in the file's own encoding. */
void config_file_encode(const struct config_file *file, struct strbuf *out);
void config_file_fini(struct config_file *file);
#define AUTO_CONFIG_FILE CLEANUP(config_file_fini)

/* The file has nothing but comments. */
bool config_file_is_empty(const struct config_file *file);
/* An empty value, `null` or `~`. */
bool config_node_is_null(const struct doc_node *node);

/* Where a name leads, or how far. Zeroed: empty. */
struct config_path {
    /* From the value back to the root, as written: aliases are not replaced by their
     * targets, and the values of `<<` that the name passes through are included. */
    VEC(uint32_t) nodes;
    const char *missing; /* the part of the name that is not there; NULL: found */
};

/* A part of a name selects a key, which may itself contain dots, or a list item by its
 * index. The file must not be empty. ERR_INVALID if the name is ambiguous. */
enum err_code config_file_find(const struct config_file *file,
                               const char *name,
                               struct config_path *path,
                               struct err *err) MUST_USE;
void config_path_fini(struct config_path *path);
#define AUTO_CONFIG_PATH CLEANUP(config_path_fini)

/* Appends the dotted names of the values other than maps, each ended by a NUL, until
 * `out` is full. */
void config_file_names(const struct config_file *file, struct strbuf *out);

#endif
