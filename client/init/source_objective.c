/* SPDX-License-Identifier: Apache-2.0 */
/* source_objective.c – infers the objective from the metric names in the print and
 * logging calls of Python, R and C++ source. `winnow plan FILE --try` shows what the
 * program really prints. */
#include "client/init/init.h"

#include <stdio.h>

#include "base/ascii.h"
#include "base/map.h"
#include "client/init/internal.h"
#include "core/metric_name.h"

enum {
    CANDIDATES_MAX = 128,
    SOURCE_LINE_MAX = 2000 /* longer ones hold data */
};

/* How good a name is as an objective; a higher rank wins, and the first of equals. */
enum rank {
    RANK_NONE,
    RANK_TRAIN,    /* a training metric */
    RANK_LOSS,     /* a plain loss is usually the training loss */
    RANK_UNLOGGED, /* a validation or test metric that may never be reported */
    RANK_OTHER,
    RANK_HELD_OUT, /* on a line about validation or testing */
    RANK_TEST,
    RANK_VALID_MAX,
    RANK_VALID
};

struct candidate {
    struct str name;
    enum rank rank;
    enum metric_origin origin;
    bool max, goal_known;
};

struct scan {
    const json_t *facts;
    struct str source;
    struct pattern *labels; /* "Val Loss: {x:.4f}", "loss=%f", print("loss:", x) */
    struct pattern *keys;   /* {"val_loss": x}, log("val_loss", x), dict(val_loss=x) */
    struct pattern *held_out;
    struct pattern *training;
    struct map_str logged[ORIGIN_NR]; /* variables that are passed to logging calls */
    struct candidate list[CANDIDATES_MAX];
    size_t len;
    bool prints_items; /* of a dictionary: print(f"{key}: {value}") */
};

static bool matches(struct pattern *pattern, struct str text)
{
    struct pattern_match match = { .end = 0 };
    return find_next(pattern, text, &match);
}

/* `before` is the part of the line that precedes the name. */
static enum rank rank_of(const struct scan *scan, struct str name, struct str before)
{
    bool known = false;
    bool max = metric_is_max(name, &known);
    enum metric_role role = metric_role_of(name);
    if (!known || role == METRIC_ROLE_AUXILIARY) {
        return RANK_NONE;
    }
    if (role == METRIC_ROLE_TRAINING) {
        return RANK_TRAIN;
    }
    if (role == METRIC_ROLE_VALIDATION || contains_any(name, "Vali |vali_")) {
        return max ? RANK_VALID_MAX : RANK_VALID;
    }
    if (role == METRIC_ROLE_TEST) {
        return RANK_TEST;
    }
    if (role != METRIC_ROLE_LOSS && matches(scan->held_out, before)) {
        return RANK_HELD_OUT;
    }
    if (matches(scan->training, before)) {
        return RANK_TRAIN;
    }
    return contains_any(name, "loss|Loss") ? RANK_LOSS : RANK_OTHER;
}

/* A running best hides the curve that early stopping needs; a mean beats one sample. */
static int score_of(const struct candidate *candidate)
{
    bool is_best = contains_any(candidate->name, "best|Best|last|Last");
    return ((int)candidate->rank * 2 + (is_best ? 0 : 1)) * ORIGIN_NR
           + (int)candidate->origin;
}

/* In f"Val: {val_acc:.4f}" only the variable shows what the number is. */
static struct str meaning_of(struct str line, struct str name)
{
    struct str after =
        str_sub(line, (size_t)(name.ptr - line.ptr) + name.len, SIZE_MAX);
    if (!str_starts(after, STR_LIT(": {"))
        || !(str_eq_nocase_c(name, "val") || str_eq_nocase_c(name, "valid"))) {
        return name;
    }
    struct str field = str_sub(after, 3, str_chr(after, '}') - 3);
    return str_sub(field, 0, str_chr(field, ':'));
}

