/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_multirun.c – has the command's own Hydra read the configs and the overrides,
 * through python/winnow/_probe/multirun.py. */
#include "client/convert/internal.h"

#include "base/base.h"
#include "core/spec/python_command.h"

static bool has_space(const struct yaml_node *sweeper)
{
    return node_get(sweeper, "params") != nullptr
           || node_get(sweeper, "search_space") != nullptr;
}

const char *hydra_sweeper_package(const struct yaml_node *root)
{
    if (node_get(node_get(root, "hydra"), "sweeper") != nullptr) {
        return "";
    }
    if (has_space(node_get(root, "sweeper"))) {
        return "hydra";
    }
    bool sweeper =
        node_get(root, "n_trials") != nullptr || node_get(root, "direction") != nullptr
        || strstr(node_text(node_get(root, "_target_"), ""), "Sweeper") != nullptr;
    return sweeper && has_space(root) ? "hydra.sweeper" : nullptr;
}

/* A file at the top of the config directory becomes the primary config. */
static void select_primary(struct hydra *h, const char *name)
{
    if (strchr(name, '/') != nullptr
        || strcmp(name, text_or(h->app.config_name, "")) == 0) {
        return;
    }
    if (h->app.name_given) {
        conversion_refuse(h->c, "--config-name",
                          "it names another config than the file");
    }
    h->app.config_name = name;
    vec_push(&h->app.words, draft_keep(&h->c->draft, "--config-name=%s", name));
}

static json_t *describe_file(struct hydra *h, const struct yaml_node *root)
{
    hydra_app_infer_root(h->c, &h->app);
    const char *name = hydra_app_locate(h->c, &h->app);
    json_t *file = json_object_with("path", h->c->request->path);
    if (name != nullptr) {
        json_put_str(file, "name", name);
        select_primary(h, name);
    } else {
        json_put_str(file, "package", hydra_sweeper_package(root));
        json_put_str(file, "json", literal_text(h->c, root, LITERAL_JSON));
    }
    return file;
}

static json_t *make_request(struct hydra *h, const struct yaml_node *root)
{
    json_t *request = json_object();
    json_t *overrides = json_array();
    if (root != nullptr) {
        json_put(request, "file", describe_file(h, root));
    }
    for (size_t i = 0; i < h->app.overrides.len; i++) {
        json_push(overrides, json_string_nocheck(h->app.overrides.ptr[i]));
    }
    json_put(request, "overrides", overrides);
    json_put_optional(request, "config_root", h->app.config_root);
    json_put_optional(request, "extra_root", h->app.extra_root);
    json_put_optional(request, "primary", h->app.config_name);
    return request;
}

/* The words that enter the program's environment, such as `uv run`. Other launchers,
 * such as srun, would start a job. */
static size_t launcher_len(char *const *words)
{
    static const char managers[] =
        "uv poetry pixi pdm pipenv hatch conda mamba micromamba";
    const char *name = text_base_name(words[0]);
    bool is_manager = str_list_has(str_from(managers), ' ', name)
                      && strcmp(text_or(words[1], ""), "run") == 0;
    for (size_t i = 1; (is_manager || strcmp(name, "env") == 0) && words[i] != nullptr;
         i++) {
        if (python_is_interpreter(words[i]) || script_is_file(words[i])) {
            return i;
        }
    }
    return is_manager ? 2 : 0;
}

static const char *pair_item(const json_t *pair, size_t i)
{
    return text_or(json_string_value(json_array_get(pair, i)), "");
}

void hydra_read_multirun(struct hydra *h, const struct yaml_node *root)
{
    AUTO_JSON json_t *request = make_request(h, root);
    AUTO_STRBUF struct strbuf input = STRBUF_INIT(SIZE_MAX / 2);
    char python[] = "python";
    char *const fallback[] = { python, nullptr };
    char *const *words =
        h->c->request->command != nullptr ? h->c->request->command : fallback;
    const struct program program = { .words = words,
                                     .launcher_len = launcher_len(words) };
    const char *const arguments[] = { "multirun", nullptr };
    struct err err = {};
    json_emit(request, &input, false);
    if (probe_run(&program, arguments, strbuf_str(&input), &h->multirun, &err)
        != ERR_OK) {
        conversion_refuse(h->c, "command", "its Python cannot run Hydra: %s", err.msg);
        return;
    }
    const json_t *refusal = json_object_get(h->multirun, "refusal");
    const json_t *warnings = json_object_get(h->multirun, "warnings");
    if (refusal != nullptr) {
        conversion_refuse(h->c, pair_item(refusal, 0), "%s", pair_item(refusal, 1));
    }
    if (json_flag(h->multirun, "file_is_unused")) {
        conversion_warn(h->c, "command",
                        DRAFT_CHECK
                        "the file's other settings reach the program only if it "
                        "is the primary config or the command selects it");
    }
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const json_t *warning = json_array_get(warnings, i);
        conversion_warn(h->c, pair_item(warning, 0), "%s", pair_item(warning, 1));
    }
    h->settings = json_object_get(h->multirun, "settings");
    h->overrides = json_object_get(h->multirun, "overrides");
}
