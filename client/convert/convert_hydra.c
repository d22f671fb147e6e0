/* SPDX-License-Identifier: Apache-2.0 */
/* convert_hydra.c – converts a Hydra multirun, given by a sweeper config, a command
 * line or both, to a sweep file in which each trial is a single run of the application.
 */
#include "client/convert/internal.h"

#include "base/base.h"

#define SWEEPER "hydra.sweeper."
/* Hydra's default is named after the second in which a run starts. */
#define RUN_DIRECTORY "hydra.run.dir=outputs/{trial}-{run_id}-{attempt}"
/* The Optuna sweeper's default. */
#define TRIALS_DEFAULT "20"

static void hydra_fini(struct hydra *h)
{
    hydra_config_fini(&h->config);
    hydra_app_fini(&h->app);
    vec_fini(&h->overrides);
}

static const char *setting(const struct hydra *h, const char *path)
{
    return hydra_config_text(&h->config, hydra_config_get(&h->config, path));
}

/* Whether the key is `name`, or below it as a setting or a config group. */
static bool is_below(const char *key, const char *name)
{
    size_t len = strlen(name);
    return strncmp(key, name, len) == 0 && strchr("./", key[len]) != NULL;
}

/* Whether the key is one of those parts of Hydra's own config. */
static bool is_hydra_key(const char *key, const char *parts)
{
    struct str rest = str_from(parts);
    struct str part = { 0 };
    while (is_below(key, "hydra") && key[5] != '\0'
           && str_split_next(&rest, ' ', &part)) {
        if (str_eq(part, str_from_n(key + 6, strcspn(key + 6, "./")))) {
            return true;
        }
    }
    return false;
}

/* ---- the application and its configs ---- */

static void read_app(struct hydra *h)
{
    if (h->c->request->command != NULL) {
        hydra_app_read(h->c, h->c->request->command, &h->app);
    } else if (hydra_app_find(h->c, &h->app)) {
        conversion_warn(
            h->c, "command",
            "%s uses this config directory; to run another program, put its "
            "command after the file",
            h->app.words.ptr[1]);
    } else {
        vec_push(&h->app.words, "python");
        vec_push(&h->app.words, "FILL_IN");
        conversion_warn(h->c, "command",
                        DRAFT_CHECK
                        "no single program was found; put its command after the "
                        "file: winnow convert FILE python train.py");
    }
}

/* Whether a config only sets up the multirun. Trials then run without it, and so
 * without the sweeper's plugin. */
static bool is_only_for_multirun(const struct yaml_node *root)
{
    const char *package = root != NULL ? hydra_sweeper_package(root) : NULL;
    const struct yaml_node *own =
        package != NULL && package[0] == '\0' ? node_get(root, "hydra") : root;
    const struct yaml_node *defaults = node_get(root, "defaults");
    if (package == NULL || strcmp(package, "hydra.sweeper") == 0) {
        return package != NULL;
    }
    bool only = true;
    for (size_t i = 0; own != root && i < root->len; i++) {
        only = only
               && str_list_has(STR_LIT("defaults hydra optimized_metric"), ' ',
                               root->keys[i]->text);
    }
    for (size_t i = 0; i < own->len; i++) {
        only = only
               && str_list_has(STR_LIT("defaults mode sweeper sweep launcher"), ' ',
                               own->keys[i]->text);
    }
    for (size_t i = 0; defaults != NULL && i < defaults->len; i++) {
        const struct yaml_node *entry = defaults->items[i];
        const char *name = entry->kind == YAML_MAP && entry->len > 0
                               ? entry->keys[0]->text
                               : node_text(entry, "");
        only = only
               && (strstr(name, "sweeper") != NULL || strstr(name, "launcher") != NULL
                   || strcmp(name, "_self_") == 0);
    }
    return only;
}

/* Makes the request's file part of the composition. Returns the config group of which
 * it is an option, or NULL. */
static const char *select_file(struct hydra *h, const char *name)
{
    const char *option = text_base_name(name);
    if (strcmp(name, text_or(h->app.config_name, "")) == 0) {
        return NULL;
    }
    if (option != name) {
        const char *group =
            draft_keep(&h->c->draft, "%.*s", (int)(option - name) - 1, name);
        hydra_config_force(&h->config, group, option);
        return group;
    }
    if (h->app.name_given) {
        conversion_refuse(h->c, "--config-name",
                          "it names another config than the file");
    }
    h->app.config_name = name;
    vec_push(&h->app.words, draft_keep(&h->c->draft, "--config-name=%s", name));
    return NULL;
}

