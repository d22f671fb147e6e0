/* SPDX-License-Identifier: Apache-2.0 */
/* settings_tree.h – flattens a YAML or JSON document into settings with dotted names.
 */
#ifndef CLIENT_INIT_SETTINGS_TREE_H
#define CLIENT_INIT_SETTINGS_TREE_H

#include "base/err.h"
#include "client/init/settings.h"

/* A document with more keys holds data. */
#define SETTINGS_TREE_MAX 3000

/* Adds a FORM_PLAIN setting for each scalar and list whose dotted name is a valid
 * parameter name. `source` names the text in errors. */
enum err_code settings_tree_parse(struct str text,
                                  const char *source,
                                  struct settings *out,
                                  struct err *err) MUST_USE;
/* The same for a file. Blocking. */
enum err_code
settings_tree_load(const char *path, struct settings *out, struct err *err) MUST_USE;

#endif
