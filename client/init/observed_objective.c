/* SPDX-License-Identifier: Apache-2.0 */
/* observed_objective.c – chooses the objective among the metrics that the trials of
 * `init --try` reported. */
#include "client/init/internal.h"

#include <math.h>

#include "base/json_reader.h"
#include "core/metric_name.h"
#include "core/vocabulary.h"

/* How likely a metric is the objective. Above SCORE_NAMED, each role adds a step, and
 * the guess from the source adds one. */
enum {
    SCORE_NONE,
    SCORE_UNKNOWN_NAME,
    SCORE_AMONG_SETTINGS, /* a metric's name in a file such as params.txt */
    SCORE_HELD_OUT,       /* with an unknown name */
    SCORE_NAMED,
    ROLE_STEP = 4,
    /* With an unknown name, such as `Test` and `Val`. */
    SCORE_TEST_CURVE = SCORE_NAMED + ROLE_STEP * METRIC_ROLE_LOSS + 2,
    SCORE_VALIDATION_CURVE,
    SCORE_TENSORBOARD =
        SCORE_NAMED + ROLE_STEP * METRIC_ROLE_RESULT, /* its names are not known */
    SCORE_TESTED = SCORE_NAMED + ROLE_STEP * METRIC_ROLE_TEST,
    SCORE_VALIDATED = SCORE_NAMED + ROLE_STEP * METRIC_ROLE_VALIDATION,
    /* Printed once after several fits. It adds one unless it is of the test data. */
    SCORE_SUMMARY = SCORE_NAMED + ROLE_STEP * (METRIC_ROLE_OBJECTIVE + 1),
    SCORE_STATED = 100
};

/* By the words since the previous number, as in `time 3, valid (NDCG: 0.7), test (…)`.
 */
static bool is_labelled_validation(const char *name, struct str line)
{
    struct pattern_match words;
    return str_contains(line, name)
           && find("\\D+$", str_head(line, str_find(line, str_from(name))), &words)
           && metric_role_of(words.whole) == METRIC_ROLE_VALIDATION;
}

/* Lightning's name for the value of one batch. */
static bool is_of_one_batch(const char *name)
{
    return str_ends(str_from(name), STR_LIT("_step"));
}

static bool is_training(const char *name)
{
    enum metric_role role = metric_role_of(str_from(name));
    return role == METRIC_ROLE_TRAINING || role == METRIC_ROLE_LOSS
           || is_of_one_batch(name);
}

/* `metric` is NULL unless a trial reported it. */
static int
score_name(const struct inference *init, const char *name, const json_t *metric)
{
    struct str line = str_from(json_text(metric, "line"));
    bool known = false;
    if (init->input.metric != NULL) {
        return strcmp(name, init->objective.metric) == 0 ? SCORE_STATED : SCORE_NONE;
    }
    bool guessed = str_eq_nocase_c(str_from(name), init->objective.metric);
    enum metric_role role = metric_role_of(str_from(name));
    /* The trial's objective `loss` also stands for a printed `Validation loss`. */
    struct str label = str_head(line, str_find(line, str_from(name)) + strlen(name));
    enum metric_role printed = metric_role_of(label);
    if (guessed && (printed == METRIC_ROLE_VALIDATION || printed == METRIC_ROLE_TEST)
        && printed > role) {
        role = printed;
    }
    if (role == METRIC_ROLE_RESULT && is_labelled_validation(name, line)) {
        role = METRIC_ROLE_VALIDATION;
    }
    /* Only the name of its series shows a heading such as `Validation:`. */
    if ((role == METRIC_ROLE_RESULT || (guessed && role == METRIC_ROLE_LOSS))
        && name_phase(str_from(json_text(metric, "series"))) == DATA_PHASE_VALIDATION) {
        role = METRIC_ROLE_VALIDATION;
    }
    if (role > METRIC_ROLE_TRAINING && is_of_one_batch(name)) {
        role = METRIC_ROLE_TRAINING;
    }
    (void)metric_is_max(str_from(name), &known);
    if (guessed || (known && role != METRIC_ROLE_AUXILIARY)) {
        return SCORE_NAMED + ROLE_STEP * (int)role + guessed;
    }
    return role == METRIC_ROLE_AUXILIARY ? SCORE_NONE
           : role >= METRIC_ROLE_TEST    ? SCORE_HELD_OUT
                                         : SCORE_UNKNOWN_NAME;
}

