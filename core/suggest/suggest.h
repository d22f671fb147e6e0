/* SPDX-License-Identifier: Apache-2.0 */
/* suggest.h – parameters that a running trial asks for. Pure. */
#ifndef CORE_SUGGEST_SUGGEST_H
#define CORE_SUGGEST_SUGGEST_H

#include "base/base.h"
#include "base/json.h"
#include "core/spec/space.h"
#include "core/spec/sweep_spec.h"

/* ---- open_space.c: grows an open space: the union of names, and the hull of ranges.
 * Pure.
 */

/* The next space of a sweep while it is put together. It borrows from the spec and from
 * each added parameter. */
struct space_draft {
    const struct sweep_spec *spec;
    struct space space;    /* only its parameters are valid */
    bool widens;           /* known ranges may become wider; true at first */
    struct strbuf changed; /* "space.lr, space.depth"; empty: nothing has changed */
};

void space_draft_init(struct space_draft *draft, const struct sweep_spec *spec);
void space_draft_fini(struct space_draft *draft);
#define AUTO_SPACE_DRAFT CLEANUP(space_draft_fini)

/* Adds the parameter, or widens the one of its name until that has all its values.
 * ERR_INVALID: the known one has another kind, scale or choices. ERR_UNSUPPORTED: the
 * space cannot hold it. Either leaves the draft unchanged. */
enum err_code
space_draft_add(struct space_draft *draft, const struct param *asked, struct err *err);

/* The spec's file with the drafted space (mem_free). */
enum err_code
space_draft_print(const struct space_draft *draft, char **text_out, struct err *err);

/* False for a closed space, and for a grid, whose cells are numbered in advance. */
bool open_space_grows(const struct sweep_spec *spec);

/* The spec's file with a space that also covers `params`, a JSON object of parameters
 * as for `winnow suggest`. *text_out (mem_free) is NULL if the space stays as it is. */
enum err_code open_space_extend(const struct sweep_spec *spec,
                                const json_t *params,
                                char **text_out,
                                struct err *err);

/* The file of `given` with the parameters and ranges that a sweep has `learned` since
 * it began with such a file (mem_free). NULL if there is nothing to keep. */
char *open_space_keep(const struct sweep_spec *given,
                      const struct space *learned) MUST_USE;

/* ---- taken_text.c: parses and prints one parameter and its value outside a sweep
 * file. Pure. Each parsed space has exactly one parameter. */

/* Parses a parameter in the syntax of a sweep file, or as JSON. The caller destroys
 * *space_out. */
enum err_code taken_parse_spec(const char *name,
                               const char *text,
                               struct space **space_out,
                               struct err *err);

/* Parses a value that the program chose itself. A number outside the range is accepted,
 * as in Optuna, and the range is widened to include it. */
enum err_code taken_parse_fixed(struct space *space,
                                const char *text,
                                double *v_out,
                                struct err *err);

/* Appends parameter i as canonical JSON, without `when`, `guess` and `grid`. */
void taken_print_spec(const struct space *space, size_t i, struct strbuf *out);

/* The value of a NOTE_TAKEN for parameter i (mem_free), see suggest_value.c. */
char *taken_print(const struct space *space, size_t i, double v) MUST_USE;

/* Parses the value of a NOTE_TAKEN. The caller destroys *space_out. */
enum err_code taken_parse(const char *name,
                          const char *text,
                          struct space **space_out,
                          double *v_out,
                          struct err *err);

/* JSON text for the parsers above (mem_free). Unlike json_dump_line it keeps 1.0 apart
 * from 1. */
char *taken_dump_json(json_t *json) MUST_USE;

/* ---- suggest_value.c: the value that a trial gets when it asks for a parameter at run
 * time
 * (`winnow suggest`, and `suggest` in ask-tell). Pure.
 *
 * In an open sweep, each parameter that an attempt takes is reported once, as a
 * NOTE_TAKEN. The note's value is YAML, so that choices keep their spelling, and its
 * "value" is always legal in its "spec":
 *
 *     {"spec":{"float":[1e-05,1.0],"scale":"log"},"value":0.003} */

struct sampler_registry;
struct sweep_spec;

struct taken_param {
    struct space *space; /* owned; has only this parameter, as it was asked for */
    double v;            /* internal value */
};

/* The parameters that one attempt has taken. Zeroed: none. */
struct taken_params {
    VEC(struct taken_param) items;
    size_t new_len; /* of these, how many the trial's space lacks */
};

void taken_params_fini(struct taken_params *taken);
/* NULL if the attempt has not asked for `name`. */
const struct taken_param *taken_params_find(const struct taken_params *taken,
                                            const char *name);

/* The attempt that asks. All borrowed. */
struct suggest_trial {
    const struct sweep_spec *spec; /* the revision that `x` belongs to */
    const double *x;               /* its assigned point */
    uint32_t number;               /* attempt_key.trial */
    const struct sampler_registry *samplers;
    struct taken_params *taken;
};

/* YAML or JSON texts. All borrowed. */
struct suggest_param {
    const char *name;
    const char *spec;  /* a parameter as in a sweep file */
    const char *fixed; /* a value that the program chose itself; NULL: none */
};

/* All owned. */
struct suggested_value {
    char *text;    /* as it would be passed in a command */
    char *json;    /* the same value as JSON */
    char *note;    /* value of the NOTE_TAKEN to report; NULL: nothing to report */
    char *warning; /* NULL: none */
};

void suggested_value_fini(struct suggested_value *value);

/* Returns the assigned value if it fits the requested range, and otherwise draws one.
 * The result depends only on the seed, the trial's number and point, and the attempt's
 * requests, so retries and repeated runs get the same values. A sweep that is not open
 * returns only the values of its declared parameters. After an error, `out` is
 * untouched. */
enum err_code suggest_value(const struct suggest_trial *trial,
                            const struct suggest_param *request,
                            struct suggested_value *out,
                            struct err *err);

/* ERR_INVALID unless both have the same kind, scale and choices. */
enum err_code suggest_check_same(const struct param *known,
                                 const struct param *asked,
                                 struct err *err);

#endif
