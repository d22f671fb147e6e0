/* SPDX-License-Identifier: Apache-2.0 */
/* convert_nni.c – converts an NNI search space, with or without its experiment
 * configuration (version 1 or 2), to a sweep file. See
 * https://nni.readthedocs.io/en/stable/hpo/search_space.html. */
#include "project/convert/convert.h"

#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "core/spec/spec_sections.h"
#include "project/convert/arguments.h"
#include "project/infer/distribution.h"

struct nni {
    const struct yaml_node *config; /* NULL: only a search space */
    struct draft *draft;
    struct convert_warnings *warnings;
    struct argument_list arguments;
    bool grid;
};

static void warn_unsupported(struct nni *n, const char *what, const char *why)
{
    vec_push(&n->warnings->list, draft_keep(n->draft, "%s: %s", what, why));
}

/* ---- the space ---- */

static const struct {
    const char *name;
    enum distribution_kind kind;
    size_t step_at; /* place of the step in _value; 0: none */
} types[] = {
    { "uniform", DISTRIBUTION_UNIFORM, 0 },
    { "quniform", DISTRIBUTION_UNIFORM, 2 },
    { "loguniform", DISTRIBUTION_LOG, 0 },
    { "qloguniform", DISTRIBUTION_LOG, 2 },
    { "normal", DISTRIBUTION_NORMAL, 0 },
    { "qnormal", DISTRIBUTION_NORMAL, 2 },
    { "lognormal", DISTRIBUTION_LOG_NORMAL, 0 },
    { "qlognormal", DISTRIBUTION_LOG_NORMAL, 2 },
};

static double value_at(const struct yaml_node *values, size_t i, double otherwise)
{
    bool there = values != NULL && values->kind == YAML_SEQ && i < values->len;
    return there ? node_number(values->items[i], otherwise) : otherwise;
}

/* Returns how the range differs from the distribution, or NULL. */
static const char *put_range(struct nni *n,
                             const char *type,
                             const struct yaml_node *values,
                             struct strbuf *out)
{
    struct distribution distribution = { .grid = n->grid };
    if (strcmp(type, "randint") == 0) { /* the upper bound is exclusive */
        bool one = values != NULL && values->len == 1;
        distribution.integer = true;
        distribution.a = one ? 0 : value_at(values, 0, 0);
        distribution.b = value_at(values, one ? 0 : 1, 2) - 1;
        return distribution_print(&distribution, out);
    }
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        if (strcmp(types[i].name, type) == 0) {
            distribution.kind = types[i].kind;
            distribution.a = value_at(values, 0, 0);
            distribution.b = value_at(values, 1, 1);
            distribution.step =
                types[i].step_at > 0 ? value_at(values, types[i].step_at, 1) : 0;
            distribution.clipped = distribution.kind == DISTRIBUTION_UNIFORM
                                   || distribution.kind == DISTRIBUTION_LOG;
            return distribution_print(&distribution, out);
        }
    }
    strbuf_adds(out, "{float: [0, 1]}");
    return DRAFT_CHECK "unknown _type; specify the range";
}

/* A choice that is a nested space is represented by its _name. */
static const struct yaml_node *label_of(const struct yaml_node *option)
{
    const struct yaml_node *name = node_get(option, "_name");
    return name != NULL ? name : option;
}

static const char *put_options(const struct yaml_node *values, struct strbuf *out)
{
    VEC(const struct yaml_node *) labels = { 0 };
    for (size_t i = 0; values != NULL && i < values->len; i++) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&labels, label_of(values->items[i]));
    }
    const char *differs = choices_print(labels.ptr, labels.len, out);
    vec_fini(&labels);
    return differs;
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
        if (name == NULL || name->kind != YAML_SCALAR || values->items[i]->len < 2) {
            continue;
        }
        char *AUTO_FREE below = mem_printf("%s.%s.", param, name->text);
        char *AUTO_FREE when = mem_printf("%s == '%s'", param, name->text);
        add_space(n, below, when, values->items[i]);
    }
}