static void add_candidate(struct scan *scan,
                          struct str line,
                          struct str name,
                          enum metric_origin origin)
{
    bool known = false;
    struct str meaning = meaning_of(line, name);
    struct candidate next = { .name = name,
                              .origin = origin,
                              .max = metric_is_max(meaning, &known),
                              .goal_known = metric_goal_is_certain(meaning) };
    next.rank = rank_of(scan, meaning, str_sub(line, 0, (size_t)(name.ptr - line.ptr)));
    /* In "Test Accuracy of %s: %d", a class follows the name, and not its value. */
    struct str after =
        str_sub(line, (size_t)(name.ptr - line.ptr) + name.len, SIZE_MAX);
    if (next.rank > RANK_OTHER && finds("^ *(\\{[^}]*\\}|%[-0-9]*[ds]) *:", after)) {
        next.rank = RANK_OTHER;
    }
    if (origin == ORIGIN_UNKNOWN && next.rank != RANK_NONE) {
        bool may_be_printed = scan->prints_items && next.rank == RANK_OTHER;
        next.rank =
            next.rank >= RANK_TEST || may_be_printed ? RANK_UNLOGGED : RANK_TRAIN;
    }
    for (size_t i = 0; i < scan->len; i++) {
        if (str_eq(scan->list[i].name, next.name)) {
            if (score_of(&next) > score_of(&scan->list[i])) {
                scan->list[i] = next;
            }
            return;
        }
    }
    if (next.rank != RANK_NONE && scan->len < CANDIDATES_MAX) {
        scan->list[scan->len++] = next;
    }
}

static const struct {
    const char *calls;
    enum metric_origin origin;
} logging_calls[] = {
    { "wandb.log(|run.log(", ORIGIN_WANDB },
    { "self.log(|self.log_dict(", ORIGIN_LIGHTNING },
    { ".add_scalar(|summary.scalar(", ORIGIN_TENSORBOARD },
    { ".writerow(|DictWriter(", ORIGIN_CSV },
    { "print(|printf(|println(|.info(|.echo(|.log_metric(|.log_metrics(|.set_postfix(|"
      ".set_description(|tqdm.write(|stdout.write(|cat(\"|message(|<<|dumps(",
      ORIGIN_OUTPUT },
};

static enum metric_origin origin_of_call(struct str line, struct str *arguments_out)
{
    for (size_t i = 0; i < ARRAY_LEN(logging_calls); i++) {
        struct str calls = str_from(logging_calls[i].calls);
        struct str call = {};
        while (str_split_next(&calls, '|', &call)) {
            size_t at = str_find(line, call);
            if (at < line.len) {
                *arguments_out = str_trim(str_sub(line, at + call.len, SIZE_MAX));
                return logging_calls[i].origin;
            }
        }
    }
    return ORIGIN_UNKNOWN;
}

static struct str leading_name(struct str text)
{
    size_t len = 0;
    while (ascii_is_word(str_at(text, len))) {
        len++;
    }
    return str_sub(text, 0, len);
}

/* Notes `metrics` for `wandb.log(metrics)` and `wandb.log({**metrics})`, so that
 * `metrics = {…}` counts as logged. */
static void find_logged_variables(struct scan *scan)
{
    struct str rest = scan->source;
    struct str line = {};
    while (str_split_next(&rest, '\n', &line)) {
        struct str arguments = {};
        enum metric_origin origin = origin_of_call(line, &arguments);
        size_t unpacked = str_find(arguments, STR_LIT("**"));
        if (str_at(arguments, 0) == '{' && unpacked < arguments.len) {
            arguments = str_sub(arguments, unpacked + 2, SIZE_MAX);
        }
        struct str name = leading_name(arguments);
        if (name.len > 0 && !str_eq_c(name, "self")
            && contains_any(str_trim(str_sub(arguments, name.len, 2)), ")|,|}")
            && str_at(arguments, name.len) != '(') {
            map_str_set(&scan->logged[origin], name, NULL);
        }
    }
}

static enum metric_origin origin_of(const struct scan *scan, struct str line)
{
    struct str arguments = {};
    enum metric_origin origin = origin_of_call(line, &arguments);
    for (int i = ORIGIN_NR - 1; i > ORIGIN_UNKNOWN && origin == ORIGIN_UNKNOWN; i--) {
        if (map_str_has(&scan->logged[i], leading_name(str_trim(line)))) {
            origin = (enum metric_origin)i;
        }
    }
    /* Logging that an option enables is usually off. */
    bool optional =
        origin != ORIGIN_OUTPUT && facts_has(scan->facts, "optional_logging", line);
    return optional ? ORIGIN_UNKNOWN : origin;
}

