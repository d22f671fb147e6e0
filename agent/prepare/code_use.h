/* SPDX-License-Identifier: Apache-2.0 */
/* code_use.h – finds which of a project's files its sweeps may use. Blocking.
 *
 * A script is used if a sweep file or a used file imports or names it. Names are
 * compared by their words, which also finds those that a program puts together. */
#ifndef AGENT_PREPARE_CODE_USE_H
#define AGENT_PREPARE_CODE_USE_H

#include "agent/prepare/code_files.h"
#include "base/json.h"
#include "core/spec/sweep_spec.h"
#include "package/package.h"

/* In the directory that ends the command of an Optuna sweep. For each path that the
 * script reads or names, it has {is_output?, stored?, loaded?, is_reread?, digest?}.
 * All trials run the stored version, and those in place the loaded one unless they read
 * the file again. A version is a hash or {text}. Only the objective's data files have a
 * digest. */
#define OPTUNA_INPUT_LIST "inputs.json"
/* Reruns of trials get the loaded texts, unless that directory has this file. */
#define OPTUNA_CURRENT_MARK "current"
/* Has a line with the Unix time in milliseconds whenever the script's callbacks start,
 * and with its negative when they end. */
#define OPTUNA_CALLBACK_TIMES "callback-times"
/* Has a line with the real path of each output that the script's driver has seen a
 * trial write. The driver knows whether trials may share it. */
#define OPTUNA_CHECKED_FILES "checked-files"

/* Of a file in that directory. Empty for other sweeps. */
char *optuna_sweep_path(const struct sweep_spec *spec, const char *name);

/* Starts zeroed. The maps are sets of hashes. */
struct code_use {
    struct map_u64 sweeps, words;
    struct map_u64 names;   /* the words in imports and in paths of scripts */
    bool computes_names;    /* so any word may name a script */
    bool has_unknown_start; /* a sweep names no script, so it may run any of them */
};

bool code_use_has_sweep(const struct code_use *use, const char *sweep_text);
void code_use_add_sweep(struct code_use *use,
                        const char *sweep_text,
                        const code_paths *paths);
/* Reads a used file. False if that fails. */
bool code_use_add_file(struct code_use *use,
                       const char *path,
                       struct blob_hash *hash_out);
/* Reads all files that the sweeps lead to. */
void code_use_follow(struct code_use *use, const char *root, const code_paths *paths);
bool code_use_covers(const struct code_use *use, const char *path);
/* Whether the used files have all words of the path. */
bool code_use_names(const struct code_use *use, const char *path);
void code_use_fini(struct code_use *use);

/* Ignores comments and layout in YAML and JSON, which it removes from `text`. */
void code_hash(const char *path, struct strbuf *text, struct blob_hash *out);
/* The same for what `winnow optuna` notes: a hash, or {text}. False if it is neither.
 */
bool code_hash_of_version(const char *path,
                          const json_t *version,
                          struct blob_hash *out);

#endif
