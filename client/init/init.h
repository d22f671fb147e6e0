/* SPDX-License-Identifier: Apache-2.0 */
/* init.h – drafts a sweep file for a program. */
#ifndef CLIENT_INIT_INIT_H
#define CLIENT_INIT_INIT_H

#include "base/base.h"
#include "base/json.h"
#include "base/pattern.h"
#include "base/warn.h"
#include "base/yaml.h"

/* ---- distribution.c: prints numbers for sweep files, and reads optional YAML nodes.
 */

void number_print(double value, struct strbuf *out);
/* Rounds to significant digits. */
double number_round(double value, int digits);

/* A key's value; NULL also if the node is NULL or not a map. */
const struct yaml_node *node_get(const struct yaml_node *node, const char *key);
/* The node's string, or `otherwise`. */
const char *node_text(const struct yaml_node *node, const char *otherwise);

/* ---- draft.c: builds a sweep file with comments. Values are passed as YAML
 * (draft_text quotes a string); other strings are quoted here. Strings are copied
 * unless a function notes otherwise. */

/* Marks comments that the user must review. */
#define DRAFT_CHECK "CHECK: "

struct draft_row {
    const char *name;
    const char *value; /* YAML */
    const char *note;  /* "": none */
    const char *axis;  /* a parameter's values as a key of `matrix`; NULL: it is none */
};

struct draft {
    struct arena texts;
    const char *name;                /* of the sweep */
    const char *metric;              /* the objective; NULL: a key has `objectives` */
    const char *goal;                /* min or max */
    const char *read;                /* objective.read */
    VEC(const char *) title;         /* paragraphs of the comment at the top */
    VEC(const char *) command_notes; /* paragraphs above the command */
    VEC(const char *) words; /* of the command, quoted; none: it has no command */
    VEC(const char *) objective_notes; /* paragraphs above the objective */
    VEC(struct draft_row) space;
    VEC(struct draft_row) after_space;    /* other top-level keys */
    VEC(struct draft_row) before_command; /* likewise */
    bool is_fixed;  /* without parameters, it has no space rather than an open one */
    bool keeps_all; /* it is no search, so the files of every trial matter */
};

void draft_init(struct draft *draft);
/* Accepts a zeroed struct. */
void draft_fini(struct draft *draft);

