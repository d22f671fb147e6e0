/* SPDX-License-Identifier: Apache-2.0 */
/* lineage.h – prints the response of the `lineage` query as trees, for `winnow lineage`
 * and `winnow models show`. */
#ifndef CLI_MLFLOW_LINEAGE_H
#define CLI_MLFLOW_LINEAGE_H

#include "base/strbuf.h"
#include "serving/registry/registry.h"

/* Runs the query for a model version. */
enum err_code lineage_of_version(struct look *look,
                                 const struct model_ref *ref,
                                 json_t **out,
                                 struct err *err);

/* Appends one line that describes a node. */
void lineage_add_node(const json_t *node, struct strbuf *out);
/* Appends one direction of a subject under a heading; nothing if it has no rows. */
void lineage_add_tree(const json_t *subject, bool upstream, struct strbuf *out);

#endif
