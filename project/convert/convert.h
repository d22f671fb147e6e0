/* SPDX-License-Identifier: Apache-2.0 */
/* convert.h – converts the sweep configurations of W&B and NNI to sweep files. */
#ifndef PROJECT_CONVERT_CONVERT_H
#define PROJECT_CONVERT_CONVERT_H

#include "base/strbuf.h"
#include "base/vec.h"
#include "base/warn.h"
#include "base/yaml.h"
#include "project/infer/draft.h"

/* Describes a file of another tool, as "a W&B sweep configuration"; NULL if the text is
 * in no such format. */
const char *config_format_name(struct str text);

/* Appends the sweep file for the file at `path` ("-": standard input). `warn` gets each
 * setting that has no equivalent. The result may need edits; see sweep_check. */
enum err_code convert_file(const char *path,
                           warn_fn *warn,
                           struct strbuf *out,
                           struct err *err) MUST_USE;

/* ---- the converters ---- */

/* Descriptions of the settings that have no equivalent. */
struct convert_warnings {
    VEC(const char *) list; /* owned by the draft */
};

void convert_wandb(const struct yaml_node *root,
                   struct draft *draft,
                   struct convert_warnings *warnings);
/* space: the map of parameters; config: NULL for a search_space.json alone. */
void convert_nni(const struct yaml_node *space,
                 const struct yaml_node *config,
                 struct draft *draft,
                 struct convert_warnings *warnings);

#endif
