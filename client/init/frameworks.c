/* SPDX-License-Identifier: Apache-2.0 */
/* frameworks.c – what jsonargparse, Lightning, Hydra and Hugging Face's Trainer need in
 * a sweep: a directory for each run, evaluation, and a logger that winnow can read.
 */
#include "client/init/internal.h"

#include <stdio.h>

static struct setting *find_setting(struct inference *init, const char *flag)
{
    return settings_find(&init->settings, str_from(flag));
}

/* Empty if the setting is missing or has no value. */
static struct str value_of(struct inference *init, const char *flag)
{
    const struct setting *setting = find_setting(init, flag);
    return str_from(setting != NULL ? setting->default_value : NULL);
}

static bool has_prefix(const struct setting *setting, const char *prefix)
{
    return str_starts(str_from(setting->flag + strspn(setting->flag, "-")),
                      str_from(prefix));
}

static bool has_key_below(const struct inference *init, const char *prefix)
{
    for (size_t i = 0; i < init->settings.list.len; i++) {
        if (has_prefix(&init->settings.list.ptr[i], prefix)) {
            return true;
        }
    }
    return false;
}

/* Gives all trials this value; adds the setting if the help does not list it. */
static void assign(struct inference *init, const char *flag, const char *value)
{
    struct setting fresh = setting_named(&init->settings, str_from(flag));
    fresh.form = flag[0] == '-' ? FORM_JOINED : FORM_PLAIN;
    settings_add(&init->settings, &fresh)->assigned = value;
}

/* Assigns a directory for each run, below the current value if `keeps` allows. */
static const char *
assign_directory(struct inference *init, const char *flag, bool keeps)
{
    const struct setting *setting = find_setting(init, flag);
    if (setting != NULL && setting->assigned != NULL) {
        return setting->assigned;
    }
    struct str base = value_of(init, flag);
    while (str_ends(base, STR_LIT("/"))) {
        base.len--;
    }
    keeps =
        keeps && base.len > 0 && !str_eq_c(base, ".") && !contains_any(base, "{|}|$|~");
    const char *directory =
        outputs_unique(init, keeps ? base : STR_LIT("outputs"), '/');
    assign(init, flag, directory);
    return directory;
}

/* Keeps the metrics files inside the working directory. */
static const char *assign_inner_directory(struct inference *init, const char *flag)
{
    struct str base = value_of(init, flag);
    return assign_directory(init, flag,
                            str_at(base, 0) != '/' && !contains_any(base, "..|:"));
}

/* ---- jsonargparse ---- */

/* Warnings on standard error are mixed with the YAML. */
static void keep_yaml(struct str output, struct strbuf *out)
{
    struct pattern *AUTO_COMPILED key = find_compile("^[a-z_][\\w.]*:(?: |$)");
    struct str line = {};
    bool inside = false;
    while (str_split_next(&output, '\n', &line)) {
        struct pattern_match match = { .end = 0 };
        if (line.len > 0 && line.ptr[0] != ' ' && line.ptr[0] != '-') {
            inside = find_next(key, line, &match);
        }
        if (inside) {
            strbuf_addf(out, "%.*s\n", STR_ARG(line));
        }
    }
}

/* `--model.lr` is short for `--model.init_args.lr`. */
static struct setting *find_option(struct inference *init, const char *key)
{
    const char *inner = strstr(key, "init_args.");
    char *AUTO_FREE flag = mem_printf("--%s", key);
    struct setting *setting = find_setting(init, flag);
    if (setting == NULL && inner != NULL) {
        char *AUTO_FREE abbreviated = mem_printf("--%.*s%s", (int)(inner - key), key,
                                                 inner + strlen("init_args."));
        setting = find_setting(init, abbreviated);
    }
    if (setting == NULL) {
        struct setting fresh = setting_named(&init->settings, str_from(flag));
        fresh.untyped = true;
        setting = settings_add(&init->settings, &fresh);
    }
    return setting;
}

static void take_values(struct inference *init, const struct settings *keys)
{
    for (size_t i = 0; i < keys->list.len; i++) {
        const struct setting *key = &keys->list.ptr[i];
        struct setting *option = find_option(init, key->flag);
        if (!option->given) {
            option->default_value = NULL;
            setting_set_default(&init->settings, option, str_from(key->default_value));
        }
        if (option->type == SETTING_ANY) {
            option->type = key->type;
            option->untyped = true;
        }
        option->required = option->required && option->default_value == NULL;
        option->excluded = text_or(option->excluded, key->excluded);
    }
}

