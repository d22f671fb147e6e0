/* SPDX-License-Identifier: Apache-2.0 */
/* config.h – merges a trial's parameters into a config file. Pure. */
#ifndef CORE_CONFIG_CONFIG_H
#define CORE_CONFIG_CONFIG_H

#include "base/document.h"
#include "base/strbuf.h"
#include "base/warn.h"
#include "core/spec/spec_config.h"

/* ---- config_file.c: a program's config file, and the values that dotted
 * names refer to in it. */

enum config_encoding {
    CONFIG_UTF8,
    CONFIG_UTF8_BOM,
    CONFIG_UTF16_LE,
    CONFIG_UTF16_BE
};

enum config_format {
    CONFIG_YAML,
    CONFIG_JSON,
    CONFIG_TOML
};

/* Zeroed: closed. */
struct config_file {
    const char *name; /* borrowed; for messages, and its extension selects the format */
    enum config_format format;
    enum config_encoding encoding;
    struct strbuf text; /* as UTF-8 without a byte-order mark */
    struct document doc;
};

/* The file must be a map, a list or empty. Call config_file_fini also after an error.
 */
enum err_code config_file_open(struct config_file *file,
                               const char *name,
                               struct str bytes,
                               struct err *err);
/* Takes the text in place of the present one, and parses it. */
enum err_code
config_file_replace(struct config_file *file, struct strbuf *text, struct err *err);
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
                               struct err *err);
void config_path_fini(struct config_path *path);
#define AUTO_CONFIG_PATH CLEANUP(config_path_fini)

/* Appends the dotted names of the values other than maps, each ended by a NUL, until
 * `out` is full. */
void config_file_names(const struct config_file *file, struct strbuf *out);

/* ---- config_merge.c: sets values in a config file by editing its text, so that
 * everything else stays byte for byte as it is. Only the named values change, with one
 * exception: aliases of a named value itself (`lr: &lr 0.1`) follow it. */

/* What happens if the file does not have a name. */
enum config_missing {
    CONFIG_MISSING_FAILS,
    CONFIG_MISSING_ADDED,
    CONFIG_MISSING_SKIPPED /* also if the name is that of a map */
};

struct config_change {
    char *name;  /* dotted */
    char *value; /* as for config_literal */
    enum config_missing missing;
};

/* Changes the file in memory. After an error it can only be closed. */
enum err_code config_merge(struct config_file *file,
                           const struct config_change *changes,
                           size_t len,
                           struct err *err);

/* One of the tags of YAML's own types, such as !!float. */
bool config_tag_is_standard(struct str tag);

/* ---- trial_config.c: the contents of the files that pass parameters to a trial. */

/* Zeroed: none. Owns the names and values. */
struct config_changes {
    VEC(struct config_change) list;
};
void config_changes_fini(struct config_changes *changes);
#define AUTO_CONFIG_CHANGES CLEANUP(config_changes_fini)

/* Appends the changes of spec->config at the point x: the active parameters, and `set`.
 */
void trial_config_changes(const struct sweep_spec *spec,
                          const double *x,
                          const struct command_setting *setting,
                          struct config_changes *changes);

/* Appends the merged file. `base` are the bytes of the file at `path`. */
enum err_code trial_config_merge(const char *path,
                                 struct str base,
                                 const struct config_changes *changes,
                                 struct strbuf *out,
                                 struct err *err);

/* Append `wandb.config` at the point x: as the file that W&B's agent names in
 * WANDB_SWEEP_PARAM_PATH, and as the one of its ${args_json_file}. Without a template,
 * or without `wandb`, that is all active parameters. */
void trial_config_wandb(const struct sweep_spec *spec,
                        const double *x,
                        const struct command_setting *setting,
                        struct strbuf *yaml,
                        struct strbuf *json);

/* Checks before any trial runs that spec->config can be merged into `base`, and warns
 * of likely mistakes. Of several errors all but the last go to `warn`, which may be
 * NULL. */
enum err_code config_check(const struct sweep_spec *spec,
                           struct str base,
                           warn_fn *warn,
                           struct err *err);

#endif
