/* SPDX-License-Identifier: Apache-2.0 */
/* config_merge.h – sets values in a config file by editing its text, so that everything
 * else stays byte for byte as it is. Only the named values change, with one exception:
 * aliases of a named value itself (`lr: &lr 0.1`) follow it. */
#ifndef CORE_CONFIG_CONFIG_MERGE_H
#define CORE_CONFIG_CONFIG_MERGE_H

#include "core/config/config_file.h"

/* What happens if the file does not have a name. */
enum config_missing {
    CONFIG_MISSING_FAILS,
    CONFIG_MISSING_ADDED,
    CONFIG_MISSING_SKIPPED /* also if the name is that of a map */
};

struct config_change {
    char *name;  /* dotted */
    char *value; /* as for config_literal */
    enum config_missing missing;
};

/* Changes the file in memory. After an error it can only be closed. */
enum err_code config_merge(struct config_file *file,
                           const struct config_change *changes,
                           size_t len,
                           struct err *err) MUST_USE;

/* One of the tags of YAML's own types, such as !!float. */
bool config_tag_is_standard(struct str tag);

#endif
