/* SPDX-License-Identifier: Apache-2.0 */
/* convert.c – tells other tools' files from sweep files. Owns nothing. */
#include "project/convert/convert.h"

#include <string.h>

#include "base/mem.h"
#include "project/infer/distribution.h"
#include "project/infer/find.h"

static bool is_space(const struct yaml_node *map)
{
    bool space = map != NULL && map->kind == YAML_MAP && map->len > 0;
    for (size_t i = 0; space && i < map->len; i++) {
        space = node_get(map->items[i], "_type") != NULL;
    }
    return space;
}

enum foreign foreign_of(const struct yaml_node *root)
{
    if (node_get(root, "sweep") != NULL) {
        return FOREIGN_NONE;
    }
    if (node_get(root, "parameters") != NULL
        && (node_get(root, "method") != NULL || node_get(root, "program") != NULL
            || node_get(root, "metric") != NULL)) {
        return FOREIGN_WANDB;
    }
    if (is_space(root)) {
        return FOREIGN_NNI_SPACE;
    }
    bool config = node_get(root, "searchSpace") != NULL
                  || node_get(root, "searchSpaceFile") != NULL
                  || node_get(root, "searchSpacePath") != NULL;
    return config ? FOREIGN_NNI : FOREIGN_NONE;
}

enum err_code foreign_parse(struct str text,
                            const char *source,
                            struct yaml_node **out,
                            struct err *err)
{
    /* JSON may be indented with tabs, which YAML refuses; no string of it holds one. */
    char *AUTO_FREE copy = mem_strndup(text.ptr, text.len);
    if (char_at(str_trim(text), 0) == '{') {
        replace_char(copy, '\t', ' ');
    }
    return yaml_parse_aliases(copy, text.len, source, out, err);
}

const char *foreign_name(struct str text)
{
    struct yaml_node *AUTO_YAML root = NULL;
    if (foreign_parse(text, "", &root, NULL) != ERR_OK) {
        return NULL;
    }
    switch (foreign_of(root)) {
    case FOREIGN_WANDB:
        return "a sweep of W&B";
    case FOREIGN_NNI_SPACE:
        return "a search space of NNI";
    case FOREIGN_NNI:
        return "an experiment of NNI";
    case FOREIGN_NONE:
        return NULL;
    }
    UNREACHABLE();
}
