/* SPDX-License-Identifier: Apache-2.0 */
/* command.h – a command line with places for parameters, and its expansion to argv.
 *
 * Made from `command:` of a sweep file (a string split as a POSIX shell splits words,
 * or a list) or from the command of an MLproject entry point. Only {name:args} makes
 * several words of a value, and where that word is text for a shell (`bash -c TEXT`),
 * quoted there.
 */
#ifndef CORE_SPEC_COMMAND_H
#define CORE_SPEC_COMMAND_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/strbuf.h"
#include "core/spec/space.h"

struct command_template;
struct spec_item;
struct spec_reader;

/* The trial's words: argv[0..argc), argv[argc] == NULL. One allocation. */
struct argv {
    char **words;
    size_t len;
};

/* Parses `command:`. Names are checked against the space, and conditional parameters
 * must appear in [ … ]. This function and the next two return NULL after recording an
 * error in the reader. */
struct command_template *command_parse(struct spec_item item,
                                       const struct space *space);

/* From an MLproject file (the reader's text and source) and an entry point's name:
 * declared parameters take the space's values, else their defaults; space parameters
 * that the entry point does not declare are appended as `--name value`. Missing values
 * are all named in one error. */
struct command_template *command_from_mlproject(const struct spec_reader *reader,
                                                const char *entry,
                                                const struct space *space);

/* A project without an MLproject file has its scripts for entry points: .py, .sh, .R.
 * command_from_script takes only names for which command_is_script is true. */
bool command_is_script(const char *entry);
struct command_template *command_from_script(const struct spec_reader *reader,
                                             const char *entry,
                                             const struct space *space);

void command_destroy(struct command_template *command);

/* The template's words before expansion, brackets among them; borrowed. */
size_t command_words_len(const struct command_template *command);
const char *command_word(const struct command_template *command, size_t i);

/* Rewrites a command line so that appended arguments reach its program, see
 * shell_arguments.h. */
enum err_code command_line_forward(struct strbuf *line, struct err *err);
/* The error of that for a parsed command. */
enum err_code command_check_forward(const struct command_template *command,
                                    struct err *err);

/* True when both were made of the same words and would expand alike. */
bool command_eq(const struct command_template *a, const struct command_template *b);

/* Names that a command may use besides parameters; a parameter of the same name wins.
 * X(SUFFIX, "name") */
#define PLACEHOLDERS(X)                                                                \
    X(SEED, "seed")                                                                    \
    X(TRIAL, "trial")                                                                  \
    X(REPEAT, "repeat")                                                                \
    X(ATTEMPT, "attempt")                                                              \
    X(PORT, "port")                                                                    \
    X(RUN_ID, "run_id")                                                                \
    X(ARTIFACTS, "artifacts")                                                          \
    X(CHECKPOINT_DIR, "checkpoint_dir")                                                \
    X(CONFIG, "config")                                                                \
    X(ARGS_JSON_FILE, "args_json_file")                                                \
    X(MODEL_FILE, "model_file")                                                        \
    X(LATEST_CHECKPOINT, "latest_checkpoint")
#define PLACEHOLDER_ENUM(suffix, name) PLACEHOLDER_##suffix,
enum placeholder {
    PLACEHOLDER_NONE,
    PLACEHOLDERS(PLACEHOLDER_ENUM) PLACEHOLDER_NR
};
/* PLACEHOLDER_NONE if no placeholder has this name. */
enum placeholder placeholder_find(struct str name);

/* `param` is an index in the space. */
bool command_uses_param(const struct command_template *command, size_t param);
/* `input` is an index in the sweep's inputs. */
bool command_uses_input(const struct command_template *command, size_t input);
bool command_uses(const struct command_template *command, enum placeholder placeholder);

/* Removes the `--name value` words that were appended to an entry point for the
 * parameters that it does not declare. */
void command_drop_appended(struct command_template *command);

/* What a command depends on besides its trial's point. A placeholder whose value is
 * unknown (NULL, or attempt or port 0), as in a preview, stays in the command as
 * `{name}`. */
struct command_setting {
    const char *folder; /* relative values of type `path` are put behind it; NULL: left
                           as they are */
    uint32_t seed;
    uint32_t number; /* of the run (core/repeat.h), for {trial} and {repeat} */
    uint32_t attempt;
    uint16_t port;
    const char *run_id;
    const char *artifacts;
    const char *checkpoint_dir;
    const char *latest_checkpoint; /* NULL: it is empty, and drops its optional group */
    const char *model_file;        /* of the trial that is continued */
    const char *config;
    const char *args_json_file;
    const char *const *inputs; /* the path of each input, in the order of the file */
};

/* Fills in the point x; `setting` may be NULL. The result is the caller's: free with
 * argv_fini. ERR_TOOBIG when it would not fit COMMAND_BYTES_MAX; ERR_INVALID when a
 * value could be code for a shell in the command. */
enum err_code command_expand(const struct command_template *command,
                             const struct space *space,
                             const double *x,
                             const struct command_setting *setting,
                             struct argv *argv_out,
                             struct err *err);

void argv_fini(struct argv *argv);

/* Appends the files that must be there for a trial at x (NULL: for any trial), each
 * with a NUL behind it: an entry point that is a script, and values of type `path`.
 * Relative to the project. */
void command_files(const struct command_template *command,
                   const struct space *space,
                   const double *x,
                   struct strbuf *out);

#endif
