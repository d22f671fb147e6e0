/* SPDX-License-Identifier: Apache-2.0 */
/* spec.h – parts of a sweep file that other modules use; sweep_spec.h has the whole
 * file. Pure. */
#ifndef CORE_SPEC_SPEC_H
#define CORE_SPEC_SPEC_H

#include "base/base.h"
#include "base/yaml.h"
#include "core/reduce.h"
#include "core/spec/space.h"
#include "core/value.h"

/* ---- gpu share: arithmetic of trials that share a GPU.
 *
 * A trial with `gpus: 0.25` is assigned one device, like a trial with `gpus: 1`, so
 * records and messages need nothing new. Its `share` is how many of the device's
 * GPU_PARTS it takes. A share of 0 means whole devices. */

/* Four decimals, as in Ray and HyperQueue. */
#define GPU_PARTS 10000u

/* What a trial takes of each of its devices. */
static inline uint32_t gpu_parts(uint32_t share)
{
    return share > 0 ? share : GPU_PARTS;
}

/* What it takes of all together, for comparing needs. */
static inline uint64_t gpu_amount(uint32_t gpus, uint32_t share)
{
    return (uint64_t)gpus * gpu_parts(share);
}

/* Trials that fit on so many idle devices; gpus > 0. */
static inline uint64_t gpu_trials_on(uint64_t devices, uint32_t gpus, uint32_t share)
{
    return devices / gpus * (GPU_PARTS / gpu_parts(share));
}

/* Devices that so many trials need. */
static inline uint64_t gpu_devices_for(uint64_t trials, uint32_t gpus, uint32_t share)
{
    uint32_t per_device = GPU_PARTS / gpu_parts(share);
    return (trials + per_device - 1) / per_device * gpus;
}

/* ---- guess.c: the point that the guesses of a space describe.
 *
 * A sweep's first trial is at spec->guess (NULL: there is none). Parameters without a
 * guess are drawn there, so it is the user's own setting only if guess_is_complete. An
 * edit that adds or changes a guess queues the new point. To find the trial of the
 * guess, take the first one whose point satisfies guess_matches; its "created" event
 * has "guess": true. */

/* Some parameter that is active at x has a guess, and all such are at their guess. */
bool guess_matches(const struct space *space, const double *x);

/* Every parameter that is active at x has a guess. */
bool guess_is_complete(const struct space *space, const double *x);

/* `to` has a guess that `from` does not have for the parameter of that name. */
bool guess_is_new(const struct space *from, const struct space *to);

/* How the missing values of a point are drawn. */
struct point_draw {
    uint64_t seed;
    uint64_t stream; /* different streams give different values */
    bool on_grid;    /* only values that a grid visits */
};

/* Makes an allowed, pruned point of `given`, which has a legal value or NaN for each
 * parameter: NaN is replaced by a random value, and at least one given value stays
 * active. False: no such point was found, and x_out is the last one that was tried.
 * The result is the same on every machine; stored sweeps depend on it. */
MUST_USE
bool point_complete(const struct space *space,
                    const double *given,
                    struct point_draw draw,
                    double *x_out);

/* Index of the first value of x that a grid does not visit; -1: x is a cell. */
int32_t point_off_grid(const struct space *space, const double *x);

/* The same values, and the same inactive parameters. */
bool point_equals(const struct space *space, const double *a, const double *b);

/* ---- input_spec.c: `inputs` of a sweep file: data that is identified by its content.
 *
 * Before a sweep is submitted, the client pins each input: it adds the hash, and what
 * agents need to fetch the data, to the file's text. */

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

struct input_list {
    struct input_spec *ptr;
    size_t len;
};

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
/* What was read before a fault stays in the list. */
void spec_read_inputs(struct spec_item item, struct input_list *list);
/* Parses only `inputs` of a sweep file. */
MUST_USE
enum err_code
input_list_of_text(const char *text, struct input_list *list_out, struct err *err);
/* NULL if no input has this name. `list` may be NULL. */
const struct input_spec *input_list_find(const struct input_list *list,
                                         struct str name);
