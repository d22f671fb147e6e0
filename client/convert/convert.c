/* SPDX-License-Identifier: Apache-2.0 */
/* convert.c – recognises the files of W&B, Hydra and NNI, and runs their converter. */
#include "client/convert/convert.h"

#include "base/sys/fsx.h"
#include "client/convert/internal.h"

enum config_format {
    CONFIG_NONE,
    CONFIG_OWN,       /* a sweep file */
    CONFIG_WANDB,     /* `sweep.yaml` of W&B, possibly below a key */
    CONFIG_HYDRA,     /* a config with sweeper settings */
    CONFIG_NNI_SPACE, /* `search_space.json` of NNI */
    CONFIG_NNI        /* its `config.yml` */
};

static bool is_nni_space(const struct yaml_node *map)
{
    for (size_t i = 0; map->kind == YAML_MAP && i < map->len; i++) {
        if (node_get(map->items[i], "_type") != NULL) {
            return true;
        }
    }
    return false;
}

static bool is_wandb(const struct yaml_node *map)
{
    return node_get(map, "parameters") != NULL
           && (node_get(map, "method") != NULL || node_get(map, "program") != NULL
               || node_get(map, "metric") != NULL);
}

/* The first entry from `from` on whose value is a W&B sweep, or root->len. */
static size_t find_nested_wandb(const struct yaml_node *root, size_t from)
{
    while (from < root->len
           && (root->kind != YAML_MAP || !is_wandb(root->items[from]))) {
        from++;
    }
    return from;
}

static enum config_format detect_format(const struct yaml_node *root)
{
    const struct yaml_node *version = node_get(root, "sweep");
    if (version != NULL && version->kind == YAML_SCALAR
        && yaml_scalar_kind(version) == YAML_INT) {
        return CONFIG_OWN;
    }
    if (is_wandb(root)) {
        return CONFIG_WANDB;
    }
    if (hydra_sweeper_package(root) != NULL) {
        return CONFIG_HYDRA;
    }
    if (node_get(root, "searchSpace") != NULL
        || node_get(root, "searchSpaceFile") != NULL
        || node_get(root, "searchSpacePath") != NULL) {
        return CONFIG_NNI;
    }
    if (is_nni_space(root)) {
        return CONFIG_NNI_SPACE;
    }
    return find_nested_wandb(root, 0) < root->len ? CONFIG_WANDB : CONFIG_NONE;
}

const char *config_format_name(struct str text)
{
    struct yaml_node *AUTO_YAML root = NULL;
    if (conversion_parse(text, "", &root, NULL) != ERR_OK) {
        return NULL;
    }
    switch (detect_format(root)) {
    case CONFIG_WANDB:
        return "a W&B sweep configuration";
    case CONFIG_HYDRA:
        return "a Hydra sweeper config";
    case CONFIG_NNI_SPACE:
        return "an NNI search space";
    case CONFIG_NNI:
        return "an NNI experiment";
    case CONFIG_OWN:
    case CONFIG_NONE:
        return NULL;
    }
    UNREACHABLE();
}

/* An experiment has its search space inline, or names a file relative to itself. */
static enum err_code convert_experiment(struct conversion *c,
                                        const struct yaml_node *config)
{
    struct yaml_node *AUTO_YAML other = NULL;
    const char *path = c->request->path;
    const struct yaml_node *space = node_get(config, "searchSpace");
    const char *name = node_text(node_get(config, "searchSpaceFile"),
                                 node_text(node_get(config, "searchSpacePath"), ""));
    if (space == NULL) {
        const char *slash = strrchr(path, '/');
        char *AUTO_FREE directory =
            mem_strndup(path, slash != NULL ? (size_t)(slash - path) : 0);
        char *AUTO_FREE file =
            slash != NULL ? fsx_path_join(directory, name) : mem_strdup(name);
        if (conversion_read(file, &other, c->err) != ERR_OK) {
            return c->err->code;
        }
        space = other;
    }
    if (space->kind != YAML_MAP) {
        return err_set(c->err, ERR_INVALID,
                       "%s: the search space is not a mapping of parameters", path);
    }
    convert_nni(c, space, config);
    return ERR_OK;
}

/* Programs that call wandb.sweep() often keep the sweep in their own config file. */
static void convert_nested_wandb(struct conversion *c, const struct yaml_node *root)
{
    size_t at = find_nested_wandb(root, 0);
    size_t next = find_nested_wandb(root, at + 1);
    const char *key = root->keys[at]->text;
    if (next < root->len) {
        conversion_refuse(c, key,
                          "'%.60s' is a W&B sweep too; put each in its own file",
                          root->keys[next]->text);
        return;
    }
    if (root->len > 1) {
        conversion_warn(c, key, "only the sweep below this key is converted");
    }
    convert_wandb(c, root->items[at]);
}

static enum err_code convert_file(struct conversion *c)
{
    const char *path = c->request->path;
    struct yaml_node *AUTO_YAML root = NULL;
    if (conversion_read(path, &root, c->err) != ERR_OK) {
        return c->err->code;
    }
    switch (detect_format(root)) {
    case CONFIG_WANDB:
        if (is_wandb(root)) {
            convert_wandb(c, root);
        } else {
            convert_nested_wandb(c, root);
        }
        return ERR_OK;
    case CONFIG_HYDRA:
        convert_hydra(c, root);
        return ERR_OK;
    case CONFIG_NNI_SPACE:
        convert_nni(c, root, NULL);
        return ERR_OK;
    case CONFIG_NNI:
        return convert_experiment(c, root);
    case CONFIG_OWN:
        return err_set(c->err, ERR_INVALID,
                       "cannot convert %s: it is a sweep file already", path);
    case CONFIG_NONE:
        return err_set(
            c->err, ERR_INVALID,
            "%s is not a W&B sweep configuration, a Hydra sweeper config, an "
            "NNI search space or an NNI experiment",
            path);
    }
    UNREACHABLE();
}

/* Warnings are also written as comments, for those who read the file later. */
static void report_warnings(struct conversion *c, warn_fn *warn)
{
    const char *path = c->request->path;
    struct draft *draft = &c->draft;
    vec_push(&draft->title,
             path != NULL ? draft_keep(draft, "Made by `winnow convert %s`.", path)
                          : "Made by `winnow convert` from a Hydra multirun.");
    for (size_t i = 0; i < c->warnings.len; i++) {
        warn("%s%s%s", text_or(path, ""), path != NULL ? ": " : "", c->warnings.ptr[i]);
        vec_push(&draft->title, draft_keep(draft, "- %s", c->warnings.ptr[i]));
    }
}

enum err_code convert_sweep(const struct convert_request *request,
                            warn_fn *warn,
                            struct strbuf *out,
                            struct err *err)
{
    struct conversion CLEANUP(conversion_fini) c = { .request = request, .err = err };
    draft_init(&c.draft);
    if (request->path == NULL) {
        convert_hydra(&c, NULL);
    } else if (convert_file(&c) != ERR_OK) {
        return err->code;
    }
    conversion_write_objectives(&c);
    if (c.draft.space.len == 0) {
        conversion_refuse(&c, "space", "there is no parameter to search");
    }
    if (c.refused) {
        return request->path != NULL ? err_wrap(err, "%s", request->path) : err->code;
    }
    draft_add_project(&c.draft, text_or(c.project_keys, ""), true);
    report_warnings(&c, warn);
    draft_print(&c.draft, out);
    return ERR_OK;
}
