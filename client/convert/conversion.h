/* SPDX-License-Identifier: Apache-2.0 */
/* conversion.h – the state of one conversion, and the steps that all formats share.
 * After a refusal the converters may continue; their result is then discarded. Returned
 * strings live as long as the draft. */
#ifndef CLIENT_CONVERT_CONVERSION_H
#define CLIENT_CONVERT_CONVERSION_H

#include "base/yaml.h"
#include "client/convert/convert.h"
#include "client/init/draft.h"

struct converted_objective {
    const char *metric; /* NULL: unknown */
    const char *goal;   /* "min" or "max"; NULL: unknown */
    const char *read;   /* NULL: the default */
};

struct conversion {
    const struct convert_request *request;
    struct draft draft;
    VEC(const char *) warnings;
    VEC(struct converted_objective) objectives; /* as the source has them */
    const char *warned;                         /* the subject of the last warning */
    const char *note; /* its text, which is repeated next to that parameter */
    bool grid;        /* the sweep is a grid search */
    bool refused;
    struct err *err; /* the first refusal */
};

void conversion_fini(struct conversion *c);

/* Reports that `subject`, a parameter or setting, has no exact equivalent. */
void conversion_warn(struct conversion *c, const char *subject, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
/* Fails the conversion because of `subject`. Returns NULL. */
const char *
conversion_refuse(struct conversion *c, const char *subject, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
/* Warns of each key of a map that is not in `known`, a list separated by spaces. The
 * warning names the key as `prefix` followed by the key. */
void conversion_warn_unknown(struct conversion *c,
                             const char *prefix,
                             const struct yaml_node *map,
                             const char *known);

/* Reads a file ("-": standard input) as Python's YAML or as JSON. */
enum err_code
conversion_read(const char *path, struct yaml_node **out, struct err *err) MUST_USE;
enum err_code conversion_parse(struct str text,
                               const char *source,
                               struct yaml_node **out,
                               struct err *err) MUST_USE;

/* Reads a finite number, which may be in quotes. Refuses a missing or other node as
 * `what` of `subject`, and returns NAN. */
double conversion_number(struct conversion *c,
                         const char *subject,
                         const char *what,
                         const struct yaml_node *node);

/* Adds a parameter with its range as YAML, and returns its name in the sweep file. A
 * range of NULL, which follows a refusal, adds nothing. */
const char *
conversion_add_param(struct conversion *c, const char *name, const char *range);
/* Adds `key: {FIELDS}`, where `fields` starts with ", ". Adds nothing if it is empty.
 */
void conversion_add_section(struct conversion *c,
                            const char *key,
                            const struct strbuf *fields,
                            const char *note);

/* The text with its braces doubled, as a literal part of a command template. */
const char *conversion_literal(struct conversion *c, const char *text);
/* One word of a command template in shell quotes, if it needs them. */
const char *conversion_quote(struct conversion *c, const char *word);
/* Appends a word with placeholders to the command. */
void conversion_add_word(struct conversion *c, const char *word);

void conversion_add_objective(struct conversion *c,
                              const char *metric,
                              const char *goal);
/* Whether the objective is still to be found in the program. */
bool conversion_lacks_metric(const struct conversion *c);
/* Puts the objectives into the draft; those of the request take precedence. */
void conversion_write_objectives(struct conversion *c);

/* ---- the converters ---- */

void convert_wandb(struct conversion *c, const struct yaml_node *root);
/* space: the map of parameters; config: NULL for a search_space.json alone. */
void convert_nni(struct conversion *c,
                 const struct yaml_node *space,
                 const struct yaml_node *config);
/* root: the request's file; NULL if it has only a command. */
void convert_hydra(struct conversion *c, const struct yaml_node *root);

#endif