static const struct setting *find_setting(const struct inference *init,
                                          const char *name)
{
    const struct setting printed = { .flag = name };
    for (size_t i = 0; i < init->settings.list.len; i++) {
        if (meaning_is_same(&init->settings.list.ptr[i], &printed)) {
            return &init->settings.list.ptr[i];
        }
    }
    return NULL;
}

static bool never_changes(const json_t *metric)
{
    return json_equal(json_object_get(metric, "min"), json_object_get(metric, "max"));
}

static bool is_curve(const json_t *metric)
{
    return json_int(metric, "count") > 2;
}

static bool is_constant(const json_t *metric)
{
    return is_curve(metric) && never_changes(metric);
}

static bool is_whole(const json_t *metric)
{
    return json_num(metric, "value") == floor(json_num(metric, "value"));
}

static struct str name_of(const json_t *metric)
{
    return str_from(json_text(metric, "key"));
}

/* Such as `kl_loss`: its name does not show on which data it is measured. */
static bool is_loss_term(const json_t *metric)
{
    return is_curve(metric) && metric_role_of(name_of(metric)) == METRIC_ROLE_RESULT
           && finds("(?i)loss$", name_of(metric));
}

static bool is_whole_loss(const json_t *metric)
{
    return finds(
        "(?i)^(?:(?:(?:val|eval|dev|test)[a-z]*|total)[\\W_]*)*loss(?:[\\W_]total)?$",
        name_of(metric));
}

/* Such as `kl_loss` beside `loss`, or `val_kl_loss` beside `val_total_loss`. */
static bool is_part_of_loss(const json_t *metrics, const json_t *metric)
{
    enum metric_role role = metric_role_of(name_of(metric));
    if (!is_curve(metric) || role < METRIC_ROLE_RESULT || is_whole_loss(metric)
        || !finds("(?i)loss$", name_of(metric))) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const json_t *whole = json_array_get(metrics, i);
        enum metric_role its = metric_role_of(name_of(whole));
        if ((its == METRIC_ROLE_LOSS ? METRIC_ROLE_RESULT : its) == role
            && is_whole_loss(whole)
            && json_int(whole, "count") == json_int(metric, "count")) {
            return true;
        }
    }
    return false;
}

/* Its values are those of different methods, which are also metrics of their own. */
static bool has_named_rows(const json_t *metrics, const json_t *column)
{
    json_int_t rows = 0;
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const json_t *row = json_array_get(metrics, i);
        rows += json_int(row, "count") == 1
                && metric_is_row_of(name_of(row), name_of(column));
    }
    return rows > 1 && rows == json_int(column, "count");
}

static bool repeats_setting(const struct inference *init, const json_t *metric)
{
    const struct setting *setting = find_setting(init, json_text(metric, "key"));
    double value = 0;
    if (setting == NULL
        || finds("^(?!(?i:true|false|none)$)[A-Za-z]",
                 str_from(setting->default_value))) {
        return false; /* as for `--loss softmax` */
    }
    return never_changes(metric)
           || (num_parse_f64(str_from(setting->default_value), &value) == ERR_OK
               && value == json_num(metric, "value"));
}

/* Whether the source has this name and value, as in `test_size=0.2`. Counters start at
 * zero, and may stay there. */
static bool repeats_literal(const struct inference *init, const json_t *metric)
{
    const char *name = json_text(metric, "key");
    double value = json_num(metric, "value");
    if (value == 0 || !finds("^\\w+$", str_from(name))) {
        return false;
    }
    AUTO_FREE char *literal = mem_printf(
        "[(,{] *(?:%s *=|[\"']%s[\"'] *:) *\\Q%g\\E *[,)}]", name, name, value);
    return finds(literal, strbuf_str(&init->source));
}

/* Whole numbers that count up from 0 or 1 are labels, such as those of classes. */
static bool counts_up(const json_t *metric)
{
    double first = json_num(metric, "min");
    double last = json_num(metric, "value");
    json_int_t count = json_int(metric, "count");
    return count > 2 && (first == 0 || first == 1) && last == json_num(metric, "max")
           && last == first + (double)(count - 1);
}