/* Appends the value of `inputs`: `{raw: {path: …}, …}`. */
void input_list_print(const struct input_list *list, struct strbuf *out);
void input_list_fini(struct input_list *list);

/* ---- linear.c: linear relations between numeric parameters.
 *
 * Forbidding `a > b`, `a + b + c != 1` or `2 * a > b + 3` constrains a weighted sum.
 * Samplers use that to construct allowed points directly. */

struct expr;
struct space;

struct linear_term {
    uint32_t param;
    double by; /* not 0 */
};

/* The sum of by * value over the terms is `is` (equal), below it (strict), or at most
 * that. */
struct linear {
    struct linear_term *terms; /* each parameter once; owned */
    size_t len;                /* at least 1 */
    double is;
    bool equal;
    bool strict;
};

/* What must hold where the expression is not true. False: it says no such thing. */
bool linear_read(const struct expr *expr,
                 const struct space *space,
                 struct linear *linear_out);
void linear_fini(struct linear *linear);

/* ---- spec_read.c: typed reading of YAML nodes for sweep files and MLproject files. An
 * error has the position, the value found and the value expected.
 *
 * Errors are collected and reading continues, so a section needs no checks between its
 * keys:
 *
 *     struct spec_map map = spec_map(item);
 *     spec_u32(spec_key(&map, "trials"), 1, TRIALS_MAX, &budget->trials);
 *     spec_duration(spec_key(&map, "time"), &budget->time_ms);
 *     spec_map_end(&map);
 *
 * The first error is the one reported. A function that returns bool returns true if the
 * value is present and valid, and otherwise leaves its output unchanged. An absent
 * value is not an error. */

/* Errors in the order in which they are reported. Zeroed: none. */
#define SPEC_FAULTS_MAX 16
struct spec_faults {
    struct err list[SPEC_FAULTS_MAX]; /* the first ones */
    size_t len;                       /* of all, also of those that are not kept */
};

/* Gives the first fault, or ERR_OK. */
MUST_USE
enum err_code spec_faults_first(const struct spec_faults *faults, struct err *err);

struct spec_reader {
    const char *source; /* the file's name, for messages */
    struct str text;    /* its bytes, to find columns inside a scalar; may be empty */
    struct spec_faults *faults;
    bool old_rules;           /* see struct space */
    bool previous_algorithms; /* before SWEEP_RULES 3, see sampler_ops.previous */
    uint32_t rules;           /* SWEEP_RULES that decide the spelling of values */
    const struct input_list *inputs; /* that templates may name; may be NULL */
};

/* A value in the file, and what messages call it: "budget.trials". */
struct spec_item {
    const struct spec_reader *r;
    const struct yaml_node *node; /* NULL: not given */
    const char *in;               /* the map's name; NULL: it has none */
    const char *name;             /* NULL: the whole file */
};

static inline struct spec_item
spec_item(const struct spec_reader *r, const struct yaml_node *node, const char *name)
{
    return (struct spec_item){ .r = r, .node = node, .name = name };
}

/* Another node under the same name, such as an item of a list. */
static inline struct spec_item spec_at(struct spec_item item,
                                       const struct yaml_node *node)
{
    item.node = node;
    return item;
}

/* The value of a key of a map, which messages call by the key alone. */
struct spec_item spec_get(struct spec_item map, const char *key);

/* The value at a dotted path such as "run.retry.oom", or NULL. */
const struct yaml_node *spec_find(const struct yaml_node *root, const char *path);

/* Is there, and more than an empty value or `null`. */
bool spec_has_value(struct spec_item item);
/* Is this one word. */
bool spec_is(struct spec_item item, const char *word);

/* "budget.trials"; gives buf. */
const char *spec_name(struct spec_item item, char buf[ERR_MSG_SIZE]);
/* "'abc'", "a list", "a map" or "nothing", cut to fit. Gives buf. */
#define SPEC_DESCRIBE_SIZE 64
const char *spec_describe(const struct yaml_node *node, char buf[SPEC_DESCRIBE_SIZE]);

/* ---- faults; all of them give false ---- */