/* Whether the override selects the request's file, judging by the end of its path. */
static bool selects_file(struct hydra *h, const struct hydra_override *override)
{
    char *AUTO_FREE end =
        mem_printf("/%s/%s.yaml", override->key, override->value.text);
    char *AUTO_FREE path = mem_printf("/%s", text_or(h->c->request->path, ""));
    return str_ends(str_from(path), str_from(end));
}

/* A file from elsewhere provides the sweep, but winnow cannot make trials use it. */
static void add_outside_file(struct hydra *h, const struct yaml_node *root)
{
    bool used = is_only_for_multirun(root);
    for (size_t i = 0; i < h->overrides.len; i++) {
        used = used || selects_file(h, &h->overrides.ptr[i]);
    }
    hydra_config_add(&h->config, root);
    if (!used) {
        conversion_warn(h->c, "command",
                        DRAFT_CHECK
                        "the file's other settings reach the program only if it "
                        "is the primary config or the command selects it");
    }
}

/* Composes the config; h->overrides are those of the command. */
static void compose(struct hydra *h, const struct yaml_node *root)
{
    for (size_t i = 0; i < h->overrides.len; i++) {
        const struct hydra_override *one = &h->overrides.ptr[i];
        if (one->value.kind < HYDRA_LIST) {
            hydra_config_force(&h->config, one->key,
                               one->prefix[0] == '~' ? "" : one->value.text);
        }
    }
    if (root != NULL) {
        hydra_app_infer_root(h->c, &h->app);
    }
    const char *name = root != NULL ? hydra_app_locate(h->c, &h->app) : NULL;
    const char *group = name != NULL ? select_file(h, name) : NULL;
    hydra_config_compose(&h->config);
    if (group != NULL) {
        struct hydra_override selection = {
            .prefix = map_str_has(&h->config.options, str_from(group)) ? "" : "+",
            .key = group,
            .value = { .kind = HYDRA_STRING, .text = text_base_name(name) }
        };
        selection.text = hydra_text(h->c, &selection.value);
        vec_push(&h->overrides, selection);
    } else if (root != NULL && name == NULL) {
        add_outside_file(h, root);
    }
    for (size_t i = 0; i < h->overrides.len; i++) {
        const struct hydra_override *one = &h->overrides.ptr[i];
        if (one->prefix[0] != '~' && !hydra_is_sweep(&one->value)) {
            hydra_config_set(&h->config, one->key, one->text);
        }
    }
}

/* ---- overrides ---- */

/* A later override of a key replaces an earlier one, in its place. */
static void add_override(struct hydra *h, struct hydra_override override)
{
    for (size_t i = 0; i < h->overrides.len; i++) {
        struct hydra_override *earlier = &h->overrides.ptr[i];
        if (strcmp(earlier->key, override.key) == 0
            && (earlier->prefix[0] == '~') == (override.prefix[0] == '~')) {
            override.prefix =
                override.prefix[0] != '\0' ? override.prefix : earlier->prefix;
            *earlier = override;
            return;
        }
    }
    if (h->overrides.len == COMMAND_WORDS_MAX) {
        conversion_refuse(h->c, override.key, "there are more than %d overrides",
                          COMMAND_WORDS_MAX);
    }
    vec_push(&h->overrides, override);
}

static void add_text(struct hydra *h, const char *word)
{
    struct hydra_override override;
    if (hydra_parse_override(h->c, word, &override)) {
        add_override(h, override);
    }
}

static void
add_param_entry(struct hydra *h, const char *key, const struct yaml_node *node)
{
    const char *text = hydra_config_text(&h->config, node);
    if (text == NULL) {
        conversion_refuse(h->c, key,
                          "winnow reads only a string such as 1,2,3 or "
                          "choice(1, 2, 3), not a YAML %s",
                          yaml_kind_text(node->kind));
    } else if (node->text_len == 0 && !node->quoted && key[0] != '~') {
        conversion_refuse(h->c, key, "it has no value; write null if that is meant");
    } else if (yaml_scalar_kind(node) == YAML_NULL) {
        add_text(h, key[0] == '~' ? key : draft_keep(&h->c->draft, "%s=null", key));
    } else {
        add_text(h, draft_keep(&h->c->draft, "%s=%.*s", key,
                               STR_ARG(str_trim(str_from(text)))));
    }
}