/* For a program whose --print_config fails. */
static void take_named_files(struct inference *init)
{
    for (size_t i = 0; i < init->given.list.len; i++) {
        struct settings AUTO_SETTINGS keys;
        const char *path = init->given.list.ptr[i].value;
        settings_init(&keys);
        if (config_is_path(path) && settings_tree_load(path, &keys, NULL) == ERR_OK) {
            take_values(init, &keys);
        }
    }
}

bool frameworks_read_jsonargparse(struct inference *init)
{
    struct strbuf AUTO_STRBUF output = STRBUF_INIT(2 * HELP_BYTES_MAX);
    struct strbuf AUTO_STRBUF yaml = STRBUF_INIT(2 * HELP_BYTES_MAX);
    struct settings AUTO_SETTINGS keys;
    struct err ignored = {};
    const struct setting *print = find_setting(init, "--print_config");
    settings_init(&keys);
    if (init->is_lightning_unstarted) {
        take_named_files(init);
        find_option(init, "trainer.default_root_dir");
        if (str_eq_c(str_from(given_first_word(&init->program)), "fit")) {
            find_option(init, "ckpt_path")->description = "checkpoint to resume from";
        }
        vec_push(
            &init->draft.command_notes, DRAFT_CHECK
            "the program did not start, so settings and loggers that are not in its "
            "config file are unknown.");
        return true;
    }
    if (print == NULL || !str_contains(str_from(print->description), "and exit")) {
        return false;
    }
    /* The help lacks the values of config files, and the arguments of chosen classes.
     */
    if (inspect_with(init, "--print_config", &output, &ignored) == ERR_OK) {
        keep_yaml(strbuf_str(&output), &yaml);
    }
    if (settings_tree_parse(strbuf_str(&yaml), "config", &keys, NULL) == ERR_OK) {
        take_values(init, &keys);
    } else {
        take_named_files(init);
    }
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        char *AUTO_FREE prefix =
            mem_printf("%s.class_path", setting->flag + strspn(setting->flag, "-"));
        setting->required = setting->required && !has_key_below(init, prefix);
    }
    return true;
}

void frameworks_read_classes(struct inference *init)
{
    struct strbuf AUTO_STRBUF modules = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *setting = &init->settings.list.ptr[i];
        const char *point = strrchr(text_or(setting->default_value, ""), '.');
        if (point != NULL
            && meaning_has_name(setting, "target class_path model data")) {
            strbuf_addf(&modules, "%.*s ", (int)(point - setting->default_value),
                        setting->default_value);
        }
    }
    if (modules.len > 0) {
        json_decref(init->facts);
        strbuf_reset(&init->source);
        init->facts =
            program_source(&init->program, strbuf_cstr(&modules), &init->source);
    }
}

/* ---- Lightning ---- */

/* The Trainer has fifty options, none of which belongs to the model. */
static void exclude_trainer(struct inference *init)
{
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        if (has_prefix(setting, "trainer.")) {
            setting->excluded = "a setting of Lightning's Trainer";
        }
    }
}

/* The LightningModule may be in an installed package. */
static bool logs_with_lightning(struct inference *init)
{
    if (init->objective.metric[0] == '\0') {
        init->objective = (struct inferred_objective){ .metric = "val_loss",
                                                       .origin = ORIGIN_LIGHTNING };
    }
    return init->objective.origin == ORIGIN_LIGHTNING;
}

/* The default logger writes TensorBoard files if that is installed, and CSV otherwise.
 */
static void add_logger_sources(struct inference *init, const char *directory)
{
    objective_add_source(init, "tensorboard", directory, "*");
    objective_add_source(init, "csv", directory, "*/*/metrics.csv");
}

static void choose_cli_logger(struct inference *init, const char *directory)
{
    struct str logger = value_of(init, "--trainer.logger.class_path");
    struct str value = value_of(init, "--trainer.logger");
    if (str_ends(logger, STR_LIT("WandbLogger"))) {
        init->objective.origin = ORIGIN_WANDB;
        return;
    }
    if (contains_any(logger, "TensorBoardLogger|CSVLogger")) {
        assign(init, find_option(init, "trainer.logger.init_args.save_dir")->flag,
               directory);
        assign(init, find_option(init, "trainer.logger.init_args.name")->flag, "logs");
    } else if (str_eq_nocase_c(value, "false")
               || (init->is_lightning_unstarted && logger.len + value.len == 0)) {
        assign(init, "--trainer.logger", "true");
    } else if (logger.len > 0 || (value.len > 0 && !str_eq_nocase_c(value, "true"))) {
        assign(init, "--trainer.logger+", "CSVLogger");
        assign(init, "--trainer.logger.save_dir", directory);
        objective_add_source(init, "csv", directory, "*/*/metrics.csv");
        return;
    }
    add_logger_sources(init, directory);
}

