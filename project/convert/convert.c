/* SPDX-License-Identifier: Apache-2.0 */
/* convert.c – recognises the files of W&B and NNI, and converts them to sweep files. */
#include "project/convert/convert.h"

#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "project/infer/distribution.h"
#include "project/infer/find.h"

enum config_format {
    CONFIG_NONE,
    CONFIG_WANDB,     /* `sweep.yaml` of W&B */
    CONFIG_NNI_SPACE, /* `search_space.json` of NNI */
    CONFIG_NNI        /* its `config.yml` */
};

static bool is_space(const struct yaml_node *map)
{
    bool space = map != NULL && map->kind == YAML_MAP && map->len > 0;
    for (size_t i = 0; space && i < map->len; i++) {
        space = node_get(map->items[i], "_type") != NULL;
    }
    return space;
}

static enum config_format detect_format(const struct yaml_node *root)
{
    if (node_get(root, "sweep") != NULL) {
        return CONFIG_NONE;
    }
    if (node_get(root, "parameters") != NULL
        && (node_get(root, "method") != NULL || node_get(root, "program") != NULL
            || node_get(root, "metric") != NULL)) {
        return CONFIG_WANDB;
    }
    if (is_space(root)) {
        return CONFIG_NNI_SPACE;
    }
    bool config = node_get(root, "searchSpace") != NULL
                  || node_get(root, "searchSpaceFile") != NULL
                  || node_get(root, "searchSpacePath") != NULL;
    return config ? CONFIG_NNI : CONFIG_NONE;
}

/* Parses YAML with aliases, or JSON. */
static enum err_code parse_config(struct str text,
                                  const char *source,
                                  struct yaml_node **out,
                                  struct err *err)
{
    /* JSON may be indented with tabs, which YAML rejects; its strings contain none. */
    char *AUTO_FREE copy = mem_strndup(text.ptr, text.len);
    if (str_at(str_trim(text), 0) == '{') {
        replace_char(copy, '\t', ' ');
    }
    return yaml_parse_aliases(copy, text.len, source, out, err);
}

const char *config_format_name(struct str text)
{
    struct yaml_node *AUTO_YAML root = NULL;
    if (parse_config(text, "", &root, NULL) != ERR_OK) {
        return NULL;
    }
    switch (detect_format(root)) {
    case CONFIG_WANDB:
        return "a W&B sweep configuration";
    case CONFIG_NNI_SPACE:
        return "an NNI search space";
    case CONFIG_NNI:
        return "an NNI experiment";
    case CONFIG_NONE:
        return NULL;
    }
    UNREACHABLE();
}

static enum err_code
read_tree(const char *path, struct yaml_node **out, struct err *err)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code =
        fsx_read_text(strcmp(path, "-") == 0 ? "/dev/stdin" : path, &text, err);
    return code == ERR_OK ? parse_config(strbuf_str(&text), path, out, err) : code;
}

/* An experiment has its search space inline, or names a file relative to itself. */
static enum err_code convert_experiment(const char *path,
                                        const struct yaml_node *config,
                                        struct draft *draft,
                                        struct convert_warnings *warnings,
                                        struct err *err)
{
    struct yaml_node *AUTO_YAML other = NULL;
    const struct yaml_node *space = node_get(config, "searchSpace");
    const char *name = node_text(node_get(config, "searchSpaceFile"),
                                 node_text(node_get(config, "searchSpacePath"), ""));
    if (space == NULL) {
        const char *slash = strrchr(path, '/');
        char *AUTO_FREE directory =
            mem_strndup(path, slash != NULL ? (size_t)(slash - path) : 0);
        char *AUTO_FREE file =
            slash != NULL ? fsx_path_join(directory, name) : mem_strdup(name);
        if (read_tree(file, &other, err) != ERR_OK) {
            return err->code;
        }
        space = other;
    }
    if (space->kind != YAML_MAP) {
        return err_set(err, ERR_INVALID,
                       "%s: the search space is not a mapping of parameters", path);
    }
    convert_nni(space, config, draft, warnings);
    return ERR_OK;
}

static enum err_code convert(const char *path,
                             struct draft *draft,
                             struct convert_warnings *warnings,
                             struct err *err)
{
    struct yaml_node *AUTO_YAML root = NULL;
    enum err_code code = read_tree(path, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    switch (detect_format(root)) {
    case CONFIG_WANDB:
        convert_wandb(root, draft, warnings);
        return ERR_OK;
    case CONFIG_NNI_SPACE:
        convert_nni(root, NULL, draft, warnings);
        return ERR_OK;
    case CONFIG_NNI:
        return convert_experiment(path, root, draft, warnings, err);
    case CONFIG_NONE:
        return err_set(err, ERR_INVALID,
                       "%s is not a W&B sweep configuration, an NNI search space or an "
                       "NNI experiment%s",
                       path,
                       node_get(root, "sweep") != NULL ? ": it is a sweep file already"
                                                       : "");
    }
    UNREACHABLE();
}

/* Warnings are also written as comments, for those who read the file later. */
static void report_warnings(const char *path,
                            const struct convert_warnings *warnings,
                            warn_fn *warn,
                            struct draft *draft)
{
    vec_push(&draft->title, draft_keep(draft, "Made by `winnow convert %s`.", path));
    for (size_t i = 0; i < warnings->list.len; i++) {
        warn("%s: %s", path, warnings->list.ptr[i]);
        vec_push(&draft->title, draft_keep(draft, "- %s", warnings->list.ptr[i]));
    }
}

enum err_code
convert_file(const char *path, warn_fn *warn, struct strbuf *out, struct err *err)
{
    struct draft AUTO_DRAFT draft;
    struct convert_warnings warnings = { .list = { 0 } };
    draft_init(&draft);
    enum err_code code = convert(path, &draft, &warnings, err);
    if (code == ERR_OK) {
        report_warnings(path, &warnings, warn, &draft);
        draft_print(&draft, out);
    }
    vec_fini(&warnings.list);
    return code;
}
