/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of client/init/ use. */
#ifndef CLIENT_INIT_INTERNAL_H
#define CLIENT_INIT_INTERNAL_H

#include "base/base.h"
#include "base/json.h"
#include "base/json_reader.h"
#include "base/sys/command.h"
#include "base/warn.h"
#include "client/init/init.h"
#include "core/spec/python_command.h"
#include "core/spec/range_text.h"
#include "package/python_code.h"

/* ---- given.c: matches the arguments in the user's command with the program's
 * settings. */

#define GIVEN_NO_SETTING SIZE_MAX

/* A flag with its values, or one other word. */
struct given_argument {
    char *const *words; /* in the user's command */
    size_t len;
    size_t setting;    /* index; GIVEN_NO_SETTING for a subcommand, `--` and `~key` */
    const char *value; /* owned by the settings; NULL: it has none */
    bool is_command;
    bool overridden; /* by a later occurrence */
};

struct given {
    VEC(struct given_argument) list;
    size_t commands; /* subcommands among them */
};

/* Marks the settings that the user gave, and makes their values the defaults. Adds
 * settings for unknown flags and for positional arguments, also the missing ones. */
void given_read(const struct program *program,
                const struct usage *usage,
                struct settings *settings,
                struct given *out);

/* The first argument if it may be a subcommand, or NULL. */
const char *given_first_word(const struct program *program);

/* ---- shell_line.c: what surrounds the program in the user's command: assignments, and
 * the other commands of a shell's line. Strings belong to the command or the draft. */

struct shell_line {
    char *const *words;            /* the program and its arguments */
    VEC(const char *) environment; /* NAME=VALUE */
    size_t outer_len;              /* how many of those precede the shell */
    VEC(const char *) shell;       /* `sh -c`; empty: there is no shell */
    struct str before, after;      /* the rest of the shell's line */
    VEC(char *) parsed;            /* the words between them */
    VEC(const char *) expanded;    /* those that the shell expands, as typed */
    VEC(const char *) patterns;    /* the assignments that have a placeholder */
    bool is_from_script;           /* it was the only command of a shell script */
};

/* The index of LINE in `sh -c LINE`; 0 for other commands. */
size_t shell_line_index(char *const *words);
/* Fills in a zeroed *line for the command, with Python or a range, that follows `skip`
 * others. If there is none, returns false, and only leading assignments are split off.
 */
bool shell_line_split(struct draft *draft,
                      char *const *command,
                      size_t skip,
                      struct shell_line *line);
/* Parses the next command from byte `from` on, and sets the text before and after it.
 */
bool shell_line_next(struct draft *draft,
                     struct shell_line *line,
                     struct str text,
                     size_t from);
void shell_line_fini(struct shell_line *line);
/* To be called before and after the program's command is drafted. */
void shell_line_begin(const struct shell_line *line, struct draft *draft);
void shell_line_end(const struct shell_line *line, struct draft *draft);
/* As draft_add_word, but a word that the shell expands stays unquoted. */
void shell_line_add_word(const struct shell_line *line,
                         struct draft *draft,
                         const char *word);

/* ---- inference: the state of one `winnow init`, and its steps in the order in which
 * infer.c takes them. Internal to this directory. Blocking. */

/* A range or a list in the user's command, or a value that must be set like one. */
struct command_range {
    size_t index; /* in the words of the shell_line */
    enum range_kind kind;
    const char *name;              /* "--lr" or "lr"; empty for a positional argument */
    const char *text;              /* "0.1..1" */
    struct str head;               /* the part of its word before the text */
    const char *tail;              /* and after it */
    struct command_range *earlier; /* another range in `head`, or NULL */
    const char *word;              /* with the first value in its place */
    const char *default_value;     /* the program's own; NULL: unknown */
    bool is_assignment;            /* NAME=RANGE */
    bool is_omitted;               /* the program does not get the word */
    bool is_embedded; /* it is not the whole value of one of the program's settings */
};

struct command_ranges {
    VEC(struct command_range) list;
    VEC(struct command_range) variables; /* their `index` is in the environment */
    VEC(char *) words;                   /* of the program */
};