/* A copy that lives as long as the draft. */
const char *draft_keep(struct draft *draft, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* The same for a string as a YAML scalar, quoted if necessary. */
const char *draft_text(struct draft *draft, const char *text);

/* Derives the sweep's name from a path: its last component without the extension. */
void draft_set_name(struct draft *draft, const char *text);

/* Appends a literal argument to the command. */
void draft_add_word(struct draft *draft, struct str word);
/* The same, but its braces are placeholders. */
void draft_add_pattern(struct draft *draft, const char *word);
/* Appends an argument with placeholders in braces; it is not quoted. */
void draft_add_template(struct draft *draft, const char *word);

/* Whether the name is reserved or collides with another parameter. */
bool draft_is_taken(const struct draft *draft, const char *name);
/* Adds a parameter and returns its name in the file: invalid characters become `_`,
 * and a name that is taken gets a number. */
const char *draft_add_param(struct draft *draft,
                            struct str name,
                            const char *value,
                            const char *note);

/* Adds a top-level key after the space. The strings are not copied. */
void draft_add_key(struct draft *draft,
                   const char *name,
                   const char *value,
                   const char *note);
/* Adds `project`, and `keep_files` for isolated trials. Each of `keys` ends in ", ". */
void draft_add_project(struct draft *draft, const char *keys, bool is_isolated);

/* Appends the file. */
void draft_print(const struct draft *draft, struct strbuf *out);
/* Moves the parameters that have an `axis` from the space to `matrix`. */
void draft_make_matrix(struct draft *draft);
/* Whether the text of a file has this paragraph of `title`. */
bool draft_has_title(struct str text, const char *title);

/* ---- find.c: one-off regular expression searches and bracket matching in short
 * strings. */

/* Searches from byte `from`. The pattern must be a valid literal. Without a match,
 * returns false and leaves *out unchanged. */
bool find_from(const char *pattern,
               struct str text,
               size_t from,
               struct pattern_match *out);
bool find(const char *pattern, struct str text, struct pattern_match *out);
/* Whether the pattern matches. */
bool finds(const char *pattern, struct str text);

/* For a pattern that is applied to many lines: compiling costs far more than a search.
 */
struct pattern *find_compile(const char *pattern) MUST_USE;
void find_cleanup(struct pattern **pattern);
#define AUTO_COMPILED CLEANUP(find_cleanup)
/* Moves *match to the next match; start with a zeroed one. */
bool find_next(struct pattern *pattern, struct str text, struct pattern_match *match);

/* Whether the text contains one of the strings that `|` separates in `parts`. */
bool contains_any(struct str text, const char *parts);
/* The first occurrence of a whole identifier from byte `from` on, or text.len. */
size_t find_word(struct str text, struct str word, size_t from);

/* The line that contains byte `at`. */
struct str find_line_at(struct str source, size_t at);

/* Replaces each `from` with `to`. */
void replace_char(char *text, char from, char to);

/* The bracket that closes the one at `at` ([, (, { or <), or text.len. Brackets within
 * quotes do not count. */
size_t find_closing(struct str text, size_t at);

/* ---- script.c: `winnow script`, which sets the constants of a script or notebook. */

struct command_template;

/* Replaces this process; `words` follow `winnow script`. Returns only errors. */
enum err_code script_exec(char *const *words, struct err *err);
/* Writes the trial's source, with its values, to the new `path`. The result has `path`,
 * the `command` that runs it, the data that is only `linked`, and perhaps a file that
 * has `changed` since, or the path of a `config` that the caller must write. */
enum err_code script_copy(const json_t *sweep,
                          const json_t *trial,
                          const char *path,
                          json_t **out,
                          struct err *err);
/* Fails if the command sets a name that matches no constant, or several. Blocking. */
enum err_code script_check(const struct command_template *command,
                           const char *folder,
                           struct err *err);

/* ---- settings.c: a program's command-line settings, as found in its --help output,
 * its source or a configuration file. */

#define SETTING_CHOICES_MAX 64

enum setting_type {
    SETTING_ANY, /* unknown */
    SETTING_INT,
    SETTING_FLOAT,
    SETTING_BOOL,
    SETTING_TEXT,
    SETTING_PATH,
    SETTING_TYPE_NR
};

/* How it is written on the command line. */
enum setting_form {
    FORM_JOINED, /* --lr=0.1 */
    FORM_APART,  /* -c 1 */
    FORM_SWITCH, /* --nesterov, or nothing */
    FORM_PLAIN,  /* lr=0.1 */
    FORM_ENTRY, /* not at all: it arrives by MLproject, a config file or wandb.config */
    FORM_POSITIONAL /* 0.1 */
};

/* Strings are owned by the `struct settings`, and not NULL unless noted. */
struct setting {
    const char *flag;    /* "--lr", or "lr" if it is not an option */
    const char *off;     /* "--no-bias", which undoes a switch; NULL: there is none */
    const char *metavar; /* placeholder for the value: "LR" */
    const char *description;   /* from --help */
    const char *default_value; /* NULL: unknown, or none */
    const char *aliases; /* all its flags, quoted: "-b", "--batch"; NULL: not known */
    const char *dest; /* the attribute that the source declares for it; may be NULL */
    const char *uses; /* lines of the source that mention it */
    const char *key;  /* its key in the config file; NULL: none */
    const char *override; /* the user's argument that sets the key too; may be NULL */
    const char *excluded; /* why it must not be searched; NULL: decided by name */
    const char *doubt;    /* why it starts unticked; NULL: decided by name */
    const char *assigned; /* a value, with placeholders, that trials get; NULL: none */
    const char *range;    /* as typed in the user's command; NULL: none */
    const char *choices[SETTING_CHOICES_MAX];
    size_t choices_len;
    size_t commands_after; /* subcommands that must follow it */
    enum setting_type type;
    enum setting_form form;
    double low, high;   /* bounds; NAN: unknown */
    double multiple_of; /* a layer's width must be a multiple of this; 0: any */
    bool untyped;       /* `type` only describes the default: 0 may stand for 0.0 */
    bool takes_rest;    /* consumes all arguments after it */
    bool always_true;   /* parses "False" as true, so it cannot be searched */
    bool many;          /* several values, each a word of its own */
    bool spreads; /* instead of `many`, if one choice of `range` is several values */
    bool appends; /* every occurrence counts, not only the last */
    bool abbreviates;   /* a unique prefix of its flag is accepted */
    bool no_effect;     /* a switch that only sets the default value */
    bool constant;      /* a literal in the source, which `winnow script` sets */
    bool is_axis;       /* its values are compared, not tuned */
    bool is_undeclared; /* it is known only from the user's command */
    bool required;
    bool given; /* is in the user's command; `default_value` is the value */
};

/* For meaning_has_name: the settings that say how long a training is. */
#define LENGTH_NAMES                                                                   \
    "epoch *epochs* nepoch n_epoch num_epoch max_epoch *iterations *iters *iter "      \
    "*rounds "                                                                         \
    "*timesteps updates *episodes steps max_steps total_steps num_steps n_steps "      \
    "*train_steps *training_steps"

struct settings {
    struct arena texts;
    VEC(struct setting) list;
};

void settings_init(struct settings *settings);
/* Accepts a zeroed struct. */
void settings_fini(struct settings *settings);
#define AUTO_SETTINGS CLEANUP(settings_fini)

/* A copy that lives as long as the settings. */
const char *settings_keep(struct settings *settings, struct str text);
/* A setting of which only the flag is known. */
struct setting setting_named(struct settings *settings, struct str flag);
/* Appends it unless its flag exists. The pointer is valid until the next call. */
struct setting *settings_add(struct settings *settings, const struct setting *setting);
/* By its flag or its `off`; NULL: none. */
struct setting *settings_find(const struct settings *settings, struct str flag);
/* The same, or else by an alias or an abbreviation, as the program would. */
struct setting *settings_resolve(const struct settings *settings, struct str flag);

/* The last part of a dotted name, without leading dashes: "lr" for "--optim.lr". */
struct str setting_leaf(const struct setting *setting);
/* The name that the source uses for it: "batch_size" for "--batch-size". Owned. */
char *setting_identifier(const struct setting *setting) MUST_USE;
/* Whether it is written with a flag. */
bool setting_is_option(const struct setting *setting);

/* Splits "[64, 32]", "(0.9, 0.999)", "64,32" or "a b" into trimmed, unquoted parts.
 * Returns their number, at most `max`. */
size_t setting_parts(struct str text, struct str *parts, size_t max);

/* Sets the default; None, null and "" mean that there is none. */
void setting_set_default(struct settings *owner,
                         struct setting *setting,
                         struct str text);

/* ---- help_text.c: parses the output of --help. */

/* Longer output is truncated. */
#define HELP_BYTES_MAX ((size_t)1024 * 1024)

/* Appends the text without colours, box drawing and tabs, preserving the columns. */
void help_clean(struct str text, struct strbuf *out);

/* Adds the options that a cleaned text lists: argparse, click and typer, absl, gflags,
 * R's optparse, cxxopts, CLI11, boost, and what people write by hand in such a form. */
void help_read(struct str text, struct settings *out);

/* Reads default, type, choices and bounds from one option's description.
 * takes_value: the option has a value even without a metavar. */
void help_describe(struct settings *owner, struct setting *setting, bool takes_value);

/* Reads Hydra's nested `name: value` lines. Returns false if the text is not from
 * Hydra. */
bool help_read_hydra(struct str text, struct settings *out);

/* Reads the next line such as "model: cnn, mlp" of Hydra's configuration groups, and
 * advances *rest. */
bool help_next_hydra_group(struct str *rest, struct str *name, struct str *options);

/* The text after "usage:" up to the next empty line or heading; may be empty. */
struct str help_usage_line(struct str text);

/* The arguments that the usage line requires. */
#define USAGE_WORDS_MAX 8
struct usage {
    struct str words[USAGE_WORDS_MAX]; /* positional arguments, as "data" */
    size_t words_len;
    struct str program; /* the program's name or title, and its subcommands */
    bool command;       /* a subcommand is required: `train.py fit` */
};
/* Marks required options and returns the other arguments, as views into the text. */
struct usage help_usage(struct str text, struct settings *settings);

/* ---- command_ranges.c: the range or list in a word of the user's command. Without
 * one, the empty end of the word. */
struct str command_range_in(struct str word);

/* ---- infer.c: drafts a sweep file from the command that runs a program. Blocking. */

/* Agents measure it. */
#define RUN_TIME_METRIC "system/wall_seconds"

/* What keeps the files of trials apart. */
enum isolation {
    ISOLATION_AUTO,
    ISOLATION_COPIES,
    ISOLATION_ALONE
};

struct infer_input {
    char *const *command; /* NULL-terminated, not empty */
    const char *title;    /* the file's first comment; may be NULL */
    const char *file;     /* that the caller will write; "-": standard output */
    size_t gpus;          /* of this machine */
    bool is_tried;        /* the caller runs the program */
    bool is_reviewed; /* the user will be asked, so nothing needs to be searched yet */
    bool may_ask;     /* about a doubtful objective */
    const json_t *reports; /* of up to two trials, see `needs_trial`; or NULL */
    json_t *outputs;       /* see struct program */
    json_t *writes;        /* of all trials, see outside_writes_create; or NULL */
    json_t *refused_lists; /* keys: those of infer_refused_list; or NULL */
    bool never_resumes;    /* even if the program could */

    /* What the user has stated or answered. */
    const char *name;   /* of the sweep; may be NULL */
    const char *metric; /* the objective; may be NULL */
    bool has_goal, max;
    const char *read;     /* may be NULL */
    const char *fidelity; /* the name of a parameter; may be NULL */
    json_t
        *settings; /* by flag: whether it is searched, or its range as typed; or NULL */
    enum isolation isolation;
    uint32_t trials;   /* the budget; 0: not stated */
    int64_t time_ms;   /* likewise */
    bool is_confirmed; /* the remaining guesses are right */
};

/* Where a setting comes in the review. */
enum setting_rank {
    SETTING_SEARCHED,
    SETTING_LIKELY,   /* a known hyperparameter, or a number in the user's command */
    SETTING_POSSIBLE, /* of unknown meaning */
    SETTING_UNLIKELY, /* such as a seed */
    SETTING_OTHER,    /* without a range, such as a path */
    SETTING_RANK_NR
};

/* Zeroed: empty. */
struct infer_result {
    char *text;      /* a sweep file, which is valid if something is searched */
    char *flat_text; /* the same with the matrix as part of the space, for one trial */
    char *searched;  /* names of parameters, separated by commas */
    struct sweep_spec *spec; /* of `flat_text`; NULL if nothing is searched */
    uint64_t cells;          /* 1 without a matrix */
    json_t *notes;           /* sentences for the review */
    json_t *checks;          /* DRAFT_CHECK comments, but for plausible guesses */
    json_t *whole_lists; /* texts with commas that are passed as one value, in doubt */
    bool has_ranges;     /* in the user's command */
    /* By name, the objective and then its alternatives: {line, read}, and {value, min,
     * max, count} if a trial reported it. Empty if none was found. */
    json_t *metrics;
    /* By flag: {name, rank, range, default, note, guess, unreachable}. */
    json_t *settings;
    char *shared_file; /* that trials would write even from copies; NULL: none */
    char *too_large;   /* a directory that copies could only link to; NULL: none */
    bool is_alone, is_in_place; /* how trials run */
    bool resumes;               /* interrupted trials do */
    bool max;
    bool is_metric_known, is_goal_known; /* or else guessed */
    bool needs_answer; /* the guess of the objective is not even plausible */
    bool is_cut_short; /* the trial was, so the program may report and write more */
    bool needs_trial; /* the first trial pointed to a metric source that it did not read
                       */
};
void infer_result_fini(struct infer_result *result);
/* NULL if no objective was found. */
const char *infer_result_metric(const struct infer_result *result);
/* The one of `whole_lists` that a failed trial's error quotes; NULL: none. */
const char *infer_refused_list(const struct infer_result *result, const json_t *report);

/* Inspects the command, and replaces *result. `warn` may be NULL, but not `err`. */
enum err_code infer_sweep_file(struct infer_input input,
                               warn_fn *warn,
                               struct infer_result *result,
                               struct err *err);

/* What the source of a sweep's command shows, seen from the current directory. */
struct resume_faults {
    char *leftover;      /* a checkpoint that it loads if it exists; owned, or NULL */
    bool resumes;        /* from a path in its working directory that trials share */
    bool repeats_epochs; /* it trains all of them again after resuming */
};

/* It does not run the program. */
struct resume_faults infer_resume_faults(char *const *command) MUST_USE;

/* ---- backup.c: directories that hold users' files at DIRECTORY/REAL_PATH. `paths` is
 * an object whose keys are real paths. *dir_out is absolute and owned. */

/* Creates ./.winnow for files that stay, and hides it from git. */
void own_directory_keep(void);
enum err_code backup_create(char **dir_out, struct err *err);
/* Creates one with copies of these files. */
enum err_code backup_save(json_t *paths, char **dir_out, struct err *err);
/* Moves the files back, and adds them to `paths`. Removes the directory, or warns
 * that it still has the only copy of something. */
enum err_code
backup_restore(const char *dir, json_t *paths, warn_fn *warn, struct err *err);

/* ---- probe_copy.c: creates a temporary directory in which to try a program. */

enum err_code try_directory_create(char **dir_out, struct err *err);

/* ---- program.c: runs a program with --help, and finds its source. Blocking. */

/* The user's command. The first `len` words start the program; the rest are its
 * arguments. */
struct program {
    char *const *words; /* ends in NULL */
    size_t len;
    json_t *outputs; /* an object that remembers what its runs printed; may be NULL */
    const char *const *environment; /* NAME=VALUE, for its runs */
    size_t environment_len;
    /* The project, in a copy of which it is started, and the current directory below
     * that. Without `top`, probes must only read the program. */
    const char *top, *workdir;
    warn_fn *warn; /* needed with `top` */
    size_t
        launcher_len; /* words, such as `uv run`, that probe_run puts before Python */
};

/* Runs a module of python/winnow/_probe.
 * Uses the command's interpreter, or else python3. `arguments` begins with the module's
 * name and ends in NULL; `input` is its standard input. Errors are command_run's. */
enum err_code probe_run(const struct program *program,
                        const char *const *arguments,
                        struct str input,
                        json_t **out,
                        struct err *err);

/* How many words of a command run its program: 3 of `python -u train.py --lr 1`, 1 of
 * `./train`. */
size_t program_len(char *const *words);

struct help_request {
    const char *word; /* appended to the command, usually --help */
    bool bare;        /* omit the user's arguments */
    bool narrow;      /* on a wide terminal, tyro prints groups side by side */
    int64_t timeout_ms;
};

/* Runs the command without a terminal, and appends its cleaned output (help_text.c).
 * ERR_TIMEOUT: it did not exit; ERR_STATE: it failed, possibly after printing its
 * usage; ERR_NOTFOUND: there is no such program. */
enum err_code program_help(const struct program *program,
                           const struct help_request *request,
                           struct strbuf *out,
                           struct err *err);

/* The Python file that the command runs. Owned; NULL for other programs. */
char *program_python_file(const struct program *program) MUST_USE;
/* Whether the program is interpreted rather than compiled. */
bool program_is_script(const struct program *program);
/* Also true for a shell script that only wraps a Python script. */
bool program_is_python(const struct program *program);
/* Whether it is a local script whose source cannot be read. */
bool program_is_unreadable(const struct program *program);
/* Whether it is an executable that contains the word, as it does its options' names. */
bool program_contains(const struct program *program, struct str word);

/* Appends the program's source, if it is found. For Python, that is one statement a
 * line of the script, of `modules` (separated by spaces) and of their local imports,
 * and the result is a new reference to its facts (_probe/describe.py). Otherwise it is
 * NULL. */
json_t *program_source(const struct program *program,
                       const char *modules,
                       struct strbuf *out) MUST_USE;
/* Runs a Python script as far as its parser, and describes that (_probe/parsers.py). */
enum err_code
program_parser(const struct program *program, json_t **out, struct err *err);

/* ---- source.c: finds options in languages other than Python, and metric names in all.
 */

/* Total size of the source that is read. */
#define SOURCE_BYTES_MAX ((size_t)4 * 1024 * 1024)

/* Adds the options that the source declares, for a program that is not started or
 * fails. */
struct usage source_read(struct str source, struct settings *out);
/* Sets the choices from a list of literals. */
void source_read_choices(struct settings *owner,
                         struct setting *setting,
                         struct str list);
/* Fills in defaults, types and choices that are not known yet. */
void source_describe(struct str source, struct settings *settings);

/* Whether it mentions CUDA, or uses a library that takes a GPU by itself. */
bool source_uses_gpu(struct str source);
/* The GPUs for a program that does: one for each process of its launcher, if there are
 * that many. */
size_t command_count_gpus(const char *const *words, size_t len, size_t available);
/* Both, seen from the current directory; 0: none. `is_certain` skips the first. */
size_t infer_gpus(char *const *command, bool is_certain, size_t available);
/* For a program that does, where there is none to request. */
#define NO_GPU_NOTE "for a GPU, add `resources: {gpus: 1}` under `run`"

/* Where a program reports a metric. Of two equally good metrics, the later one wins. */
enum metric_origin {
    ORIGIN_UNKNOWN, /* its name occurs in the source, but not in a logging call */
    ORIGIN_CSV,
    ORIGIN_TENSORBOARD,
    ORIGIN_LIGHTNING,
    ORIGIN_WANDB,
    ORIGIN_OUTPUT, /* also MLflow, which needs no metric source */
    ORIGIN_NR
};

/* The metric that is most likely the objective. */
struct inferred_objective {
    char metric[128]; /* "": none was found */
    enum metric_origin origin;
    bool max;          /* greater is better */
    bool goal_known;   /* from something other than the metric's name */
    bool sure;         /* a validation or test metric, or the only one */
    bool is_contested; /* the trial showed another that may as well be the result */
    char pattern[320]; /* that reads it from the output; "": none is needed */
    char others[256];  /* other metrics, separated by ", " */
};
struct inferred_objective source_objective(struct str source, const json_t *facts);
/* Whether a ModelCheckpoint keeps the best model by this metric, and by no other. */
bool source_monitors(struct str source, const char *metric);

/* ---- sweep_check.c: validates a drafted sweep file as `winnow plan` does. */

/* `mlproject` is the project's MLproject file, or empty. *err includes the position. */
enum err_code sweep_check(struct str text, struct str mlproject, struct err *err);
/* The same; *out is owned. */
enum err_code sweep_check_parse(struct str text,
                                struct str mlproject,
                                struct sweep_spec **out,
                                struct err *err);

#endif