static bool is_metric(struct str name)
{
    bool known = false;
    (void)metric_is_max(str_trim(name), &known);
    return known;
}

/* The first group that took part in the match. */
static struct str name_in(const struct pattern_match *match)
{
    return match->groups[match->groups[0].ptr != NULL ? 0 : 1];
}

static bool has_metric(struct pattern *pattern, struct str line)
{
    struct pattern_match match = { .end = 0 };
    while (find_next(pattern, line, &match)) {
        if (is_metric(meaning_of(line, name_in(&match)))) {
            return true;
        }
    }
    return false;
}

static bool is_in_string(struct str line, size_t at)
{
    char quote = 0;
    for (size_t i = 0; i < at; i++) {
        char c = line.ptr[i];
        if (c == '\\') {
            i++;
        } else if (c == quote) {
            quote = 0;
        } else if (quote == 0 && (c == '"' || c == '\'')) {
            quote = c;
        }
    }
    return quote != 0;
}

static void scan_line(struct scan *scan, struct str line)
{
    if (str_at(str_trim(line), 0) == '#'
        || !contains_any(line, "\"|'|.log|.set_postfix(")
        || contains_any(line, "add_argument(|.option(|DEFINE_|raise |assert |def ")
        || !(has_metric(scan->labels, line) || has_metric(scan->keys, line))) {
        return;
    }
    enum metric_origin origin = origin_of(scan, line);
    bool is_path = contains_any(line, "save|path|filename|.pt|.ckpt|.h5");
    struct pattern_match match = { .end = 0 };
    while (find_next(scan->labels, line, &match)) {
        /* A format string is usually printed, if not by this statement. */
        bool formats = !contains_any(match.whole, "\"|'") && !is_path;
        if ((origin == ORIGIN_OUTPUT || (origin == ORIGIN_UNKNOWN && formats))
            && is_in_string(line, (size_t)(match.whole.ptr - line.ptr))) {
            add_candidate(scan, line, name_in(&match), ORIGIN_OUTPUT);
        }
    }
    bool takes_keywords = contains_any(line, "dict(|.set_postfix(");
    for (match.end = 0; find_next(scan->keys, line, &match);) {
        bool is_lookup = str_ends(match.whole, STR_LIT("]")) && origin != ORIGIN_CSV
                         && str_at(line, match.end + 1) != '=';
        if (match.groups[0].ptr != NULL ? !is_lookup : takes_keywords) {
            add_candidate(scan, line, name_in(&match), origin);
        }
    }
}

static void scan_source(struct scan *scan)
{
#define WORD "[A-Za-z][\\w./@^-]*"
    struct pattern *AUTO_COMPILED labels =
        find_compile("(?<![\\\\%])(?<name>" WORD "(?: " WORD "){0,2}) *[:=]? *"
                     "(?:\\{|%[-+0-9.]*l?[dfgeEGs]|[\"'] *(?:,|<<|\\+|%))"
                     "|(?<sentence>Accuracy) of [^:\"']*: *[{%]");
    struct pattern *AUTO_COMPILED keys = find_compile(
        "[\"'](?<name>" WORD "(?: " WORD ")?)[\"'] *[:,\\]]|[(,] *(?<keyword>\\w+)=");
    struct pattern *AUTO_COMPILED held_out =
        find_compile("(?i)(?:[^a-z]|\\\\n)(?:val|valid|validation|eval|test)[^a-z_]");
    struct pattern *AUTO_COMPILED training =
        find_compile("(?i)(?:[^a-z]|\\\\n)train(?:ing)?[^a-z_]");
    struct str rest = scan->source;
    struct str line = {};
    scan->labels = labels;
    scan->keys = keys;
    scan->held_out = held_out;
    scan->training = training;
    scan->prints_items =
        finds("\\{(?:k|key|name)\\} *[:=] *\\{|"
              "\\} *[:=] *\\{[^\\n]{0,20}\\.format\\((?:str\\()?(?:k|key|name)\\b",
              scan->source);
    find_logged_variables(scan);
    while (str_split_next(&rest, '\n', &line)) {
        scan_line(scan, str_sub(line, 0, SOURCE_LINE_MAX));
    }
    for (size_t i = 0; i < ARRAY_LEN(scan->logged); i++) {
        map_str_fini(&scan->logged[i]);
    }
}