/* How the program continues from a checkpoint. Strings may be NULL. */
struct resume {
    const char *mode;        /* the argument that turns resuming on */
    const char *path;        /* the argument that names the checkpoint */
    const char *from;        /* `run.resume_from` */
    const char *directory;   /* `run.checkpoint.path`, if the output is elsewhere */
    const char *epochs;      /* `run.epochs` */
    const char *epochs_flag; /* the setting that gives their number */
    bool is_requested;       /* by the user's command or a default */
    bool is_automatic;       /* it needs no further argument */
    bool needs_signal;       /* it has only Lightning's requeueing */
};

struct inference {
    struct infer_input input;
    struct infer_result *result;
    warn_fn *warn;
    struct shell_line line;
    struct program program;
    struct settings settings;
    struct usage usage; /* points into `help` or `source` */
    struct given given;
    struct command_ranges ranges;
    struct strbuf help;
    size_t script_positionals; /* the arguments in `usage` that a shell script names */
    struct strbuf source;
    struct strbuf wrapped; /* of the Python files that a shell script names */
    json_t *facts;         /* of a Python program; NULL for others */
    struct strbuf mlproject;
    struct inferred_objective objective;
    struct resume resume;
    struct draft draft;
    const char *plausible_guess; /* the one of its comments that stops no sweep */
    bool ignores_arguments;      /* the source does not read the command line */
    bool takes_no_assignments;   /* … or at least no NAME=VALUE in it */
    bool is_lightning_unstarted; /* a LightningCLI that failed; only its files are known
                                  */
    bool checks_sweep; /* the command is that of a sweep file, and nothing is drafted */
    bool is_hydra;
    bool drops_options; /* a shell script that does not pass them on */
    double grid_points; /* of the user's lists, if it needs no sampler */
    bool needs_sampler; /* the space has more than lists from the user's command */
    bool imports_dynamically;     /* so a trial may show more constants */
    bool uses_script_runner;      /* the command starts with `winnow script` */
    bool hydra_changes_directory; /* to the run directory, as before Hydra 1.2 */
    const char *config;        /* the file that each trial gets a copy of; NULL: none */
    bool config_in_place;      /* the copy replaces it in the trial's working copy */
    const char *shared_file;   /* that the source writes and reads back; NULL: none */
    const char *top, *workdir; /* `project.path`; `project.workdir` or NULL */
    VEC(const char *) metrics; /* items of `metrics`, as YAML */
};

/* command_ranges.c: replaces all that looks like a range, before the program is
 * inspected. */
void command_ranges_find(struct inference *init, bool has_entry_point);
/* Once the options are known, restores the values that the program takes as they are.
 */
void command_ranges_sort(struct inference *init);
/* Whether one of them has the setting's name, or the last part of that. */
bool command_ranges_name(const struct inference *init, const struct setting *setting);
/* Whether a NAME=RANGE that cannot be passed on matches none of the settings so far. */
bool command_ranges_lack_setting(const struct inference *init);
/* Once all settings are known, sets their `range`. */
enum err_code command_ranges_assign(struct inference *init, struct err *err);

/* Once the seed is known, does so for variables and embedded ranges. */
void command_ranges_add_placeholders(struct inference *init);

/* wrapper.c: makes the values that a shell script passes the defaults. */
void wrapper_read(struct inference *init);

/* seed_draft.c: passes `{seed}`. Unless the user lists seeds, it has its present value,
 * as it may also split the data. */
void seed_draft(struct inference *init);

/* observed.c: excludes the options that the trial never read. */
void observed_settings(struct inference *init);
/* Says so if there is a doubt that the parameter reaches the program. */
void observed_delivery(struct inference *init,
                       const struct setting *setting,
                       const char *parameter);
/* Adds `experiment` if the program calls mlflow.set_experiment. */
void observed_experiment(struct inference *init);
/* observed_objective.c: chooses among the reported metrics, and fills in the result's.
 * Returns whether a pruner has no curve to judge: the objective had one value, or those
 * of several fits. */
