/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of client/convert/ use. */
#ifndef CLIENT_CONVERT_INTERNAL_H
#define CLIENT_CONVERT_INTERNAL_H

#include "base/json.h"
#include "base/json_reader.h"
#include "base/yaml.h"
#include "client/convert/convert.h"
#include "client/init/init.h"

/* ---- conversion.c: the state of one conversion, and the steps that all formats share.
 * After a refusal the converters may continue; their result is then discarded. Returned
 * strings live as long as the draft. */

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
    const char *note;         /* its text, which is repeated next to that parameter */
    const char *project_keys; /* for draft_add_project; may be NULL */
    bool grid;                /* the sweep is a grid search */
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
conversion_read(const char *path, struct yaml_node **out, struct err *err);
enum err_code conversion_parse(struct str text,
                               const char *source,
                               struct yaml_node **out,
                               struct err *err);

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

/* The same for `run`, with a GPU if the program with this source uses one. */
void conversion_add_run(struct conversion *c, struct strbuf *fields, struct str source);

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

/* ---- hydra_app.c: a Hydra application: its command, and what its source says about
 * its configs and its return value. The program is never run. Blocking. */

/* The draft owns the strings. */
struct hydra_app {
    struct inferred_objective objective;
    VEC(const char *) words;     /* the command without overrides and --multirun */
    VEC(const char *) overrides; /* of the command */
    struct strbuf source;        /* empty if it was not found */
    const char *config_root;     /* real path of the config directory; NULL: unknown */
    const char *extra_root;      /* the same for --config-dir */
    const char *config_name; /* of the primary config, without .yaml; NULL: unknown */
    bool name_given;         /* the command has --config-name */
    struct str body;         /* of the main function, in `source` */
    const char *returned; /* the expression that the main function returns, or NULL */
};

/* Reads a command that ends in NULL. */
void hydra_app_read(struct conversion *c, char *const *command, struct hydra_app *out);
/* Looks below the current directory for the one script that uses the request's file. */
bool hydra_app_find(struct conversion *c, struct hydra_app *out);
/* A zeroed one is allowed. */
void hydra_app_fini(struct hydra_app *app);

/* If the source does not show the config directory, takes the nearest one above the
 * request's file that has the primary config. */
void hydra_app_infer_root(struct conversion *c, struct hydra_app *app);

/* The name of the request's file as a config of the application, such as
 * "hparams_search/optuna"; NULL if it is not in a known config directory. */
const char *hydra_app_locate(struct conversion *c, const struct hydra_app *app);

/* ---- hydra: the parts of the Hydra converter. */

enum hydra_sweeper {
    SWEEPER_BASIC, /* Hydra's own: a grid */
    SWEEPER_OPTUNA,
    SWEEPER_OTHER
};

struct hydra {
    struct conversion *c;
    struct hydra_app app;
    enum hydra_sweeper sweeper;
    json_t
        *multirun; /* the answer of _probe/hydra_overrides.py; it owns the next two */
    json_t *settings; /* dotted path → a text or a list of texts; none is null */
    const json_t *overrides; /* that trials get, constants and sweeps */
};

/* Where a file's sweeper settings belong: "" if they are below `hydra.sweeper`, "hydra"
 * if below `sweeper`, "hydra.sweeper" if at the top. NULL: it has none. */
const char *hydra_sweeper_package(const struct yaml_node *root);

/* Sets `multirun`, or refuses. `root` is as for convert_hydra. Blocking. */
void hydra_read_multirun(struct hydra *h, const struct yaml_node *root);

bool hydra_is_interval(const json_t *override);
/* Adds a swept override to the space and to the command. */
void hydra_add_sweep(struct hydra *h, const json_t *sweep);

/* Finds the objectives, and adds to the command what makes a trial print them. */
void hydra_add_objectives(struct hydra *h);

/* ---- literal.c: prints the values of other tools' files as YAML, JSON or Python. */

enum literal_style {
    LITERAL_YAML, /* in flow style */
    LITERAL_JSON, /* as Python's json.dumps */
    LITERAL_REPR, /* as Python's repr */
    LITERAL_STR   /* as Python's str */
};

const char *literal_text(struct conversion *c,
                         const struct yaml_node *node,
                         enum literal_style style);
const char *
literal_string(struct conversion *c, const char *text, enum literal_style style);

const char *literal_float(struct conversion *c, double value, enum literal_style style);

/* Whether the value can be a choice: a scalar or a list of scalars, whose numbers are
 * finite and, if they are integers, have at most 64 bits. */
bool literal_is_choice(const struct yaml_node *node);

/* ---- range.c: converts the distributions of other tools to the ranges and choices of
 * a sweep file. No value of the result is outside the given bounds. Each function
 * returns the parameter's YAML, or NULL after a refusal, and reports differences under
 * `name`.
 */

/* Both bounds are inclusive. */
struct range {
    double low, high;
    bool log;             /* log-uniform */
    bool integer;         /* its values are passed as integers */
    double step;          /* for range_steps and range_multiples */
    double center, sigma; /* of a normal distribution, as in core/spec/prior.h */
};

/* All numbers, or all integers, between the bounds. */
const char *range_plain(struct conversion *c, const char *name, struct range range);

/* low, low + step, … as far as `high`, which is a value only if `inclusive`. With a
 * negative step, `low` is the larger bound. */
const char *
range_steps(struct conversion *c, const char *name, struct range range, bool inclusive);

/* The values of round(x / step) * step for x between the bounds. Those beyond a bound
 * are replaced by the bound if `clipped`, and are otherwise left out. They are integers
 * if all are whole. */
const char *range_multiples(struct conversion *c,
                            const char *name,
                            struct range range,
                            bool clipped);

/* The range from exp(low) to exp(high), on a log scale. */
struct range range_from_exponents(double low, double high);
/* Three deviations around mu of a normal distribution, or with `log` a log-normal one.
 */
struct range range_from_normal(
    struct conversion *c, const char *name, double mu, double sigma, bool log);

/* Choices as YAML; the strings are borrowed. */
struct choices {
    VEC(const char *) list;
    VEC(double) weights; /* empty: all are 1 */
};
/* The choices; the weights of duplicates are added up. Frees the lists. */
const char *
range_choices(struct conversion *c, const char *name, struct choices *choices);

/* A number as YAML; with `integer` it has no fraction, and otherwise reads as a float.
 */
const char *range_number(struct conversion *c, double value, bool integer);

/* ---- wandb: the parts of the W&B converter. */

/* An entry of `wandb.config`: a parameter of the sweep file, a constant that cannot be
 * a choice, or a dict of further entries. The draft owns the memory. */
struct wandb_entry {
    const char *key;
    const char *param;                /* its name in the sweep file, or NULL */
    const struct yaml_node *constant; /* or NULL */
    struct wandb_entry *entries;      /* of a dict, in the file's order */
    size_t len;
    size_t booleans; /* choices of the parameter that are true or false */
    size_t others;   /* its other choices */
    bool number;     /* the parameter is a range */
};

/* Adds `parameters` to the space and the `wandb` key to the file. Returns the dict. */
struct wandb_entry wandb_add_space(struct conversion *c,
                                   const struct yaml_node *parameters);

/* The entry's value with placeholders for its parameters: for LITERAL_YAML as part of
 * the `wandb` key, otherwise as part of a command template. */
const char *wandb_template(struct conversion *c,
                           const struct wandb_entry *entry,
                           enum literal_style style);

/* Adds the command as W&B's agent builds it. */
void wandb_add_command(struct conversion *c,
                       const struct yaml_node *root,
                       const struct wandb_entry *config);

#endif