/* Corrects the score of its name by the values that the trial showed. */
static int score_values(const json_t *metrics, const json_t *metric, int score)
{
    bool known = false;
    if (score == SCORE_HELD_OUT && is_curve(metric) && !never_changes(metric)
        && !is_whole(metric)) {
        return metric_role_of(name_of(metric)) == METRIC_ROLE_TEST
                   ? SCORE_TEST_CURVE
                   : SCORE_VALIDATION_CURVE;
    }
    /* An accuracy may stay at chance with the trial's settings. */
    bool is_idle = is_constant(metric) && !metric_is_max(name_of(metric), &known);
    if (score >= SCORE_NAMED && score < SCORE_STATED
        && ((is_idle && score < SCORE_TESTED) || json_flag(metric, "before_training")
            || is_part_of_loss(metrics, metric))) {
        return SCORE_UNKNOWN_NAME;
    }
    return score < SCORE_STATED && has_named_rows(metrics, metric) ? SCORE_NONE : score;
}

static int
score_metric(const struct inference *init, const json_t *metrics, const json_t *metric)
{
    const char *name = json_text(metric, "key");
    int score = score_values(metrics, metric, score_name(init, name, metric));
    bool is_guess = strcmp(name, init->objective.metric) == 0;
    if (score < SCORE_STATED && counts_up(metric)) {
        return SCORE_NONE;
    }
    if (score < SCORE_NAMED && never_changes(metric) && repeats_literal(init, metric)) {
        return SCORE_NONE;
    }
    if (json_flag(metric, "summary") && score >= SCORE_HELD_OUT
        && score < SCORE_STATED) {
        return SCORE_SUMMARY + (metric_role_of(str_from(name)) != METRIC_ROLE_TEST);
    }
    return !is_guess && repeats_setting(init, metric) ? SCORE_NONE : score;
}

struct reported {
    const json_t *metrics;
    const json_t *best; /* NULL: none can be the objective */
    int score;
};

/* Names cannot tell which of two results the author cares about, but a program that
 * saves its model whenever one of them improves does. A test metric does not replace a
 * validation metric. */
static const json_t *follow_saves(const struct inference *init, struct reported found)
{
    const json_t *chosen = found.best;
    int least = SCORE_NAMED;
    /* A framework's logger prints no curve, but the source names the metric. */
    bool is_guess_monitored =
        source_monitors(strbuf_str(&init->source), init->objective.metric);
    if (found.score >= SCORE_SUMMARY
        || (!is_guess_monitored
            && !json_is_false(json_object_get(found.best, "decides_saves")))) {
        return chosen;
    }
    for (size_t i = 0; i < json_array_size(found.metrics); i++) {
        const json_t *metric = json_array_get(found.metrics, i);
        int score = score_metric(init, found.metrics, metric);
        bool is_test = score >= SCORE_TESTED && score < SCORE_VALIDATED;
        bool decides = is_guess_monitored
                           ? str_eq_c(name_of(metric), init->objective.metric)
                           : json_flag(metric, "decides_saves");
        if (decides && score >= least && !is_training(json_text(metric, "key"))
            && !(is_test && found.score >= SCORE_VALIDATED)) {
            chosen = metric;
            least = score + 1;
        }
    }
    return chosen;
}

static struct reported find_reported(const struct inference *init, const json_t *report)
{
    struct reported found = { .metrics = json_object_get(report, "metrics") };
    for (size_t i = 0; i < json_array_size(found.metrics); i++) {
        const json_t *metric = json_array_get(found.metrics, i);
        int score = score_metric(init, found.metrics, metric);
        if (score > found.score
            || (score > SCORE_NONE && score == found.score
                && json_int(metric, "count") > json_int(found.best, "count"))) {
            found.best = metric;
            found.score = score;
        }
    }
    found.best = follow_saves(init, found);
    return found;
}

/* A validation or test result has only rivals that may be better ones: of the same data
 * with an unknown name, or other summaries of folds. Training values are no rivals. */
static bool has_rival(const struct inference *init, struct reported found)
{
    for (size_t i = 0; i < json_array_size(found.metrics); i++) {
        const json_t *metric = json_array_get(found.metrics, i);
        int score = score_metric(init, found.metrics, metric);
        bool is_held_out = score == SCORE_HELD_OUT || score == SCORE_VALIDATION_CURVE;
        bool competes =
            found.score >= SCORE_SUMMARY  ? score >= SCORE_SUMMARY
            : found.score >= SCORE_TESTED ? is_held_out || score == SCORE_TEST_CURVE
            : found.score == SCORE_VALIDATION_CURVE
                ? is_held_out
                : score > SCORE_NONE && !is_training(json_text(metric, "key"));
        if (competes && metric != found.best) {
            return true;
        }
    }
    return false;
}