bool observed_objective(struct inference *init);
/* A metric's entry in the latest report that has it, or else the unread number of that
 * name; NULL if there is none. */
const json_t *observed_metric(const struct inference *init, const char *name);

/* inspect.c: the program and its arguments, for comments and messages. */
const char *inference_command(struct inference *init);
/* Finds the program's settings. It starts the program only to print its help. */
enum err_code inspect_program(struct inference *init, struct err *err);
/* Runs the user's command with one more argument; see program_help. */
enum err_code inspect_with(struct inference *init,
                           const char *word,
                           struct strbuf *out,
                           struct err *err);

/* constants.c: adds a script's constants, unless it has other hyperparameters. */
void constants_read(struct inference *init);
/* Whether the script has no parser, and lets another file overwrite its constants. */
bool constants_are_options(const struct inference *init);
/* Takes a notebook's code as the program's source. */
enum err_code constants_read_notebook(struct inference *init, struct err *err);

/* config_draft.c: adds the keys of the config file that the program reads. With `any`,
 * that need not have a known hyperparameter. */
void config_draft_read(struct inference *init, bool any);
/* Adds the key `config`. */
void config_draft_write(struct inference *init);
/* Whether the string names a YAML, JSON or TOML file. */
bool config_is_path(const char *text);

/* frameworks.c: completes the settings of a jsonargparse program. Returns false for
 * other programs. */
bool frameworks_read_jsonargparse(struct inference *init);
/* Adds the modules that `_target_` and `class_path` name to the source. */
void frameworks_read_classes(struct inference *init);
/* Assigns the settings that Hydra, Lightning and Hugging Face need in a sweep. */
void frameworks_prepare(struct inference *init);
/* Whether the command or its config file sets load_best_model_at_end. */
bool trainer_loads_best(const struct inference *init);

/* resume.c: sets `resume` and the result's `resumes`, before paths are assigned. */
void resume_find(struct inference *init);
/* Whether the script's text could load a checkpoint. Much faster than the probe. */
bool resume_is_conceivable(const struct program *program);
bool source_imports_local_module(const char *script, struct str text);
/* After paths are assigned: an existing checkpoint that all trials load, or NULL. */
const char *resume_find_leftover(struct inference *init);
/* Whether trials in one directory would load each other's checkpoints. */
bool resume_is_shared(struct inference *init);
/* Adds the review's line, and returns the first line of `run`, or "". */
const char *resume_draft(struct inference *init);

/* pruner_choice.c: the value of `stop`, for a program that prints a curve. */
const char *pruner_choice(struct inference *init);

/* outputs.c: if trials resume from an output outside the project, moves that into their
 * checkpoint directories, and sets `resume.directory`. */
void outputs_place_checkpoints(struct inference *init);
/* Gives each run its own output files. */
void outputs_separate(struct inference *init);
/* Appends the placeholders that make a path unique. */
const char *outputs_unique(struct inference *init, struct str base, char separator);

/* project_draft.c: sets `top` and `workdir` for the current directory. */
enum err_code project_draft_locate(struct inference *init, struct err *err);
/* Decides how trials run, and adds `project`. Each of `more_keys` ends in ", ". */
void project_draft(struct inference *init, const char *more_keys);

/* objective_draft.c: writes the objective and the metric source that reports it. */
void objective_draft(struct inference *init);
/* Replaces the objective that was inferred from the source. */
void objective_rename(struct inferred_objective *objective, const char *metric);
/* Adds `{KIND: DIRECTORY/BELOW}` to `metrics`. */
void objective_add_source(struct inference *init,
                          const char *kind,
                          const char *directory,
                          const char *below);

/* ---- command_draft.c: drafts the command and the search space of a sweep file from
 * the user's command and the program's settings. */

/* Fills in the command, the space and the result's list of settings. The
 * user's arguments keep their order and spelling; hyperparameters among them are
 * searched around the given value. */
enum err_code command_draft(struct inference *init, struct err *err);

/* The same for an entry point of an MLproject file, which has the command. */
enum err_code entry_draft(struct inference *init, struct err *err);

/* ---- default_guess.c: a program's default becomes the `guess` of a drafted parameter.
 */

