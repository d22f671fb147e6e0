/* SPDX-License-Identifier: Apache-2.0 */
/* inference.h – the state of one `winnow init`, and its steps in the order in which
 * infer.c takes them. Internal to this directory. Blocking. */
#ifndef CLIENT_INIT_INFERENCE_H
#define CLIENT_INIT_INFERENCE_H

#include "base/warn.h"
#include "client/init/draft.h"
#include "client/init/given.h"
#include "client/init/source.h"

/* Names the files of one attempt. The trial's number alone would recur in other sweeps,
 * repeats and attempts. */
#define ATTEMPT_NAME      "{trial}-{run_id}-{attempt}"
#define ATTEMPT_DIRECTORY "outputs/" ATTEMPT_NAME

struct inference {
    const char *file; /* "-": standard output */
    warn_fn *warn;
    struct program program;
    struct settings settings;
    struct usage usage; /* points into `help` or `source` */
    struct given given;
    struct strbuf help;
    struct strbuf source;
    struct strbuf mlproject;
    struct inferred_objective objective;
    struct draft draft;
    bool ignores_arguments;      /* the source does not read the command line */
    bool is_lightning_unstarted; /* a LightningCLI that failed; only its files are known
                                  */
    bool is_hydra;
    bool hydra_changes_directory; /* to the run directory, as before Hydra 1.2 */
    const char *config;        /* the file that each trial gets a copy of; NULL: none */
    bool config_in_place;      /* the copy replaces it in the trial's working copy */
    bool copy_project;         /* write `copy: true` */
    VEC(const char *) metrics; /* items of `metrics`, as YAML */
};

/* inspect.c: the command as it was typed, for comments and messages. */
const char *inference_command(struct inference *init);
/* Finds the program's settings. It starts the program only to print its help. */
enum err_code inspect_program(struct inference *init, struct err *err) MUST_USE;
/* Runs the user's command with one more argument; see program_help. */
enum err_code inspect_with(struct inference *init,
                           const char *word,
                           struct strbuf *out,
                           struct err *err) MUST_USE;

/* config_draft.c: adds the keys of the config file that the program reads. */
void config_draft_read(struct inference *init);
/* Adds the key `config`. */
void config_draft_write(struct inference *init);
/* Whether the string names a YAML or JSON file. */
bool config_is_path(const char *text);

/* frameworks.c: completes the settings of a jsonargparse program. Returns false for
 * other programs. */
bool frameworks_read_jsonargparse(struct inference *init);
/* Adds the modules that `_target_` and `class_path` name to the source. */
void frameworks_read_classes(struct inference *init);
/* Assigns the settings that Hydra, Lightning and Hugging Face need in a sweep. */
void frameworks_prepare(struct inference *init);

/* outputs.c: gives each attempt its own output files. */
void outputs_separate(struct inference *init);

/* objective_draft.c: writes the objective and the metric source that reports it. */
void objective_draft(struct inference *init);
/* Adds `{KIND: DIRECTORY/BELOW}` to `metrics`. */
void objective_add_source(struct inference *init,
                          const char *kind,
                          const char *directory,
                          const char *below);

#endif