/* Whether it is printed for the last time after the other metric. */
static bool is_printed_after(const struct inference *init,
                             const json_t *metric,
                             const json_t *other)
{
    struct str rest =
        str_from(json_text(json_array_get(init->input.reports, 0), "last_lines"));
    for (size_t at = 0; (at = str_find(rest, name_of(other))) < rest.len;) {
        rest = str_sub(rest, at, SIZE_MAX);
        rest = str_sub(rest, str_chr(rest, '\n'), SIZE_MAX);
    }
    return str_find(rest, name_of(metric)) < rest.len;
}

/* Whether it may be the result, and `training` only the means to it. */
static bool may_be_result(const struct inference *init,
                          const json_t *metric,
                          int score,
                          const json_t *training)
{
    if (score == SCORE_NONE || is_training(json_text(metric, "key")) || is_whole(metric)
        || is_constant(metric) || metric_is_speed(name_of(metric))
        || json_num(metric, "value") == json_num(training, "value")) {
        return false;
    }
    return score >= SCORE_HELD_OUT || is_loss_term(metric)
           || json_str(metric, "trend") != NULL
           || is_printed_after(init, metric, training);
}

/* Whether the trial showed a rival that the evidence does not rule out. A sweep must
 * then not start on a guess. */
static bool is_contested(const struct inference *init, struct reported found)
{
    bool trains =
        found.score < SCORE_TESTED
        && (is_training(json_text(found.best, "key")) || is_loss_term(found.best));
    for (size_t i = 0; i < json_array_size(found.metrics); i++) {
        const json_t *metric = json_array_get(found.metrics, i);
        int score = score_metric(init, found.metrics, metric);
        bool is_its_column = metric_is_row_of(name_of(found.best), name_of(metric))
                             && has_named_rows(found.metrics, metric);
        if (metric != found.best && found.score < SCORE_STATED
            && (is_its_column
                || (score == SCORE_VALIDATION_CURVE && found.score < SCORE_VALIDATED)
                || (trains && may_be_result(init, metric, score, found.best)))) {
            return true;
        }
    }
    return false;
}

/* ---- sources that the first trial did not read ---- */

struct unread {
    const char *source, *path;
    const char *metric; /* NULL: not known */
    int score;
};

/* Not an integer, which may be a count. */
#define NUMBER_PATTERN                                                                 \
    "[-+]?(?:\\d+(?=[.eE])(?:\\.\\d+)?(?:[eE][-+]?\\d+)?|(?i:nan|inf))"

/* Some programs end by printing their result without a name. */
static struct unread find_bare_number(struct inference *init, const json_t *report)
{
    const char *name = text_or(init->input.metric, "result");
    if (!finds("(^|\\n)" NUMBER_PATTERN "\\s*$",
               str_from(json_text(report, "last_lines")))
        || !finds("^[A-Za-z_]\\w*$", str_from(name))) {
        return (struct unread){ .score = SCORE_NONE };
    }
    return (struct unread){
        "pattern", draft_keep(&init->draft, "^(?<%s>" NUMBER_PATTERN ")$", name), name,
        SCORE_HELD_OUT
    };
}

/* A file that is named like saved settings is the last resort, unless the user asks for
 * one of its names. */
static int
score_in_file(const struct inference *init, const json_t *file, const char *name)
{
    int score = metric_is_row_of(str_from(init->input.metric), str_from(name))
                    ? SCORE_STATED
                    : score_name(init, name, NULL);
    if (!json_flag(file, "has_settings") || score == SCORE_STATED) {
        return score;
    }
    return score >= SCORE_NAMED && find_setting(init, name) == NULL
               ? SCORE_AMONG_SETTINGS
               : SCORE_NONE;
}

static struct unread find_unread(struct inference *init, const json_t *report)
{
    const json_t *files = json_object_get(report, "result_files");
    const json_t *tested =
        json_object_get(json_object_get(report, "objective"), "suggestion");
    struct unread best = find_bare_number(init, report);
    if (tested != NULL && init->objective.metric[0] != '\0') {
        best = (struct unread){ "pattern", json_text(tested, "pattern"),
                                json_str(tested, "metric"),
                                score_name(init, init->objective.metric, NULL) };
    }
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        struct unread next = { json_text(file, "source"), json_text(file, "path"), NULL,
                               SCORE_TENSORBOARD };
        if (json_object_get(file, "names") == NULL && next.score > best.score) {
            best = next;
        }
        for (size_t k = 0; (next.metric = facts_item(file, "names", k)) != NULL; k++) {
            next.score = score_in_file(init, file, next.metric);
            best = next.score > best.score ? next : best;
        }
    }
    return best;
}