/* Appends `range`, a parameter as YAML. It gets a `guess` if the default, spelled as
 * the program prints it, is one of its values; a value near it is never used instead.
 */
void default_guess_add(const char *range, struct str default_value, struct strbuf *out);

/* ---- entry_point.c: programs whose parameters are declared in a file: MLproject, and
 * the configuration of the `xgboost` program. */

/* Reads the parameters of one entry point, and appends its command. */
enum err_code mlproject_read(struct str text,
                             const char *source,
                             const char *entry,
                             struct settings *out,
                             struct strbuf *command,
                             struct err *err);

/* For `xgboost FILE name=value …`: reads the searchable parameters with the file's
 * values, and the evaluation metric. */
void xgboost_read(struct str config,
                  struct settings *out,
                  struct inferred_objective *objective);

/* ---- meaning.c: classifies a setting by its name, as a known hyperparameter or as one
 * that must not be searched. */

/* The kind of range that suits a hyperparameter. */
enum shape {
    SHAPE_RATE,    /* learning rate: log scale, rarely above 1 */
    SHAPE_DECAY,   /* weight decay: orders of magnitude, at most 1 */
    SHAPE_PENALTY, /* orders of magnitude */
    SHAPE_FACTOR,  /* from a third of the default to three times the default */
    SHAPE_DROP,    /* a fraction that is rarely above a half */
    SHAPE_SHARE,   /* from 0 to 1 */
    SHAPE_SAMPLE,  /* a fraction of rows or columns, where 1 is all */
    SHAPE_NEAR_1,  /* momentum, decay, discount */
    SHAPE_BATCH,   /* powers of two */
    SHAPE_WIDTH,   /* powers of two that divide among the attention heads */
    SHAPE_LAYERS,  /* a few layers */
    SHAPE_COUNT,   /* an integer from 1 */
    SHAPE_SPLIT,   /* an integer from 2 */
    SHAPE_CHOICE,  /* the choices that the program lists */
    SHAPE_SWITCH,  /* on and off */
    SHAPE_NR
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the columns of a table */
struct meaning {
    const char *names; /* patterns, separated by spaces */
    enum shape shape;
    double typical;      /* used if the default is unknown; 0: none */
    double reach;        /* a penalty is searched at least up to this; 0: no minimum */
    double default_max;  /* a greater default rules out this row; 0: no limit */
    const char *context; /* for an ambiguous name: see contains_any; NULL: not needed */
    const char *why;     /* why it starts unticked; NULL: it is searched */
    int priority;        /* if there are too many, higher ones are searched */
};

/* The hyperparameter that the name, or a description of a few words, stands for. NULL
 * if there is none, or if the name also refers to evaluation or logging. */
const struct meaning *meaning_find(const struct setting *setting);
/* Whether the name is a hyperparameter's in some context. */
bool meaning_is_known_name(const struct setting *setting);
/* Records what the libraries that the source uses imply for the settings. */
void meaning_apply_libraries(struct str source, struct settings *settings);
/* Why a setting of this name is not a hyperparameter; NULL if no reason is known. */
const char *meaning_excluded(const struct setting *setting);
/* Whether it controls the argument parser itself, as --help does. */
bool meaning_is_builtin(const struct setting *setting);
/* Whether the last part of its name, in snake case, matches one of the patterns. */
bool meaning_has_name(const struct setting *setting, const char *names);
/* Whether the last parts of both names are the same but for their spelling. */
bool meaning_is_same(const struct setting *a, const struct setting *b);

/* ---- probe.c: runs a module of python/winnow/_probe. Blocking. */

#define PROBE_TIMEOUT_MS 120000
/* A program that trains instead of printing its help must not fill the disk. */
#define HELP_FILE_BYTES_MAX ((uint64_t)64 * 1024 * 1024)

/* probe_copy.c: as command_run, but in a working copy. Restores the files that the
 * command replaces outside it. `command.environment` must not be NULL. */
enum err_code probe_in_copy(const struct program *program,
                            struct command command,
                            struct strbuf *output,
                            struct err *err);

/* As command_run, but a command that the program's `outputs` has is not run again. */
enum err_code probe_command(const struct program *program,
                            const struct command *command,
                            struct strbuf *output,
                            struct err *err);

/* ---- facts.c: reads the probe's description of a Python program. Missing keys are
 * read as NULL or false. */

/* For lists of strings. */
const char *facts_item(const json_t *facts, const char *key, size_t index);
bool facts_has(const json_t *facts, const char *key, struct str wanted);

/* Adds a parser's options. */
struct usage facts_read_parser(const json_t *parser, struct settings *out);
/* Adds the keys of wandb.config that are not settings yet. */
void facts_read_wandb(const json_t *keys, struct settings *out);
/* Completes the settings from their declarations. */
void facts_describe(struct inference *init);
/* Fills in `uses`, and excludes settings that the program overwrites or never reads. */
void facts_find_uses(struct inference *init);
/* The setting that the source calls so; NULL: none. */
const struct setting *facts_setting(const struct settings *settings, struct str name);
/* A path with the values that trials get for settings, and `*` for unknown parts. */
const char *facts_path(struct inference *init, const char *pattern);
/* The same for an item of "read" or "written". */
const char *facts_file(struct inference *init, const char *key, size_t index);

/* ---- search_range.c: decides whether a setting is searched, and in which range. */

enum range_action {
    RANGE_SEARCH,
    RANGE_OFFER, /* the user may tick it */
    RANGE_SKIP,  /* a value would not reach the program */
    RANGE_HIDE   /* not listed either, such as --help */
};

struct range_choice {
    enum range_action kind;
    const char *why;  /* it is not searched; borrowed, and may be NULL */
    int priority;     /* if there are too many, higher ones are searched */
    bool is_guess;    /* it is searched, although its meaning is doubtful */
    bool is_unlikely; /* its name is that of a seed, a path or the like */
};

/* Decides from the setting's name, type, default, choices and bounds. `value` must
 * be empty, and gets the range as YAML if there is one. */
struct range_choice search_range_choose(const struct setting *setting,
                                        struct strbuf *value);

/* Why a value would not reach the program; NULL if it would. */
const char *search_range_obstacle(const struct setting *setting);

/* The range around one default value of a setting that takes several. */
void search_range_for_number(const struct setting *setting,
                             struct str default_value,
                             struct strbuf *value);

/* Converts `LOW..HIGH [log|linear]` or `A,B,C` to YAML, if the setting can take that.
 */
enum err_code search_range_parse(const struct setting *setting,
                                 struct str text,
                                 struct strbuf *value,
                                 struct err *err);
/* The reverse, for the ranges of this file. Owned. */
char *search_range_text(const char *value) MUST_USE;

/* ---- settings_tree.c: flattens a config file into settings with dotted names. */

/* A document with more keys holds data. */
#define SETTINGS_TREE_MAX 3000

/* Adds a FORM_PLAIN setting for each scalar and list whose dotted name is a valid
 * parameter name. `source` names the text in errors. */
enum err_code settings_tree_parse(struct str text,
                                  const char *source,
                                  struct settings *out,
                                  struct err *err);
/* The same for a file. Blocking. */
enum err_code
settings_tree_load(const char *path, struct settings *out, struct err *err);

/* ---- source.c: decides from a script's source whether `--help` would print its
 * help or start its work. */

enum start_kind {
    START_HELP,         /* it prints its help before it does any work */
    START_NO_ARGUMENTS, /* it does not read its command line */
    START_NO_HELP,      /* it reads its command line, but has no --help */
    START_FIXED,        /* it parses a fixed list instead of its command line */
    START_WORKS_FIRST,  /* it trains or writes files before it parses */
    START_UNREADABLE,   /* Python cannot read it; `line` has the error */
    START_FIRE          /* Fire calls the function first, and prints help afterwards */
};

struct start {
    enum start_kind kind;
    struct str line; /* START_FIXED, START_WORKS_FIRST: the statement that shows it */
};

struct start facts_start(const json_t *facts);
/* For languages other than Python. */
struct start source_start_other(struct str source);

#endif
