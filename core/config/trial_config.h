/* SPDX-License-Identifier: Apache-2.0 */
/* trial_config.h – the contents of the files through which a trial gets its parameters.
 */
#ifndef CORE_CONFIG_TRIAL_CONFIG_H
#define CORE_CONFIG_TRIAL_CONFIG_H

#include "base/warn.h"
#include "core/config/config_merge.h"
#include "core/spec/spec_config.h"

/* Zeroed: none. Owns the names and values. */
struct config_changes {
    VEC(struct config_change) list;
};
void config_changes_fini(struct config_changes *changes);
#define AUTO_CONFIG_CHANGES CLEANUP(config_changes_fini)

/* Appends the changes of spec->config at the point x: the active parameters, and `set`.
 */
void trial_config_changes(const struct sweep_spec *spec,
                          const double *x,
                          const struct command_setting *setting,
                          struct config_changes *changes);

/* Appends the merged file. `base` are the bytes of the file at `path`. */
enum err_code trial_config_merge(const char *path,
                                 struct str base,
                                 const struct config_changes *changes,
                                 struct strbuf *out,
                                 struct err *err) MUST_USE;

/* Append `wandb.config` at the point x: as the file that W&B's agent names in
 * WANDB_SWEEP_PARAM_PATH, and as the one of its ${args_json_file}. Without a template,
 * or without `wandb`, that is all active parameters. */
void trial_config_wandb(const struct sweep_spec *spec,
                        const double *x,
                        const struct command_setting *setting,
                        struct strbuf *yaml,
                        struct strbuf *json);

/* Checks before any trial runs that spec->config can be merged into `base`, and warns
 * of likely mistakes. Of several errors all but the last go to `warn`, which may be
 * NULL. */
enum err_code config_check(const struct sweep_spec *spec,
                           struct str base,
                           warn_fn *warn,
                           struct err *err) MUST_USE;

#endif