/* The Trainer's argument, as a keyword or in a dict. */
static void use_metric_for_best_model(struct str source, struct inferred_objective *out)
{
    struct pattern_match match;
    if (out->sure
        && find("\\bmetric_for_best_model[\"']? *[=:] "
                "*[\"'](?:eval_)?(?<name>[\\w@/-]+)[\"']",
                source, &match)) {
        (void)snprintf(out->metric, sizeof out->metric, "eval_%.*s",
                       STR_ARG(match.groups[0]));
        out->max = metric_is_max(match.groups[0], &out->goal_known);
    }
}

/* Some frameworks print metrics without a call in the source. */
static bool find_framework(struct str source, struct inferred_objective *out)
{
    static const struct {
        const char *uses[2];
        const char *held_out[2]; /* either */
        const char *metric;
    } table[] = {
        { { "keras", ".fit(" }, { "validation_data", "validation_split" }, "val_loss" },
        { { "TrainingArguments", "Trainer(" },
          { "eval_strategy", "evaluation_strategy" },
          "eval_loss" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        if (str_contains(source, table[i].uses[0])
            && str_contains(source, table[i].uses[1])) {
            out->sure = str_contains(source, table[i].held_out[0])
                        || str_contains(source, table[i].held_out[1]);
            (void)snprintf(out->metric, sizeof out->metric, "%s",
                           out->sure ? table[i].metric : "loss");
            use_metric_for_best_model(source, out);
            return true;
        }
    }
    return false;
}

static const struct candidate *best_of(const struct scan *scan)
{
    const struct candidate *best = NULL;
    for (size_t i = 0; i < scan->len; i++) {
        const struct candidate *next = &scan->list[i];
        best = best == NULL || score_of(next) > score_of(best) ? next : best;
    }
    return best;
}

/* Lists the other metrics of the same origin, as many as fit. */
static void list_others(const struct scan *scan,
                        const struct candidate *best,
                        struct inferred_objective *out)
{
    size_t used = 0;
    for (size_t i = 0; i < scan->len; i++) {
        struct str name = scan->list[i].name;
        if (&scan->list[i] != best && scan->list[i].origin == best->origin
            && used + name.len + 3 < sizeof out->others) {
            used += (size_t)snprintf(out->others + used, sizeof out->others - used,
                                     "%s%.*s", used > 0 ? ", " : "", STR_ARG(name));
        }
    }
}

/* Takes the first metric of a list of _probe/metrics.py that is known to be one. */
static bool
find_listed(const json_t *facts, const char *list, struct inferred_objective *out)
{
    const json_t *metrics = json_object_get(facts, list);
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const json_t *metric = json_array_get(metrics, i);
        bool known = false;
        bool max = metric_is_max(str_from(json_str(metric, "meaning")), &known);
        if (!known && !json_flag(metric, "sure")) {
            continue;
        }
        struct str arguments = {};
        enum metric_origin origin =
            origin_of_call(str_from(json_str(metric, "line")), &arguments);
        (void)snprintf(out->metric, sizeof out->metric, "%s",
                       text_or(json_str(metric, "name"), ""));
        (void)snprintf(out->pattern, sizeof out->pattern, "%s",
                       text_or(json_str(metric, "pattern"), ""));
        out->origin = origin != ORIGIN_UNKNOWN ? origin : ORIGIN_OUTPUT;
        out->max = max;
        out->goal_known = metric_goal_is_certain(str_from(json_str(metric, "meaning")));
        out->sure = json_flag(metric, "sure");
        return true;
    }
    return false;
}

/* For a held-out metric whose name is not spelled out in a logging call. */
static bool
find_indirect(const struct scan *scan, enum rank best, struct inferred_objective *out)
{
    return (best < RANK_VALID_MAX && find_listed(scan->facts, "staged_metrics", out))
           || (best < RANK_HELD_OUT
               && find_listed(scan->facts, "implied_metrics", out));
}