static void prepare_lightning_cli(struct inference *init)
{
    bool has_optimizer = value_of(init, "--optimizer.class_path").len > 0;
    exclude_trainer(init);
    for (size_t i = 0; has_optimizer && i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        if (has_prefix(setting, "model.")
            && meaning_has_name(setting, "lr learning_rate weight_decay momentum")) {
            setting->excluded = "--optimizer replaces the model's own optimizer";
        }
    }
    const char *directory = assign_inner_directory(init, "--trainer.default_root_dir");
    if (logs_with_lightning(init)) {
        choose_cli_logger(init, directory);
    }
}

/* ---- Hydra ---- */

static void add_groups(struct inference *init)
{
    struct str help = strbuf_str(&init->help);
    struct str rest =
        str_sub(help, str_find(help, STR_LIT("== Configuration groups")), SIZE_MAX);
    struct str name = {};
    struct str options = {};
    while (help_next_hydra_group(&rest, &name, &options)) {
        struct setting fresh = setting_named(&init->settings, name);
        fresh.form = FORM_PLAIN;
        struct setting *group = settings_add(&init->settings, &fresh);
        source_read_choices(&init->settings, group, options);
        group->doubt =
            "a config group: its options may lack the keys that are searched";
    }
}

static bool group_has(struct inference *init, const char *name, const char *option)
{
    const struct setting *group = find_setting(init, name);
    return group != NULL && text_is_one_of(option, group->choices, group->choices_len);
}

/* As in lightning-hydra-template, whose loggers write below the run directory. */
static void choose_hydra_logger(struct inference *init, const char *directory)
{
    if (has_key_below(init, "logger.csv.")) {
        objective_add_source(init, "csv", directory, "*/*/metrics.csv");
    } else if (has_key_below(init, "logger.tensorboard.")) {
        objective_add_source(init, "tensorboard", directory, "*");
    } else if (has_key_below(init, "logger.wandb.")) {
        init->objective.origin = ORIGIN_WANDB;
    } else if (group_has(init, "logger", "csv")) {
        assign(init, "logger", "csv");
        objective_add_source(init, "csv", directory, "*/*/metrics.csv");
    } else if (init->hydra_changes_directory
               || str_contains(value_of(init, "trainer.default_root_dir"),
                               "output_dir")) {
        add_logger_sources(init, directory);
    }
}

/* Hydra's parser rejects a flag between two overrides. */
static void move_flags_first(struct given *given)
{
    size_t flags = 0;
    for (size_t i = 0; i < given->list.len; i++) {
        struct given_argument argument = given->list.ptr[i];
        if (argument.words[0][0] == '-') {
            memmove(&given->list.ptr[flags + 1], &given->list.ptr[flags],
                    (i - flags) * sizeof argument);
            given->list.ptr[flags++] = argument;
        }
    }
}

static void prepare_hydra(struct inference *init)
{
    struct str source = strbuf_str(&init->source);
    init->hydra_changes_directory =
        (str_contains(source, "hydra.main(") && !str_contains(source, "version_base"))
        || contains_any(source, "version_base=\"1.1\"|version_base='1.1'")
        || str_eq_nocase_c(value_of(init, "hydra.job.chdir"), "true");
    move_flags_first(&init->given);
    add_groups(init);
    const char *directory = assign_inner_directory(init, "hydra.run.dir");
    if (str_contains(value_of(init, "trainer._target_"), "lightning")) {
        exclude_trainer(init);
        logs_with_lightning(init);
    }
    if (init->objective.origin == ORIGIN_LIGHTNING) {
        choose_hydra_logger(init, directory);
    }
}

/* ---- Hugging Face ---- */

/* Early stopping needs several evaluations, at the same points in every trial. */
static void enable_evaluation(struct inference *init, const char *flag)
{
    double epochs = 3;
    double steps = 0;
    IGNORE_ERR(num_parse_f64(value_of(init, "--num_train_epochs"), &epochs), "default");
    IGNORE_ERR(num_parse_f64(value_of(init, "--max_steps"), &steps), "default");
    bool has_interval = value_of(init, "--eval_steps").len > 0;
    if (epochs >= 3 && steps <= 0 && !has_interval) {
        assign(init, flag, "epoch");
        return;
    }
    assign(init, flag, "steps");
    if (!has_interval) {
        assign(init, "--eval_steps", "0.1");
    }
}