static void
add_distribution(struct hydra *h, const char *key, const struct yaml_node *node)
{
    struct hydra_override override;
    if (hydra_parse_override(h->c, draft_keep(&h->c->draft, "%s=", key), &override)) {
        override.value = hydra_read_distribution(h, override.key, node);
        add_override(h, override);
    }
}

/* Returns the number of entries below `map`. */
static size_t
add_entries(struct hydra *h,
            const char *map,
            void (*add)(struct hydra *, const char *, const struct yaml_node *))
{
    const char *path = NULL;
    void *node = NULL;
    size_t len = 0;
    for (size_t at = 0;
         !h->c->refused && map_str_next(&h->config.settings, &at, &path, &node);) {
        if (text_has_head(path, map, '.')) {
            add(h, path + strlen(map) + 1, node);
            len++;
        }
    }
    return len;
}

/* Whether a trial runs without this override of the command. */
static bool is_dropped(struct hydra *h,
                       const struct hydra_override *override,
                       const struct yaml_node *root)
{
    if (is_hydra_key(override->key, "sweeper sweep launcher mode")) {
        return true;
    }
    if (is_hydra_key(override->key, "run")) {
        conversion_warn(h->c, override->key, "replaced by a directory for each trial");
        return true;
    }
    if (override->value.kind != HYDRA_STRING || override->prefix[0] == '~') {
        return false;
    }
    char *AUTO_FREE name = mem_printf("%s/%s", override->key, override->value.text);
    /* Without the override, the group's default would apply instead. */
    const char *otherwise = map_str_get(&h->config.options, str_from(override->key));
    return (otherwise == NULL || str_list_has(STR_LIT("null ~ "), ' ', otherwise))
           && is_only_for_multirun(
               selects_file(h, override) ? root : hydra_config_read(&h->config, name));
}

/* Puts the sweeper's parameters before the overrides of the command, as Hydra does. */
static void collect_overrides(struct hydra *h, const struct yaml_node *root)
{
    size_t len = h->overrides.len;
    struct hydra_override *AUTO_FREE given = mem_take(&h->overrides.ptr);
    const char *metric = setting(h, "optimized_metric");
    bool all_used = root == NULL || !is_only_for_multirun(root);
    vec_fini(&h->overrides);
    if (add_entries(h, SWEEPER "params", add_param_entry) == 0) {
        add_entries(h, SWEEPER "search_space", add_distribution);
    }
    for (size_t i = 0; i < len; i++) {
        if (!is_dropped(h, &given[i], root)) {
            add_override(h, given[i]);
        } else if (!is_below(given[i].key, "hydra")) {
            all_used = false;
        }
    }
    if (metric != NULL
        && !all_used) { /* lightning-hydra-template then prints its value */
        const struct hydra_value name = { .kind = HYDRA_STRING, .text = metric };
        add_text(h, draft_keep(&h->c->draft, "++optimized_metric=%s",
                               hydra_text(h->c, &name)));
    }
    /* A config that trials use may make every run a multirun. */
    if (strcmp(text_or(setting(h, "hydra.mode"), "RUN"), "RUN") != 0) {
        add_text(h, "hydra.mode=RUN");
    }
}

/* ---- the sweeper ---- */

/* The name of a plugin, from `_target_` or else from the selected option. */
static const char *plugin_name(struct hydra *h, const char *target, const char *group)
{
    return text_or(setting(h, target),
                   text_or(hydra_config_option(&h->config, group), ""));
}

static bool has_settings(const struct hydra *h, const char *prefix)
{
    const char *path = NULL;
    for (size_t at = 0; map_str_next(&h->config.settings, &at, &path, NULL);) {
        if (is_below(path, prefix) && hydra_config_get(&h->config, path) != NULL) {
            return true;
        }
    }
    return false;
}

