/* SPDX-License-Identifier: Apache-2.0 */
/* convert_nni.c – converts an NNI search space, with or without its experiment
 * configuration (version 1 or 2), to a sweep file. See
 * https://nni.readthedocs.io/en/stable/hpo/search_space.html. */
#include "client/convert/internal.h"

#include <math.h>
#include <strings.h>

#include "base/base.h"
#include "core/gpu_share.h"

struct nni {
    struct conversion *c;
    const struct yaml_node *config; /* NULL: only a search space */
    struct draft *draft;
    VEC(const char *) arguments; /* quoted words for the parameters */
    const struct yaml_node *pbt; /* the tuner, if it is PBTTuner */
};

/* ---- the space ---- */

static const struct nni_type {
    const char *name;
    bool normal; /* _value starts with mu and sigma, not with the bounds */
    bool log;
    bool quantised; /* the third number of _value is q */
} types[] = {
    { "uniform", false, false, false },   { "quniform", false, false, true },
    { "loguniform", false, true, false }, { "qloguniform", false, true, true },
    { "normal", true, false, false },     { "qnormal", true, false, true },
    { "lognormal", true, true, false },   { "qlognormal", true, true, true },
};

static double
value_at(struct nni *n, const char *name, const struct yaml_node *values, size_t i)
{
    return conversion_number(n->c, name, "an item of _value", values->items[i]);
}

/* The upper bound is exclusive, and early versions have no lower one. */
static const char *
convert_randint(struct nni *n, const char *name, const struct yaml_node *values)
{
    if (values->len != 1 && values->len != 2) {
        return conversion_refuse(n->c, name, "randint needs _value: [lower, upper]");
    }
    struct range range = { .low = values->len == 2 ? value_at(n, name, values, 0) : 0,
                           .integer = true };
    range.high = ceil(value_at(n, name, values, values->len - 1)) - 1;
    return range_plain(n->c, name, range);
}

static const char *convert_distribution(struct nni *n,
                                        const char *name,
                                        const struct nni_type *type,
                                        const struct yaml_node *values)
{
    if (values->len != (type->quantised ? 3U : 2U)) {
        return conversion_refuse(n->c, name, "%s needs _value: [%s%s]", type->name,
                                 type->normal ? "mu, sigma" : "low, high",
                                 type->quantised ? ", q" : "");
    }
    struct range range = { .low = value_at(n, name, values, 0), .log = type->log };
    range.high = value_at(n, name, values, 1);
    if (type->normal) {
        range = range_from_normal(n->c, name, range.low, range.high, type->log);
    }
    if (!type->quantised) {
        return range_plain(n->c, name, range);
    }
    range.step = value_at(n, name, values, 2);
    return range_multiples(n->c, name, range, !type->normal);
}

/* A choice that is a nested space is represented by its _name. */
static const char *convert_choice(struct nni *n,
                                  const char *name,
                                  const struct yaml_node *const *options,
                                  size_t len)
{
    struct choices choices = { .list = {} };
    bool as_json = false;
    for (size_t i = 0; i < len; i++) {
        const struct yaml_node *label = node_get(options[i], "_name");
        label = label != NULL ? label : options[i];
        bool plain = literal_is_choice(label);
        const char *text =
            literal_text(n->c, label, plain ? LITERAL_YAML : LITERAL_JSON);
        vec_push(&choices.list, plain ? text : draft_text(n->draft, text));
        as_json = as_json || !plain;
    }
    if (as_json) {
        conversion_warn(n->c, name,
                        "dicts and nested lists are passed as JSON strings");
    }
    return range_choices(n->c, name, &choices);
}

