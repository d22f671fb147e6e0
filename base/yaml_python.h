/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_python.h – reads YAML as Python programs do (PyYAML, which follows YAML 1.1). */
#ifndef BASE_YAML_PYTHON_H
#define BASE_YAML_PYTHON_H

#include "base/str.h"
#include "base/yaml.h"

/* As yaml_parse_aliases, but the standard tags (`!!float`, `!!str`, …) are applied and
 * the last of duplicate keys counts. Values are respelled so that the functions of
 * yaml.h give them Python's meaning: `yes` becomes `true` and `010` becomes `8`. Unlike
 * in PyYAML, `1e-5` is a number, as it is for Hydra and for W&B's server. */
enum err_code yaml_parse_python(struct str text,
                                const char *source_name,
                                struct yaml_node **root_out,
                                struct err *err);

/* For yaml.c: respells one scalar. `tag` is NULL, or a standard tag's name such as
 * "float". False if the tag is unknown or does not fit the text. */
bool yaml_resolve_python(struct yaml_node *node, const char *tag);

#endif