static void detect_sweeper(struct hydra *h)
{
    const char *name = plugin_name(h, SWEEPER "_target_", "hydra/sweeper");
    bool optuna = strstr(name, "optuna") != NULL
                  || (name[0] == '\0'
                      && (has_settings(h, SWEEPER "n_trials")
                          || has_settings(h, SWEEPER "direction")
                          || has_settings(h, SWEEPER "sampler")
                          || has_settings(h, SWEEPER "search_space")));
    bool basic = name[0] == '\0' || strstr(name, "basic") != NULL;
    bool continuous = false;
    for (size_t i = 0; i < h->overrides.len; i++) {
        continuous = continuous || h->overrides.ptr[i].value.kind == HYDRA_INTERVAL;
    }
    h->sweeper = optuna                 ? SWEEPER_OPTUNA
                 : basic && !continuous ? SWEEPER_BASIC
                                        : SWEEPER_OTHER;
    if (has_settings(h, SWEEPER "parametrization")
        || has_settings(h, SWEEPER "ax_config.params")) {
        conversion_refuse(h->c, "hydra.sweeper",
                          "the search spaces of the Nevergrad and Ax sweepers are not "
                          "supported; write them as hydra.sweeper.params");
    } else if (h->sweeper == SWEEPER_OTHER) {
        conversion_warn(h->c, "hydra/sweeper", "%s; the `auto` sampler is used instead",
                        basic ? "the basic sweeper has no interval()"
                              : "not supported");
    }
}

static const char *choose_sampler(struct hydra *h)
{
    static const char *const samplers[][3] = {
        { "tpe", "TPESampler", "tpe" },
        { "motpe", "MOTPESampler", "tpe" },
        { "random", "RandomSampler", "random" },
        { "grid", "GridSampler", "grid" },
        { "cmaes", "CmaEsSampler", "cmaes" },
        { "qmc", "QMCSampler", "qmc" },
        { "gp", "GPSampler", "gp" },
    };
    const char *name =
        plugin_name(h, SWEEPER "sampler._target_", "hydra/sweeper/sampler");
    if (h->sweeper != SWEEPER_OPTUNA) {
        return h->sweeper == SWEEPER_BASIC ? "grid" : "auto";
    }
    name = strchr(name, '.') != NULL ? strrchr(name, '.') + 1
           : name[0] != '\0'         ? name
                                     : "tpe";
    for (size_t i = 0; i < ARRAY_LEN(samplers); i++) {
        if (text_is_one_of(name, samplers[i], 2)) {
            return samplers[i][2];
        }
    }
    conversion_warn(h->c, name, "not supported; the `auto` sampler is used instead");
    return "auto";
}

/* Appends ", KEY: VALUE" for a setting that is a number of at least `least`, and
 * removes the setting. */
static void move_count(struct hydra *h,
                       const char *path,
                       const char *key,
                       double least,
                       struct strbuf *out)
{
    struct hydra_value value = hydra_scalar(h->c, text_or(setting(h, path), ""));
    if (value.kind == HYDRA_INT && value.number >= least) {
        strbuf_addf(out, ", %s: %s", key, value.text);
        map_str_del(&h->config.settings, str_from(path));
    }
}

static void add_search(struct hydra *h)
{
    struct strbuf AUTO_STRBUF search = STRBUF_INIT(YAML_BYTES_MAX);
    struct strbuf AUTO_STRBUF budget = STRBUF_INIT(YAML_BYTES_MAX);
    struct strbuf AUTO_STRBUF run = STRBUF_INIT(YAML_BYTES_MAX);
    const char *sampler = choose_sampler(h);
    const char *multivariate = text_or(setting(h, SWEEPER "sampler.multivariate"), "");
    h->c->grid = strcmp(sampler, "grid") == 0;
    strbuf_addf(&search, ", sampler: %s", sampler);
    move_count(h, SWEEPER "sampler.seed", "seed", 0, &search);
    if (strcmp(sampler, "tpe") == 0) {
        move_count(h, SWEEPER "sampler.n_startup_trials", "startup_trials", 1, &search);
        move_count(h, SWEEPER "sampler.n_ei_candidates", "candidates", 1, &search);
        if (str_list_has(STR_LIT("true false"), ' ', multivariate)) {
            strbuf_addf(&search, ", multivariate: %s", multivariate);
            map_str_del(&h->config.settings, STR_LIT(SWEEPER "sampler.multivariate"));
        }
    }
    move_count(h, SWEEPER "n_trials", "trials", 1, &budget);
    move_count(h, SWEEPER "optim.budget", "trials", 1, &budget);
    bool open = budget.len == 0 && h->sweeper != SWEEPER_BASIC;
    strbuf_adds(&budget, open ? ", trials: " TRIALS_DEFAULT : "");
    move_count(h, SWEEPER "n_jobs", "parallel", 1, &run);
    conversion_add_section(h->c, "search", &search, "");
    conversion_add_section(h->c, "budget", &budget,
                           open ? "the default of Hydra's Optuna sweeper" : "");
    conversion_add_run(h->c, &run, strbuf_str(&h->app.source));
}