/* An argument of the Trainer may be an option, or a key at any depth of a config file.
 */
static const struct setting *trainer_setting(const struct inference *init,
                                             const char *name)
{
    AUTO_FREE char *pattern = mem_printf("(?:^|[-.])%s$", name);
    for (size_t i = 0; i < init->settings.list.len; i++) {
        if (finds(pattern, str_from(init->settings.list.ptr[i].flag))) {
            return &init->settings.list.ptr[i];
        }
    }
    return nullptr;
}

static struct str trainer_value(const struct inference *init, const char *name)
{
    const struct setting *setting = trainer_setting(init, name);
    return str_from(setting != nullptr ? setting->default_value : nullptr);
}

#define TRUE_WORDS "^(?i:true|t|yes|y|1)$"

bool trainer_loads_best(const struct inference *init)
{
    const struct setting *setting = trainer_setting(init, "load.best.model.at.end");
    const char *value = setting != nullptr ? setting->default_value : nullptr;
    for (size_t i = 0; setting != nullptr && i < init->given.list.len; i++) {
        const struct given_argument *argument = &init->given.list.ptr[i];
        if (argument->setting == (size_t)(setting - init->settings.list.ptr)) {
            bool is_off = finds("^--no[-_]", str_from(argument->words[0]));
            value = is_off ? "false" : text_or(argument->value, "true");
        }
    }
    return finds(TRUE_WORDS, str_from(value));
}

/* A script with its own evaluation may report no loss; the metric by which the user
 * selects the best model is certain to exist. */
static void choose_trainer_objective(struct inference *init)
{
    struct inferred_objective *objective = &init->objective;
    struct str source = strbuf_str(&init->source);
    struct str metric = trainer_value(init, "metric.for.best.model");
    struct str greater = trainer_value(init, "greater.is.better");
    metric = finds("^(?:None|null)$", metric) ? STR_LIT("") : metric;
    greater = finds("^(?:None|null)$", greater) ? STR_LIT("") : greater;
    *objective = (struct inferred_objective){
        .origin = ORIGIN_OUTPUT,
        .goal_known = true,
        .sure = metric.len > 0
                || (str_contains(source, "eval_dataset")
                    && !contains_any(source, "def evaluate(self|def evaluate( self")),
    };
    metric = metric.len > 0 ? metric : STR_LIT("loss");
    objective->max = greater.len > 0 ? finds(TRUE_WORDS, greater)
                                     : !str_ends(metric, STR_LIT("loss"));
    (void)snprintf(objective->metric, sizeof objective->metric, "%s%.*s",
                   str_starts(metric, STR_LIT("eval_")) ? "" : "eval_",
                   STR_ARG(metric));
}

static void prepare_hugging_face(struct inference *init)
{
    static const char *const switches[] = { "--do_train", "--do_eval" };
    const struct setting *older = find_setting(init, "--evaluation_strategy");
    const char *strategy =
        find_setting(init, "--eval_strategy") != NULL
                && (older == NULL || !(older->given || older->key != NULL))
            ? "--eval_strategy"
            : "--evaluation_strategy";
    assign_directory(init, "--output_dir", true);
    if (find_setting(init, strategy) != NULL
        && !contains_any(value_of(init, strategy), "steps|epoch")) {
        enable_evaluation(init, strategy);
    }
    for (size_t i = 0; i < ARRAY_LEN(switches); i++) {
        const struct setting *setting = find_setting(init, switches[i]);
        if (setting != NULL && !setting->given && setting->uses[0] != '\0') {
            assign(init, switches[i], "true");
        }
    }
    choose_trainer_objective(init);
}

void frameworks_prepare(struct inference *init)
{
    if (init->is_hydra) {
        prepare_hydra(init);
    } else if (find_setting(init, "--trainer.default_root_dir") != NULL) {
        prepare_lightning_cli(init);
    } else if (find_setting(init, "--output_dir") != NULL
               && (find_setting(init, "--eval_strategy") != NULL
                   || find_setting(init, "--evaluation_strategy") != NULL)) {
        prepare_hugging_face(init);
    }
    if (trainer_loads_best(init)
        && finds("^(?!None$|null$).", trainer_value(init, "metric.for.best.model"))) {
        choose_trainer_objective(init);
    }
}
