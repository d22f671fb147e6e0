/* SPDX-License-Identifier: Apache-2.0 */
/* convert.h – sweep files of other tools. */
#ifndef PROJECT_CONVERT_CONVERT_H
#define PROJECT_CONVERT_CONVERT_H

#include "base/strbuf.h"
#include "base/vec.h"
#include "base/yaml.h"
#include "project/infer/draft.h"

enum foreign {
    FOREIGN_NONE,
    FOREIGN_WANDB,     /* `sweep.yaml` of W&B */
    FOREIGN_NNI_SPACE, /* `search_space.json` of NNI */
    FOREIGN_NNI        /* its `config.yml` */
};

/* Parses one: YAML with aliases, or JSON. */
enum err_code foreign_parse(struct str text,
                            const char *source,
                            struct yaml_node **out,
                            struct err *err) MUST_USE;
/* Whose file this is. */
enum foreign foreign_of(const struct yaml_node *root);
/* The same of a text, in words: "a sweep of W&B"; NULL: of none that is known. */
const char *foreign_name(struct str text);

/* What is lost on the way. */
struct losses {
    VEC(const char *) list; /* owned by the draft */
};

void convert_wandb(const struct yaml_node *root,
                   struct draft *draft,
                   struct losses *losses);
/* space: the map of parameters; config: NULL for a search_space.json alone. */
void convert_nni(const struct yaml_node *space,
                 const struct yaml_node *config,
                 struct draft *draft,
                 struct losses *losses);

#endif