static void warn_of_unused_settings(struct hydra *h)
{
    static const char used[] = "_target_ direction study_name sampler._target_ "
                               "sampler._partial_ max_batch_size";
    const char *launcher = plugin_name(h, "hydra.launcher._target_", "hydra/launcher");
    const char *path = NULL;
    for (size_t at = 0; map_str_next(&h->config.settings, &at, &path, NULL);) {
        if (text_has_head(path, "hydra.sweeper", '.')
            && hydra_config_get(&h->config, path) != NULL
            && !is_below(path, SWEEPER "params")
            && !is_below(path, SWEEPER "search_space")
            && !str_list_has(str_from(used), ' ', path + strlen(SWEEPER))) {
            conversion_warn(
                h->c, path, "%s",
                is_below(path, SWEEPER "custom_search_space")
                    ? DRAFT_CHECK
                    "ignored; add the parameters of this function to `space`"
                    : "ignored; winnow has no equivalent");
        }
    }
    if (launcher[0] != '\0' && strstr(launcher, "basic") == NULL) {
        conversion_warn(h->c, "hydra/launcher",
                        "not converted; use `winnow run` with --slots or --pool, see "
                        "`winnow docs guides/pools`");
    }
}

/* ---- the file ---- */

/* Only a multirun numbers its jobs, so a trial that uses the number is given its own.
 */
static void add_job_number(struct hydra *h, const char *key)
{
    char *AUTO_FREE reference = mem_printf("${hydra:%s}", key);
    bool used = str_contains(strbuf_str(&h->app.source), key);
    const char *path = NULL;
    void *node = NULL;
    for (size_t at = 0; map_str_next(&h->config.settings, &at, &path, &node);) {
        used = used
               || (!is_below(path, "hydra")
                   && strstr(node_text(node, ""), reference) != NULL);
    }
    for (size_t i = 0; i < h->overrides.len; i++) {
        used = used || strstr(text_or(h->overrides.ptr[i].text, ""), reference) != NULL;
    }
    if (used) {
        conversion_add_word(h->c, draft_keep(&h->c->draft, "hydra.%s={trial}", key));
    }
}

static void add_command(struct hydra *h)
{
    struct conversion *c = h->c;
    for (size_t i = 0; i < h->app.words.len; i++) {
        conversion_add_word(c, conversion_literal(c, h->app.words.ptr[i]));
    }
    for (size_t i = 0; i < h->overrides.len; i++) {
        const struct hydra_override *one = &h->overrides.ptr[i];
        if (hydra_is_sweep(&one->value)) {
            hydra_add_sweep(h, one);
        } else {
            const char *word =
                draft_keep(&c->draft, "%s%s%s%s", one->prefix, one->key,
                           one->text != NULL ? "=" : "", text_or(one->text, ""));
            conversion_add_word(c, conversion_literal(c, word));
        }
    }
    add_job_number(h, "job.num");
    add_job_number(h, "job.id");
    conversion_add_word(c, RUN_DIRECTORY);
    if (c->draft.space.len == 0) {
        conversion_refuse(
            c,
            c->request->path != NULL ? SWEEPER "params"
                                     : h->app.words.ptr[h->app.words.len > 1],
            "no Hydra sweep was found; give a sweeper config, or overrides "
            "such as lr=0.1,0.01");
    }
}

void convert_hydra(struct conversion *c, const struct yaml_node *root)
{
    struct hydra CLEANUP(hydra_fini) h = { .c = c, .config = { .c = c } };
    h.config.app = &h.app;
    read_app(&h);
    for (size_t i = 0; i < h.app.overrides.len && !c->refused; i++) {
        add_text(&h, h.app.overrides.ptr[i]);
    }
    compose(&h, root);
    collect_overrides(&h, root);
    detect_sweeper(&h);
    if (c->refused) {
        return;
    }
    const char *file = root != NULL && strcmp(c->request->path, "-") != 0
                           ? c->request->path
                           : "multirun";
    draft_set_name(&c->draft, text_or(setting(&h, SWEEPER "study_name"), file));
    add_search(&h);
    add_command(&h);
    hydra_add_objectives(&h);
    warn_of_unused_settings(&h);
}
