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
    json_decref(h->multirun);
    hydra_app_fini(&h->app);
}

static const char *setting(const struct hydra *h, const char *path)
{
    return json_str(h->settings, path);
}

/* Whether the key is `name`, or below it as a setting or a config group. */
static bool is_below(const char *key, const char *name)
{
    size_t len = strlen(name);
    return strncmp(key, name, len) == 0 && strchr("./", key[len]) != NULL;
}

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

/* ---- the sweeper ---- */

/* The name of a plugin, from `_target_` or else from the selected option. */
static const char *plugin_name(struct hydra *h, const char *target, const char *kind)
{
    return text_or(setting(h, target),
                   json_text(json_object_get(h->multirun, "plugins"), kind));
}

static bool has_settings(const struct hydra *h, const char *prefix)
{
    const char *path = NULL;
    json_t *value = nullptr;
    json_object_foreach(h->settings, path, value)
    {
        if (is_below(path, prefix)) {
            return true;
        }
    }
    return false;
}

static void detect_sweeper(struct hydra *h)
{
    const char *name = plugin_name(h, SWEEPER "_target_", "sweeper");
    bool optuna = strstr(name, "optuna") != NULL
                  || (name[0] == '\0'
                      && (has_settings(h, SWEEPER "n_trials")
                          || has_settings(h, SWEEPER "direction")
                          || has_settings(h, SWEEPER "sampler")
                          || has_settings(h, SWEEPER "search_space")));
    bool basic = name[0] == '\0' || strstr(name, "basic") != NULL;
    bool continuous = false;
    for (size_t i = 0; i < json_array_size(h->overrides); i++) {
        continuous = continuous || hydra_is_interval(json_array_get(h->overrides, i));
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
    const char *name = plugin_name(h, SWEEPER "sampler._target_", "sampler");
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
                       int64_t least,
                       struct strbuf *out)
{
    int64_t count = 0;
    if (num_parse_i64(str_from(json_text(h->settings, path)), &count) == ERR_OK
        && count >= least) {
        strbuf_addf(out, ", %s: %lld", key, (long long)count);
        json_object_del(h->settings, path);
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
            json_object_del(h->settings, SWEEPER "sampler.multivariate");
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
    const char *launcher = plugin_name(h, "hydra.launcher._target_", "launcher");
    const char *path = NULL;
    json_t *value = nullptr;
    json_object_foreach(h->settings, path, value)
    {
        if (text_has_head(path, "hydra.sweeper", '.')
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
    if (str_contains(strbuf_str(&h->app.source), key)
        || json_flag(json_object_get(h->multirun, "hydra_references"), key)) {
        conversion_add_word(h->c, draft_keep(&h->c->draft, "hydra.%s={trial}", key));
    }
}

static void add_command(struct hydra *h)
{
    struct conversion *c = h->c;
    for (size_t i = 0; i < h->app.words.len; i++) {
        conversion_add_word(c, conversion_literal(c, h->app.words.ptr[i]));
    }
    for (size_t i = 0; i < json_array_size(h->overrides); i++) {
        const json_t *one = json_array_get(h->overrides, i);
        const char *constant = json_str(one, "constant");
        if (constant != nullptr) {
            conversion_add_word(c, conversion_literal(c, constant));
        } else {
            hydra_add_sweep(h, one);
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
    struct hydra CLEANUP(hydra_fini) h = { .c = c };
    read_app(&h);
    hydra_read_multirun(&h, root);
    detect_sweeper(&h);
    if (c->refused) {
        return;
    }
    const char *file = root != NULL && strcmp(c->request->path, "-") != 0
                           ? c->request->path
                           : "multirun";
    draft_set_name(&c->draft, text_or(setting(&h, SWEEPER "study_name"), file));
    c->draft.keeps_all = h.sweeper == SWEEPER_BASIC;
    add_search(&h);
    add_command(&h);
    hydra_add_objectives(&h);
    warn_of_unused_settings(&h);
}
