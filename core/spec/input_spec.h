/* SPDX-License-Identifier: Apache-2.0 */
/* input_spec.h – `inputs` of a sweep file: data that is identified by its content.
 *
 * Before a sweep is submitted, the client pins each input: it adds the hash, and what
 * agents need to fetch the data, to the file's text. */
#ifndef CORE_SPEC_INPUT_SPEC_H
#define CORE_SPEC_INPUT_SPEC_H

#include "base/base.h"
#include "core/spec/spec_read.h"

#define INPUTS_MAX 256u

enum input_kind {
    INPUT_UNKNOWN, /* not pinned yet */
    INPUT_FILE,
    INPUT_DIRECTORY
};

struct input_spec {
    char *name;
    char *path; /* as in the file; NULL: only `hash` is given */
    char *hash; /* SHA-256 of the content, or a prefix of it; NULL: not given */
    enum input_kind kind;
    uint64_t size, files; /* of the content; size in bytes */
    char *blob;           /* hash of the file or package that agents fetch, or NULL */
    uint64_t blob_size;
    char *run; /* id of the run that produced it, or NULL */
    bool executable;
    bool package; /* false: agents read it at `path` */
};

struct input_list; /* a field of struct sweep_spec */

/* It has a path, a kind and a complete hash. */
bool input_is_pinned(const struct input_spec *input);
/* "file" or "directory", of a pinned input. */
const char *input_kind_name(enum input_kind kind);
/* Appends `{path: …}`, without the name. */
void input_spec_print(const struct input_spec *input, struct strbuf *out);
void input_spec_fini(struct input_spec *input);
/* Appends the environment variable that has the input's path: WINNOW_INPUT_RAW. */
void input_env_name(const char *name, struct strbuf *out);

struct spec_item;
/* Inputs read before an error stay in the list. */
void spec_read_inputs(struct spec_item item, struct input_list *list);
/* Parses only `inputs` of a sweep file. */
enum err_code
input_list_of_text(const char *text, struct input_list *list_out, struct err *err);
/* NULL if no input has this name. `list` may be NULL. */
const struct input_spec *input_list_find(const struct input_list *list,
                                         struct str name);
/* Appends the value of `inputs`: `{raw: {path: …}, …}`. */
void input_list_print(const struct input_list *list, struct strbuf *out);
void input_list_fini(struct input_list *list);

#endif