static void use_source(struct inference *init, struct unread unread)
{
    vec_reset(&init->metrics);
    objective_add_source(init, unread.source, unread.path, "");
    if (strcmp(unread.source, "pattern") == 0 && !init->input.is_confirmed) {
        vec_push(&init->draft.objective_notes,
                 DRAFT_CHECK "does the pattern in `metrics` read the right number?");
    }
    if (unread.metric != NULL && init->input.metric == NULL) {
        objective_rename(&init->objective, unread.metric);
    }
}

/* ---- the choice ---- */

static void list_metric(json_t *listed, const json_t *metric)
{
    json_put(listed, json_text(metric, "key"), json_deep_copy(metric));
}

static void list_metrics(struct inference *init, struct reported found)
{
    json_t *listed = init->result->metrics;
    if (found.best != NULL) {
        list_metric(listed, found.best);
    }
    for (int score = found.score; score > SCORE_NONE; score--) {
        for (size_t i = 0; i < json_array_size(found.metrics); i++) {
            const json_t *metric = json_array_get(found.metrics, i);
            if (metric != found.best
                && score_metric(init, found.metrics, metric) == score) {
                list_metric(listed, metric);
            }
        }
    }
}

/* A held-out error rises when the model overfits, while the training error falls. */
static bool training_disagrees(const json_t *metrics, const char *trend)
{
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const json_t *metric = json_array_get(metrics, i);
        if (is_training(json_text(metric, "key"))
            && strcmp(text_or(json_str(metric, "trend"), trend), trend) != 0) {
            return true;
        }
    }
    return false;
}

static void use_metric(struct inference *init, struct reported found)
{
    struct inferred_objective *objective = &init->objective;
    struct str name = str_from(json_text(found.best, "key"));
    const char *trend = json_str(found.best, "trend");
    objective_rename(objective, name.ptr);
    /* A column that never changes may only repeat a setting, such as a tolerance. */
    bool is_result = found.score >= SCORE_TESTED
                     || (!is_constant(found.best) && !is_training(name.ptr));
    bool is_one_fold = json_int(found.best, "fits") > 1 && found.score < SCORE_SUMMARY;
    objective->is_contested = is_contested(init, found);
    objective->sure = found.score == SCORE_STATED
                      || (is_result && !is_one_fold && !objective->is_contested
                          && !has_rival(init, found));
    if (init->input.metric == NULL && metric_role_of(name) == METRIC_ROLE_TEST) {
        json_pushf(init->result->notes,
                   "%s is a test metric, so tuning makes it optimistic. If there is a "
                   "validation metric, name it with --minimize or --maximize.",
                   name.ptr);
    }
    if (trend != NULL && !objective->goal_known
        && !training_disagrees(found.metrics, trend)) {
        objective->max = strcmp(trend, "rises") == 0;
        objective->goal_known = true;
    }
    bool is_named = false;
    (void)metric_is_max(name, &is_named);
    if (!is_named && !objective->goal_known && is_curve(found.best)) { /* a proposal */
        objective->max = 2 * json_num(found.best, "value")
                         > json_num(found.best, "min") + json_num(found.best, "max");
    }
    if (objective->origin == ORIGIN_UNKNOWN) {
        objective->origin = ORIGIN_OUTPUT;
    }
    list_metrics(init, found);
}

/* For a program without a known result. A printed time leaves out its start. */
static void offer_durations(struct inference *init, struct reported found)
{
    const json_t *report = json_array_get(init->input.reports, 0);
    for (size_t i = 0; init->input.metric == NULL && i < json_array_size(found.metrics);
         i++) {
        const json_t *metric = json_array_get(found.metrics, i);
        if (metric_is_duration(str_from(json_text(metric, "key")))) {
            list_metric(init->result->metrics, metric);
        }
    }
    json_t *row = json_object_with("line", "the run time, as winnow measures it");
    json_put_f64(row, "value", json_num(report, "ran_ms") / 1000);
    json_put_i64(row, "count", 1);
    json_put(init->result->metrics, RUN_TIME_METRIC, row);
    if (found.best == NULL) {
        objective_rename(&init->objective, infer_result_metric(init->result));
        init->objective.origin = ORIGIN_OUTPUT;
    }
}