/* Puts the condition into the braces of a range; a bare list gets some. */
static void add_condition(struct strbuf *range, const char *when)
{
    char *AUTO_FREE text = strbuf_take(range);
    size_t len = strlen(text);
    range->max = YAML_BYTES_MAX;
    if (text[0] == '{') {
        strbuf_add(range, text, len - 1);
    } else {
        strbuf_addf(range, "{choice: %s", text);
    }
    strbuf_adds(range, ", when: ");
    spec_print_text(when, range);
    strbuf_addc(range, '}');
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_parameter(struct nni *n,
                          const char *name,
                          const char *when,
                          const struct yaml_node *node)
{
    struct strbuf AUTO_STRBUF range = STRBUF_INIT(YAML_BYTES_MAX);
    const char *type = node_text(node_get(node, "_type"), "");
    const struct yaml_node *values = node_get(node, "_value");
    bool choice = strcmp(type, "choice") == 0;
    const char *differs =
        choice ? put_options(values, &range) : put_range(n, type, values, &range);
    if (when != NULL) {
        add_condition(&range, when);
    }
    struct argument argument = { .flag = draft_keep(n->draft, "%s", name),
                                 .conditional = when != NULL };
    argument.param = draft_add_param(n->draft, str_from(name), strbuf_cstr(&range),
                                     differs != NULL ? differs : "");
    vec_push(&n->arguments.list, argument);
    if (differs != NULL) {
        warn_unsupported(n, name, differs);
    }
    if (choice) {
        add_inner(n, argument.param, values);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_space(struct nni *n,
                      const char *prefix,
                      const char *when,
                      const struct yaml_node *space)
{
    for (size_t i = 0; i < space->len; i++) {
        if (node_get(space->items[i], "_type") != NULL) {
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
    struct str part = { 0 };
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
    if (command == NULL) {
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
        struct str word = { 0 };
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
    arguments_write(&n->arguments, ARGUMENT_OPTIONS, draft);
}

static void add_tuner(struct nni *n)
{
    const struct yaml_node *tuner = node_get(n->config, "tuner");
    const char *name = node_text(node_get(tuner, "name"),
                                 node_text(node_get(tuner, "builtinTunerName"), "TPE"));
    const char *mode =
        node_text(node_get(node_get(tuner, "classArgs"), "optimize_mode"), "maximize");
    n->draft->goal = strcmp(mode, "minimize") == 0 ? "min" : "max";
    n->grid = strcasecmp(name, "GridSearch") == 0;
    if (n->grid || strcasecmp(name, "Random") == 0) {
        draft_add_key(n->draft, "search",
                      n->grid ? "{sampler: grid}" : "{sampler: random}", "");
    } else if (strcasecmp(name, "TPE") != 0) {
        warn_unsupported(n, "tuner",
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
            warn_unsupported(n, "assessor",
                             "not supported; the `auto` pruner is used instead");
        }
    }
}

static void add_limits(struct nni *n)
{
    const char *trials = node_text(setting(n, "maxTrialNumber", "maxTrialNum"), NULL);
    const char *time =
        node_text(setting(n, "maxExperimentDuration", "maxExecDuration"), NULL);
    const char *parallel =
        node_text(setting(n, "trialConcurrency", "trialConcurrency"), NULL);
    const char *gpus = node_text(setting(n, "trialGpuNumber", "trial.gpuNum"), NULL);
    const char *limit = node_text(node_get(n->config, "maxTrialDuration"), NULL);
    struct strbuf AUTO_STRBUF run = STRBUF_INIT(1000);
    if (trials == NULL && time == NULL) {
        draft_add_key(n->draft, "budget", "{trials: 100}",
                      "added; the NNI configuration has no limit");
    } else {
        draft_add_key(
            n->draft, "budget",
            draft_keep(n->draft, "{%s%s%s%s%s}", trials != NULL ? "trials: " : "",
                       trials != NULL ? trials : "",
                       trials != NULL && time != NULL ? ", " : "",
                       time != NULL ? "time: " : "", time != NULL ? time : ""),
            "");
    }
    if (parallel != NULL) {
        strbuf_addf(&run, ", parallel: %s", parallel);
    }
    if (gpus != NULL && strcmp(gpus, "0") != 0) {
        strbuf_addf(&run, ", resources: {gpus: %s}", gpus);
    }
    if (limit != NULL) {
        strbuf_addf(&run, ", time_limit: %s", limit);
    }
    if (run.len > 0) {
        draft_add_key(n->draft, "run",
                      draft_keep(n->draft, "{%s}", strbuf_cstr(&run) + 2), "");
    }
}

static void add_project(struct nni *n)
{
    const char *directory =
        node_text(setting(n, "trialCodeDirectory", "trial.codeDir"), ".");
    if (strcmp(directory, ".") != 0 && strcmp(directory, "./") != 0) {
        struct draft_row row = { .name = "project", .note = "" };
        row.value = draft_keep(n->draft, "{path: %s}", draft_text(n->draft, directory));
        vec_push(&n->draft->before_command, row);
    }
    const char *service =
        node_text(node_get(node_get(n->config, "trainingService"), "platform"),
                  node_text(node_get(n->config, "trainingServicePlatform"), "local"));
    if (strcmp(service, "local") != 0) {
        warn_unsupported(n, "trainingService",
                         "not converted; run `winnow agent` on those machines, see "
                         "docs/guides/cluster.md");
    }
}

void convert_nni(const struct yaml_node *space,
                 const struct yaml_node *config,
                 struct draft *draft,
                 struct convert_warnings *warnings)
{
    struct nni n = { .config = config, .draft = draft, .warnings = warnings };
    draft_set_name(draft, node_text(node_get(config, "experimentName"), "sweep"));
    add_tuner(&n);
    add_space(&n, "", NULL, space);
    add_project(&n);
    add_command(&n);
    add_limits(&n);
    vec_push(&draft->objective_notes,
             DRAFT_CHECK "set the name of the metric that the program prints. winnow "
                         "does not receive values passed to nni.report_final_result.");
    vec_fini(&n.arguments.list);
}