/* At the item, with ERR_INVALID. */
bool spec_fail(struct spec_item item, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* At byte `offset` of the scalar's text, as far as that can be found in the file; else
 * at the scalar. */
bool spec_fail_at(struct spec_item item, size_t offset, const char *msg);
/* Adds an error from other code, with or without a position. */
bool spec_fail_as(const struct spec_reader *r, const struct err *fault);
/* Unknown `kind` 'text', with the nearest candidate or all of them. */
bool spec_unknown(struct spec_item item,
                  const char *kind,
                  const char *const *candidates,
                  size_t candidates_len);

/* ---- maps ---- */

#define SPEC_KEYS_MAX   48
#define SPEC_NEEDED_MAX 8
struct spec_map {
    struct spec_item item; /* its node is NULL also when it is no map */
    bool plain;            /* messages call values by their keys alone; may be set */
    /* private */
    char name[ERR_MSG_SIZE];
    size_t faults_before;
    const char *keys[SPEC_KEYS_MAX]; /* that were asked for */
    size_t keys_len;
    struct {
        const char *key;
        size_t fault; /* which one says so */
    } missing[SPEC_NEEDED_MAX];
    size_t missing_len;
};

/* Other things than maps are a fault. */
struct spec_map spec_map(struct spec_item item);
/* Good as long as the struct spec_map. */
struct spec_item spec_key(struct spec_map *map, const char *key);
/* One that must be there; `hint` is the end of the message: "'name' is missing<hint>".
 */
struct spec_item spec_need(struct spec_map *map, const char *key, const char *hint);
/* Nothing was wrong since spec_map. */
bool spec_map_is_good(const struct spec_map *map);
/* Rejects keys that were not read. An unknown key is reported before the map's other
 * errors, since it may be the misspelling of a missing one. Returns spec_map_is_good.
 */
bool spec_map_end(struct spec_map *map);

/* The same for keys that are known beforehand: true when it is a map that has no
 * others. */
bool spec_known_keys(struct spec_item item, const char *const *keys, size_t keys_len);

/* ---- values ---- */

/* A list; its items are read with spec_at. */
bool spec_list(struct spec_item item, size_t len_max);
/* Text of a scalar that is not null; borrowed from the node. */
bool spec_text(struct spec_item item, const char **out);
/* A finite number. */
bool spec_f64(struct spec_item item, double *out);
bool spec_u32(struct spec_item item, uint32_t min, uint32_t max, uint32_t *out);
bool spec_bool(struct spec_item item, bool *out);
/* A size with a unit. */
void spec_size(struct spec_item item, uint64_t *bytes_out);
/* A duration with a unit, above 0. */
bool spec_duration(struct spec_item item, int64_t *ms_out);
/* A typed scalar: boolean, integer, finite float or string (borrowed from the node). */
bool spec_value(struct spec_item item, struct value *out);
/* What a parameter may be: such a scalar, null, or a list of them, whose text `list`
 * keeps. */
bool spec_choice(struct spec_item item, struct strbuf *list, struct value *out);
/* Appends a valid choice that is not a string as it was typed. A list stays JSON, so
 * items that JSON spells differently (True, 007, .5) get their canonical text. */
void spec_print_spelling(struct spec_item item, struct strbuf *out);
/* The index of one of the words; else `preset`. */
size_t spec_word(struct spec_item item,
                 const char *const *words,
                 size_t words_len,
                 size_t preset);

/* ---- what several sections have ---- */

struct pattern;
/* Compiles the scalar, which pattern_destroy frees. */
bool spec_pattern(struct spec_item item, struct pattern **out);
/* One of the parts between slashes is "..". */
bool spec_path_climbs(const char *path);

/* ---- pool_spec.c: the settings of a pool: its batch system, and the number and size
 * of its jobs. `pools` in a sweep file is a list of them; `winnow pool add` and the
 * store use a map with the same keys. Pure. */

/* Pools of one sweep file. */
#define POOLS_MAX 16
/* Words for the site's own command. */
#define POOL_ARGS_MAX 64
/* Of one option, such as all hosts: it becomes a variable of a program. */
#define POOL_OPTION_BYTES_MAX 65536

/* What only one kind of site has: PARTITION=short. */
struct pool_option {
    char *name, *value;
};

struct pool_spec {
    char *name; /* its kind's, unless it is given */
    char *kind; /* slurm, kubernetes, …, or the path of a program of the site's */
    uint32_t max_jobs;    /* at once */
    uint32_t max_waiting; /* of those, in the queue; 0: no limit */
    uint32_t slots;  /* trials at once in a job; 0: as many as its machine has room for
                      */
    int64_t time_ms; /* of a job; 0: as long as the site gives by itself */
    int64_t lead_ms; /* trials are signalled so long before its end; 0: the default */
    int64_t idle_ms; /* an agent without a trial ends after this */
    char *before;    /* shell lines that run first in each job; NULL: none */
    char **args;     /* for the site's own command */
    size_t args_len;
    struct pool_option *options;
    size_t options_len;
};

/* A map, or only the word for its kind. Gives NULL when something is wrong with it. */
struct pool_spec *pool_spec_read(struct spec_item item);
/* The same from a text, as pool_spec_print makes it. */
enum err_code pool_spec_parse(const char *text,
                              const char *source,
                              struct pool_spec **out,
                              struct err *err) MUST_USE;
/* The key of any kind of pool that equals `name` or is spelled most like it; static.
 * NULL: none is close. */
const char *pool_spec_nearest_key(struct str name);
/* As a map on one line, with all defaults filled in. */
void pool_spec_print(const struct pool_spec *spec, struct strbuf *out);
/* Whether its jobs see the same files as the command that submits them. */
bool pool_spec_shares_files(const struct pool_spec *spec);
/* The argument by which its jobs request GPUs, borrowed; NULL: none does. */
const char *pool_spec_gpu_argument(const struct pool_spec *spec);
/* Why some of a job's GPUs stay idle, and the remedy, as the end of a warning; owned.
 * NULL: `slots` trials with `trial_gpus` each (spec.h) use all of them. */
char *pool_idle_gpus(uint32_t job_gpus,
                     uint32_t slots,
                     uint32_t trial_gpus,
                     uint32_t gpu_share) MUST_USE;
void pool_spec_destroy(struct pool_spec *spec);
void pool_spec_cleanup(struct pool_spec **spec);
#define AUTO_POOL_SPEC CLEANUP(pool_spec_cleanup)

/* ---- spec_experiment.c: the MLflow experiment that a sweep file names. */

/* sweep_spec.experiment of a file, without checking the rest of it. Owned; NULL for the
 * default experiment, and if the text is not YAML. */
char *spec_experiment_of(const char *text) MUST_USE;

/* ---- spec_facts.c: what queries need of a sweep file that was accepted before. */

struct sweep_facts {
    bool has_objective;
    enum objective_read read; /* of the first objective */
    uint64_t seed;
    bool is_grid;
    uint32_t usual_runs; /* the most runs that `repeats` gives a trial */
    bool has_keep_rule;  /* `keep_files`, or `keep` in `artifacts` */
};
/* Validates nothing and needs no registry. NULL gives the defaults. */
struct sweep_facts sweep_facts_of(const char *text);

/* ---- spec_keys.c: the properties of sweep-file keys. spec_keys.def has the table. */

enum spec_key_flag {
    /* Edits of the key, and of the keys below it: */
    KEY_PROGRAM = 1u << 0,   /* may change what trials compute */
    KEY_LIMIT = 1u << 1,     /* are allowed in another user's sweep */
    KEY_RESUMES = 1u << 2,   /* may come with a larger budget for a finished sweep */
    KEY_SAME_STEP = 1u << 3, /* keep the sweep as the result of its workflow step */

    /* In a workflow, the key: */
    KEY_ONE_STEP = 1u << 4,    /* is allowed only inside a step */
    KEY_ALL_STEPS = 1u << 5,   /* may also be at the top, for all steps */
    KEY_PARAM_STEPS = 1u << 6, /* likewise, for steps with parameters */
    KEY_SWEEP_STEPS = 1u << 7, /* likewise, for sweeps */

    KEY_COMPLETED = 1u << 8,       /* shell completion offers it for `edit` */
    KEY_NOT_SENT = 1u << 9,        /* agents do not need it, and older ones reject it */
    KEY_NOT_REPRODUCED = 1u << 10, /* the reproduction of a trial drops it */
    KEY_RARE = 1u << 11,           /* errors list it after the other known keys */
};

#define SPEC_KEY_ROWS_MAX 96
struct spec_key_names {
    const char *ptr[SPEC_KEY_ROWS_MAX]; /* dotted, static */
    size_t len;
};

/* The keys that have any of the flags, in the order of the table. */
struct spec_key_names spec_keys_with(unsigned flags);

/* ---- spec_param.c: reading one parameter of a sweep file. */

/* Reads everything but name and `when` into *param, one of the space's, which has no
 * more than that yet; what was read before a fault stays in *param and is freed with
 * its space. The item is called by the parameter's name. */
void spec_read_param(struct spec_item item,
                     const struct space *space,
                     struct param *param);

/* Gives the values of parameter i, which was read from `item` without errors, the
 * spelling of the file. */
void spec_read_spelling(struct spec_item item, struct space *space, size_t i);

/* 12345e6 is probably a commit, and 100e6 a number. */
#define HASH_CHARS_MIN 6u

/* True for a list of choices like [5000, 1e4, 2.5e5]: integers, some with an exponent.
 * They are passed as digits, because options such as --steps accept nothing else. */
bool spec_lists_counts(const struct yaml_node *list, uint32_t rules);

/* ---- spec_reproduce.c: the sweep file that reproduces one trial of another sweep. */

struct spec_reproduce {
    const char *text;   /* the file that the trial ran with */
    const char *name;   /* of its sweep */
    uint32_t number;    /* core/repeat.h: also of a further run */
    const char *run_id; /* of the trial */
    const char *point;  /* its parameters as one mapping of YAML */
};

/* The same file with only that point and its seed: no sampler, pruner or notifications,
 * and a tag that names the original. Free *text_out with mem_free. */
enum err_code spec_reproduce_text(const struct spec_reproduce *of,
                                  char **text_out,
                                  struct err *err) MUST_USE;

struct sweep_spec;
/* The run number behind {trial} and WINNOW_TRIAL. A reproduction is trial 0 of its own
 * sweep, but its program must see the number of the original. */
uint32_t spec_number_for_program(const struct sweep_spec *spec, uint32_t number);

/* Whether trials may compute something else after these keys have changed. `keys` is a
 * list as sweep_spec_diff writes it. */
bool spec_keys_change_program(const char *keys);

/* ---- spec_secret.c: a sweep file without the password of its project.
 *
 * Only the submitting client needs the password, to fetch the project. It is never
 * stored, shown or sent to agents. */

/* The text without name and password in `project.git`, and in URLs that stand in
 * comments; mem_free. What a command needs is left alone. Text that is no YAML comes
 * back as it is. */
char *spec_text_without_secret(const char *text, size_t len) MUST_USE;

/* ---- spec_space.c: reading `space` of a sweep file and what excludes points of it. */

/* Reads the `space` map and, from the file it is in, `forbid`, `order` and `sum` into a
 * space, with names, bounds, conditions and their order checked. Freed with
 * space_destroy; NULL when something is wrong with it or it is not given. */
struct space *spec_read_space(struct spec_item item, struct spec_map *file);

/* Whether values are passed as typed. `key` is the file's `spelling`; if that is
 * absent, the rules of its reader decide. */
bool spec_keeps_spelling(struct spec_item key);

/* ---- spec_warnings.c: warnings about a valid sweep file. Only newly submitted files
 * are checked, so stored sweeps keep their meaning. */

struct spec_warnings {
    struct spec_faults slips; /* certainly unintended: comments, typographic quotes */
    struct spec_faults hints; /* possibly intended: $HOME, ~, 007 */
};

/* The text must be valid for sweep_spec_parse. */
void spec_find_warnings(const char *text,
                        size_t len,
                        const char *source,
                        struct spec_warnings *out);

/* Whether one of the hints would ask for the key `spelling`. */
bool spec_lacks_spelling_key(const char *text, size_t len);

#endif