static const char *
convert_range(struct nni *n, const char *name, const struct yaml_node *node)
{
    const char *type = node_text(node_get(node, "_type"), NULL);
    const struct yaml_node *values = node_get(node, "_value");
    if (type == NULL && node_get(node, "_value") == NULL) {
        return convert_choice(n, name, &node, 1); /* a constant */
    }
    if (type == NULL || values == NULL || values->kind != YAML_SEQ) {
        return conversion_refuse(n->c, name, "it needs a _type, and a list as _value");
    }
    if (strcmp(type, "choice") == 0) {
        return convert_choice(n, name, (const struct yaml_node *const *)values->items,
                              values->len);
    }
    if (strcmp(type, "randint") == 0) {
        return convert_randint(n, name, values);
    }
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        if (strcmp(types[i].name, type) == 0) {
            return convert_distribution(n, name, &types[i], values);
        }
    }
    return conversion_refuse(n->c, name, "unknown _type '%.40s'", type);
}

static void add_space(struct nni *n,
                      const char *prefix,
                      const char *when,
                      const struct yaml_node *space);

/* Adds the conditional parameters of each nested space. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_inner(struct nni *n, const char *param, const struct yaml_node *values)
{
    for (size_t i = 0; values != NULL && i < values->len; i++) {
        const struct yaml_node *name = node_get(values->items[i], "_name");
        if (name == NULL || name->kind != YAML_SCALAR) {
            continue;
        }
        const char *mark = yaml_scalar_kind(name) != YAML_STR ? ""
                           : strchr(name->text, '\'') != NULL ? "\""
                                                              : "'";
        char *AUTO_FREE below = mem_printf("%s.%s.", param, name->text);
        char *AUTO_FREE when =
            mem_printf("%s == %s%s%s", param, mark, name->text, mark);
        add_space(n, below, when, values->items[i]);
    }
}

/* Puts the condition into the braces of a range; a bare list gets some. */
static const char *with_condition(struct nni *n, const char *range, const char *when)
{
    bool list = range[0] == '[';
    return draft_keep(n->draft, "%s%.*s, when: %s}", list ? "{choice: " : "",
                      (int)strlen(range) - !list, range, draft_text(n->draft, when));
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_parameter(struct nni *n,
                          const char *name,
                          const char *when,
                          const struct yaml_node *node)
{
    const char *range = convert_range(n, name, node);
    if (range == NULL) {
        return;
    }
    const char *param = conversion_add_param(
        n->c, name, when != NULL ? with_condition(n, range, when) : range);
    const char *word = conversion_quote(
        n->c, draft_keep(n->draft, "--%s={%s}", conversion_literal(n->c, name), param));
    vec_push(&n->arguments, when != NULL ? draft_keep(n->draft, "[ %s ]", word) : word);
    add_inner(n, param, node_get(node, "_value"));
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_space(struct nni *n,
                      const char *prefix,
                      const char *when,
                      const struct yaml_node *space)
{
    for (size_t i = 0; i < space->len && !n->c->refused; i++) {
        if (strcmp(space->keys[i]->text, "_name") != 0) {
            char *AUTO_FREE name = mem_printf("%s%s", prefix, space->keys[i]->text);
            add_parameter(n, name, when, space->items[i]);
        }
    }
}

/* ---- the experiment ---- */

/* A key of version 2, or its place in version 1: "trial.command". */
static const struct yaml_node *
setting(const struct nni *n, const char *now, const char *before)
{
    const struct yaml_node *found = node_get(n->config, now);
    if (found != NULL || n->config == NULL) {
        return found;
    }
    struct str rest = str_from(before);
    struct str part = {};
    for (found = n->config; found != NULL && str_split_next(&rest, '.', &part);) {
        char *AUTO_FREE key = mem_strndup(part.ptr, part.len);
        found = node_get(found, key);
    }
    return found;
}

static void add_command(struct nni *n)
{
    struct draft *draft = n->draft;
    const char *command = node_text(setting(n, "trialCommand", "trial.command"), NULL);
    if (n->c->request->command != NULL) {
        for (char *const *word = n->c->request->command; *word != NULL; word++) {
            draft_add_word(draft, str_from(*word));
        }
    } else if (command == NULL) {
        draft_add_template(draft, "python");
        draft_add_template(draft, "FILL_IN");
        vec_push(
            &draft->command_notes, DRAFT_CHECK
            "an NNI search space has no command. Replace FILL_IN with your program.");
    } else if (strpbrk(command, "|&;<>()$`\\\"'")
               != NULL) { /* NNI runs it by a shell */
        draft_add_template(draft, "bash");
        draft_add_template(draft, "-c");
        draft_add_word(draft, str_from(draft_keep(draft, "%s \"$@\"", command)));
        draft_add_template(draft, "trial");
    } else {
        struct str rest = str_from(command);
        struct str word = {};
        while (str_split_next(&rest, ' ', &word)) {
            if (word.len > 0) {
                draft_add_word(draft, word);
            }
        }
    }
    vec_push(
        &draft->command_notes,
        "Replace nni.get_next_parameter() in the program: winnow passes the parameters "
        "as command-line options, and in the JSON file at $WINNOW_PARAMS.");
    for (size_t i = 0; i < n->arguments.len; i++) {
        draft_add_template(draft, n->arguments.ptr[i]);
    }
}

/* Hyperband and BOHB pass a parameter that is not in the search space. */
static void add_trial_budget(struct nni *n, const struct yaml_node *args, bool is_bohb)
{
    const char *low = node_text(node_get(args, "min_budget"), "1");
    const char *high =
        node_text(node_get(args, is_bohb ? "max_budget" : "R"), is_bohb ? "3" : "60");
    bool is_float = strchr(low, '.') != NULL || strchr(high, '.') != NULL;
    const char *param =
        conversion_add_param(n->c, "TRIAL_BUDGET",
                             draft_keep(n->draft, "{%s: [%s, %s], fidelity: true}",
                                        is_float ? "float" : "int", low, high));
    vec_push(
        &n->arguments,
        conversion_quote(n->c, draft_keep(n->draft, "--TRIAL_BUDGET={%s}", param)));
}

static void add_tuner(struct nni *n)
{
    const struct yaml_node *advisor = node_get(n->config, "advisor");
    const struct yaml_node *tuner =
        advisor != NULL ? advisor : node_get(n->config, "tuner");
    const char *name = node_text(
        node_get(tuner, "name"),
        advisor != NULL ? node_text(node_get(tuner, "builtinAdvisorName"), "")
                        : node_text(node_get(tuner, "builtinTunerName"), "TPE"));
    bool is_bohb = strcasecmp(name, "BOHB") == 0;
    const char *mode =
        node_text(node_get(node_get(tuner, "classArgs"), "optimize_mode"), NULL);
    conversion_add_objective(n->c, NULL,
                             mode == NULL                    ? NULL
                             : strcmp(mode, "minimize") == 0 ? "min"
                                                             : "max");
    n->c->grid = strcasecmp(name, "GridSearch") == 0;
    if (n->c->grid || strcasecmp(name, "Random") == 0) {
        draft_add_key(n->draft, "search",
                      n->c->grid ? "{sampler: grid}" : "{sampler: random}", "");
    } else if (is_bohb || strcasecmp(name, "Hyperband") == 0) {
        add_trial_budget(n, node_get(tuner, "classArgs"), is_bohb);
    } else if (strcasecmp(name, "PBTTuner") == 0 || strcasecmp(name, "PBT") == 0) {
        n->pbt = tuner;
        return;
    } else if (strcasecmp(name, "TPE") != 0) {
        conversion_warn(n->c, advisor != NULL ? "advisor" : "tuner",
                        "not supported; the `auto` sampler is used instead");
    }
    const struct yaml_node *assessor = node_get(n->config, "assessor");
    const char *stops =
        node_text(node_get(assessor, "name"),
                  node_text(node_get(assessor, "builtinAssessorName"), NULL));
    if (stops != NULL) {
        bool median = strcasecmp(stops, "Medianstop") == 0;
        draft_add_key(n->draft, "stop", median ? "{pruner: median}" : "{pruner: auto}",
                      "");
        if (!median) {
            conversion_warn(n->c, "assessor",
                            "not supported; the `auto` pruner is used instead");
        }
    }
}

/* NNI counts each step of each member as a trial, and perturbs every parameter. */
static void add_population(struct nni *n)
{
    const struct yaml_node *args = node_get(n->pbt, "classArgs");
    const struct yaml_node *size = node_get(args, "population_size");
    const struct yaml_node *trials = setting(n, "maxTrialNumber", "maxTrialNum");
    double members = size != nullptr
                         ? conversion_number(n->c, "population_size", "its value", size)
                         : 10;
    double steps =
        trials != nullptr
            ? conversion_number(n->c, "maxTrialNumber", "its value", trials) / members
            : 10;
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < n->draft->space.len; i++) {
        strbuf_addf(&names, "%s%s", i > 0 ? ", " : "",
                    draft_text(n->draft, n->draft->space.ptr[i].name));
    }
    draft_add_key(
        n->draft, "stop",
        draft_keep(n->draft,
                   "{pruner: pbt, population: %g, every: 1, max: %.0f, perturb: %s, "
                   "resample: %s, mutate: [%s]}",
                   members, fmax(floor(steps), 3),
                   node_text(node_get(args, "factor"), "0.2"),
                   node_text(node_get(args, "resample_probability"), "0.25"),
                   strbuf_cstr(&names)),
        trials != nullptr ? "" : "`max` is added; the NNI configuration has no limit");
    vec_push(&n->draft->command_notes,
             "The program must train all steps in a loop, save and print the metric "
             "after each, "
             "and resume from its save. Use $WINNOW_CHECKPOINT_DIR for "
             "load_checkpoint_dir and save_checkpoint_dir.");
    if (node_get(args, "fraction") != nullptr) {
        conversion_warn(n->c, "fraction",
                        "not converted; the worst quarter is replaced");
    }
    if (node_get(n->config, "assessor") != nullptr) {
        conversion_warn(n->c, "assessor",
                        "not converted; a population has no other pruner");
    }
}

/* Appends ", KEY: VALUE" if the setting exists. */
static void add_field(struct nni *n,
                      const char *key,
                      const struct yaml_node *value,
                      struct strbuf *out)
{
    if (value == NULL || value->kind != YAML_SCALAR
        || yaml_scalar_kind(value) == YAML_NULL || strcmp(value->text, "0") == 0) {
        return;
    }
    /* A duration without a unit is in seconds. */
    bool seconds = str_starts(str_from(key), STR_LIT("time"))
                   && yaml_scalar_kind(value) != YAML_STR;
    strbuf_addf(out, ", %s: %s%s", key, literal_text(n->c, value, LITERAL_YAML),
                seconds ? "s" : "");
}

static void add_gpus(struct nni *n, struct strbuf *run)
{
    const struct yaml_node *local = setting(n, "trainingService", "localConfig");
    const struct yaml_node *count = setting(n, "trialGpuNumber", "trial.gpuNum");
    const char *limit = node_text(node_get(local, "maxTrialNumberPerGpu"),
                                  node_text(node_get(local, "maxTrialNumPerGpu"), "1"));
    uint64_t trials = 1;
    if (count == NULL || count->kind != YAML_SCALAR
        || yaml_scalar_kind(count) == YAML_NULL) {
        return;
    }
    double gpus = conversion_number(n->c, "trialGpuNumber", "its value", count);
    bool is_shared = num_parse_u64(str_from(limit), &trials) == ERR_OK && trials > 1;
    if (is_shared && gpus > 1) {
        conversion_warn(n->c, "maxTrialNumberPerGpu",
                        "not converted; trials with several GPUs cannot share them");
    } else if (is_shared) {
        gpus *= floor(GPU_PARTS / (double)trials) / GPU_PARTS;
    }
    strbuf_addf(run, ", resources: {gpus: %g}", gpus);
}

/* The choice of devices belongs to the machine, so a sweep file has no key for it. */
static void warn_of_devices(struct nni *n)
{
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(YAML_BYTES_MAX);
    const struct yaml_node *local = setting(n, "trainingService", "localConfig");
    const struct yaml_node *indices = node_get(local, "gpuIndices");
    const char *text = indices != NULL ? literal_text(n->c, indices, LITERAL_JSON) : "";
    for (; *text != '\0'; text++) { /* an integer, a list, or a string with commas */
        if (strchr("0123456789,", *text) != NULL) {
            strbuf_addc(&list, *text);
        }
    }
    bool uses_busy =
        strcasecmp(node_text(node_get(local, "useActiveGpu"), ""), "true") == 0;
    if (list.len > 0) {
        conversion_warn(n->c, "gpuIndices",
                        uses_busy ? "pass `--gpus %s` to `winnow run`"
                                  : "set CUDA_VISIBLE_DEVICES=%s for `winnow run`",
                        strbuf_cstr(&list));
    } else if (uses_busy) {
        conversion_warn(n->c, "useActiveGpu",
                        "free GPUs are preferred; to use busy ones too, list them in "
                        "--gpus of `winnow run`");
    }
}

static void add_limits(struct nni *n)
{
    struct strbuf AUTO_STRBUF budget = STRBUF_INIT(YAML_BYTES_MAX);
    struct strbuf AUTO_STRBUF run = STRBUF_INIT(YAML_BYTES_MAX);
    if (n->pbt != nullptr) {
        add_population(n);
        strbuf_adds(&run, ", checkpoint: auto");
    } else {
        add_field(n, "trials", setting(n, "maxTrialNumber", "maxTrialNum"), &budget);
    }
    add_field(n, "time", setting(n, "maxExperimentDuration", "maxExecDuration"),
              &budget);
    if (budget.len == 0 && !n->c->grid && n->pbt == nullptr) {
        draft_add_key(n->draft, "budget", "{trials: 100}",
                      "added; the NNI configuration has no limit");
    }
    conversion_add_section(n->c, "budget", &budget, "");
    add_field(n, "parallel", node_get(n->config, "trialConcurrency"), &run);
    add_gpus(n, &run);
    add_field(n, "time_limit", node_get(n->config, "maxTrialDuration"), &run);
    conversion_add_section(n->c, "run", &run, "");
}

static void add_project(struct nni *n)
{
    const char *directory =
        node_text(setting(n, "trialCodeDirectory", "trial.codeDir"), ".");
    if (strcmp(directory, ".") != 0 && strcmp(directory, "./") != 0) {
        n->c->project_keys =
            draft_keep(n->draft, "path: %s, ", draft_text(n->draft, directory));
    }
    const char *service =
        node_text(node_get(node_get(n->config, "trainingService"), "platform"),
                  node_text(node_get(n->config, "trainingServicePlatform"), "local"));
    if (strcmp(service, "local") != 0) {
        conversion_warn(n->c, "trainingService",
                        "not converted; run `winnow agent` on those machines, see "
                        "`winnow docs guides/cluster`");
    }
}

void convert_nni(struct conversion *c,
                 const struct yaml_node *space,
                 const struct yaml_node *config)
{
    struct nni n = { .c = c, .config = config, .draft = &c->draft };
    draft_set_name(n.draft, node_text(node_get(config, "experimentName"), "sweep"));
    add_tuner(&n);
    add_space(&n, "", NULL, space);
    add_project(&n);
    add_command(&n);
    add_limits(&n);
    warn_of_devices(&n);
    vec_push(&c->draft.objective_notes,
             "The program must print the metric. winnow does not receive values passed "
             "to nni.report_final_result.");
    vec_fini(&n.arguments);
}