/* For a question: whatever else the program printed may be what the user wants. */
static void offer_the_rest(struct inference *init, struct reported found)
{
    json_t *listed = init->result->metrics;
    json_t *unread =
        json_object_get(json_array_get(init->input.reports, 0), "unread_numbers");
    (void)json_object_update_missing(listed, unread);
    for (size_t i = 0; found.score < SCORE_NAMED && i < json_array_size(found.metrics);
         i++) {
        list_metric(listed, json_array_get(found.metrics, i));
    }
}

/* The first trial's metrics remain choices, although the sweep reads another source. */
static void offer_replaced(struct inference *init, struct reported replaced)
{
    for (size_t i = 0; i < json_array_size(replaced.metrics); i++) {
        const json_t *metric = json_array_get(replaced.metrics, i);
        const char *name = json_text(metric, "key");
        if (json_object_get(init->result->metrics, name) == NULL
            && score_metric(init, replaced.metrics, metric) > SCORE_NONE) {
            list_metric(init->result->metrics, metric);
            json_put_bool(json_object_get(init->result->metrics, name), "is_unread",
                          true);
        }
    }
}

/* Returns false unless the user has chosen a number that no metric has. */
static bool use_unread_number(struct inference *init)
{
    const char *name = text_or(init->input.metric, "");
    const json_t *number = observed_metric(init, name);
    if (json_str(number, "pattern") == NULL) {
        return false;
    }
    vec_reset(&init->metrics);
    objective_add_source(init, "pattern", json_str(number, "pattern"), "");
    json_put(init->result->metrics, name, json_deep_copy(number));
    return true;
}

bool observed_objective(struct inference *init)
{
    if (use_unread_number(init)) {
        return true;
    }
    const json_t *first = json_array_get(init->input.reports, 0);
    const json_t *second = json_array_get(init->input.reports, 1);
    struct reported found = find_reported(init, first);
    struct unread unread = find_unread(init, first);
    bool is_interrupted =
        json_flag(first, "interrupted") || json_flag(second, "interrupted");
    if (unread.score > found.score && second == NULL && !is_interrupted) {
        use_source(init, unread);
        init->result->needs_trial = true;
        return false;
    }
    struct reported better = find_reported(init, second);
    struct reported replaced = {};
    if (better.best != NULL && better.score >= found.score) {
        use_source(init, unread);
        replaced = found;
        found = find_reported(init, second);
        found = found.best != NULL ? found : better;
    } else if (is_interrupted && unread.score > found.score && unread.metric != NULL) {
        use_source(init, unread);
        json_put(init->result->metrics, init->objective.metric,
                 json_object_with("line", unread.path));
        offer_replaced(init, found);
        return false;
    }
    if (found.best != NULL) {
        use_metric(init, found);
    }
    offer_replaced(init, replaced);
    bool is_complete = first != NULL && !init->result->is_cut_short;
    if (init->input.metric != NULL
            ? first != NULL && strcmp(init->input.metric, RUN_TIME_METRIC) == 0
            : is_complete && found.score < SCORE_HELD_OUT
                  && (found.best != NULL || init->input.may_ask)) {
        offer_durations(init, found);
    }
    if (is_complete && init->input.may_ask
        && (!init->objective.sure || found.score < SCORE_HELD_OUT)) {
        offer_the_rest(init, found);
    }
    if (metric_is_duration(str_from(init->objective.metric))) {
        return true;
    }
    /* A result may be both printed and written. */
    return (never_changes(found.best) && json_int(found.best, "count") <= 2
            && !init->result->is_cut_short)
           || observed_metric(init, "fold") != NULL || json_flag(found.best, "summary")
           || json_int(found.best, "fits") > 1;
}

const json_t *observed_metric(const struct inference *init, const char *name)
{
    for (size_t r = json_array_size(init->input.reports); r > 0; r--) {
        const json_t *metrics =
            json_object_get(json_array_get(init->input.reports, r - 1), "metrics");
        for (size_t i = 0; i < json_array_size(metrics); i++) {
            if (strcmp(json_text(json_array_get(metrics, i), "key"), name) == 0) {
                return json_array_get(metrics, i);
            }
        }
    }
    return json_object_get(
        json_object_get(json_array_get(init->input.reports, 0), "unread_numbers"),
        name);
}