static struct inferred_objective choose_by_names(struct str source, const json_t *facts)
{
    struct inferred_objective guess = { .origin = ORIGIN_OUTPUT };
    struct scan scan = { .source = source, .facts = facts };
    if (find_framework(source, &guess)
        || find_listed(facts, "library_metrics", &guess)) {
        return guess;
    }
    scan_source(&scan);
    const struct candidate *best = best_of(&scan);
    if (find_indirect(&scan, best != NULL ? best->rank : RANK_NONE, &guess)
        || best == NULL) {
        return guess;
    }
    (void)snprintf(guess.metric, sizeof guess.metric, "%.*s", STR_ARG(best->name));
    guess.origin = best->origin;
    guess.max = best->max;
    guess.goal_known = best->goal_known;
    /* The only metric of a neural network is most likely that of its training data. */
    bool is_training =
        best->rank == RANK_TRAIN
        || (best->rank < RANK_HELD_OUT && str_contains(source, ".backward("));
    guess.sure = best->rank >= RANK_TEST
                 || (scan.len == 1 && !is_training && best->origin != ORIGIN_UNKNOWN);
    list_others(&scan, best, &guess);
    return guess;
}

/* Reads the arguments of a ModelCheckpoint of Keras or Lightning. The name is empty
 * unless it keeps the best model by a result of neither the training nor the test data.
 */
static struct candidate read_monitor(struct str source, struct str arguments)
{
    struct pattern_match match;
    bool is_keras = finds("\\bsave_best_only *= *True", arguments);
    if ((!is_keras && !str_contains(source, "lightning"))
        || !find("\\bmonitor *= *[\"'](?<name>[\\w@/.-]+)[\"']", arguments, &match)) {
        return (struct candidate){};
    }
    struct candidate kept = { .name = match.groups[0],
                              .origin = is_keras ? ORIGIN_OUTPUT : ORIGIN_LIGHTNING };
    bool known = false;
    bool is_named_max = metric_is_max(kept.name, &known);
    /* Without a mode, Lightning minimises and Keras goes by the name. */
    kept.goal_known = finds("\\bmode *= *[\"']m(?:in|ax)", arguments)
                      || (!is_keras && !finds("\\bmode *=", arguments));
    kept.max =
        kept.goal_known ? finds("\\bmode *= *[\"']max", arguments) : is_named_max;
    enum metric_role role = metric_role_of(kept.name);
    bool is_result =
        role == METRIC_ROLE_VALIDATION
        || (!is_keras && (role == METRIC_ROLE_RESULT || role == METRIC_ROLE_UNKNOWN));
    bool keeps_worst = metric_goal_is_certain(kept.name) && kept.max != is_named_max;
    /* Keras has this old name only if the model is compiled with it. */
    bool is_absent = is_keras && str_eq_c(kept.name, "val_acc")
                     && !finds("metrics *=.*[\"']acc[\"']", source);
    return is_result && !keeps_worst && !is_absent ? kept : (struct candidate){};
}

/* The name is empty if there is none, or if several metrics each keep a model. */
static struct candidate find_monitor(struct str source)
{
    struct pattern *AUTO_COMPILED call =
        find_compile("ModelCheckpoint(?<arguments>\\((?:[^()]++|(?&arguments))*\\))");
    struct candidate found = {};
    for (struct pattern_match match = {}; find_next(call, source, &match);) {
        struct candidate next = read_monitor(source, match.groups[0]);
        if (next.name.len > 0 && found.name.len > 0 && !str_eq(next.name, found.name)) {
            return (struct candidate){};
        }
        found = next.name.len > 0 ? next : found;
    }
    return found;
}

bool source_monitors(struct str source, const char *metric)
{
    struct str name = find_monitor(source).name;
    return name.len > 0 && str_eq_c(name, metric);
}

/* Only the metric by which a program keeps its model has that model's value. */
struct inferred_objective source_objective(struct str source, const json_t *facts)
{
    const struct inferred_objective named = choose_by_names(source, facts);
    struct candidate monitor = find_monitor(source);
    if (monitor.name.len == 0) {
        return named;
    }
    struct inferred_objective guess = named;
    if (!str_eq_c(monitor.name, named.metric) || named.origin == ORIGIN_UNKNOWN) {
        guess = (struct inferred_objective){ .origin = monitor.origin };
        (void)snprintf(guess.metric, sizeof guess.metric, "%.*s",
                       STR_ARG(monitor.name));
        (void)snprintf(guess.others, sizeof guess.others, "%s",
                       named.origin == monitor.origin ? named.metric : "");
    }
    guess.max = monitor.max;
    guess.goal_known = monitor.goal_known;
    guess.sure = true;
    return guess;
}
