/* SPDX-License-Identifier: Apache-2.0 */
/* classification.c – matches predictions to classes, chooses the positive label, and
 * decides which classification metrics are defined. metrics.c has the formulas. */
#include "serving/measure/internal.h"

#define NEEDS_SCORES                                                                   \
    "it needs scores, but the model predicts class labels; make it return "            \
    "probabilities (in MLflow: pyfunc_predict_fn='predict_proba')"
#define NEEDS_PROBABILITIES                                                            \
    "the model predicts scores outside 0..1, which have no threshold; make it return " \
    "probabilities, or use roc_auc or average_precision"
#define NEEDS_POSITIVE "the positive class is unknown; name it with --pos-label"
#define NEEDS_ALL_CLASSES                                                              \
    "it needs rows of every class and a score for every class; add rows of the "       \
    "missing classes, or choose one of several classes with --pos-label"

enum form {
    FORM_LABELS,
    FORM_SCORE,       /* one number, which grows with the second of two classes */
    FORM_PROBABILITY, /* the same, within 0..1 */
    FORM_PROBABILITIES
};

/* One version's predictions, read as those of a classifier. */
struct classifier {
    const struct predictions *version;
    enum form form;
    VEC(struct label_value) columns;   /* the class of each score */
    VEC(struct label_value) predicted; /* one per row; empty for FORM_SCORE */
    struct label_value_set classes;    /* that it can predict */
};

struct classification {
    struct measure *measure;
    struct measure_report *report;
    struct classifier classifiers[MEASURE_VERSIONS_MAX];
    const char *stated; /* --classes, or NULL */
    bool has_positive;
    struct label_value positive;
};

/* ---- scores ---- */

/* Negating a single number keeps its order exactly; 1 - p could round into ties. */
static double score_of(const struct classifier *classifier, size_t row, size_t column)
{
    const struct predictions *version = classifier->version;
    if (classifier->form == FORM_PROBABILITIES) {
        return version->probabilities.ptr[row * version->columns + column];
    }
    double score = version->values.ptr[row].number;
    return column == 1 ? score : -score;
}

static double
probability_of(const struct classifier *classifier, size_t row, size_t column)
{
    double score = score_of(classifier, row, column);
    return classifier->form == FORM_PROBABILITY && column == 0 ? 1.0 + score : score;
}

/* The number of columns if the class has none. */
static size_t find_column(const struct classifier *classifier, struct label_value label)
{
    size_t i = 0;
    while (i < classifier->columns.len
           && !label_value_eq(classifier->columns.ptr[i], label)) {
        i++;
    }
    return i;
}

/* ---- reading the predictions ---- */

static enum err_code
match_columns(struct classification *c, struct classifier *classifier, struct err *err)
{
    AUTO_LABEL_VALUE_SET struct label_value_set columns = { .list = {} };
    enum err_code code = classes_of_columns(c->measure, classifier->version, c->stated,
                                            c->report, &columns, err);
    for (size_t i = 0; i < columns.list.len; i++) {
        vec_push(&classifier->columns, columns.list.ptr[i]);
    }
    return code;
}

/* A single number is about the usual positive class, or else about --pos-label. */
static enum err_code match_number(struct classification *c,
                                  struct classifier *classifier,
                                  size_t example,
                                  struct err *err)
{
    const struct predictions *version = classifier->version;
    const struct label_value_set *classes = &c->measure->classes;
    struct label_value pair[2];
    if (!label_value_set_as_binary(classes, &c->measure->texts, pair)) {
        AUTO_FREE char *labels = classes_list(classes->list.ptr, classes->list.len);
        size_t at = label_value_set_find(classes, c->positive);
        if (classes->list.len != 2 || !c->has_positive || at == 2) {
            return err_set(
                err, ERR_INVALID,
                "%s predicts numbers such as %s, but the labels are %s: %s",
                version->name, label_value_quote(version->values.ptr[example]).text,
                labels,
                classes->list.len == 2
                    ? "name the class that the numbers score with --pos-label"
                    : "write quantities as plain numbers (--task regression), pass "
                      "marks of missing labels to --na, or make it return classes");
        }
        pair[0] = classes->list.ptr[1 - at];
        pair[1] = c->positive;
    }
    vec_push(&classifier->columns, pair[0]);
    vec_push(&classifier->columns, pair[1]);
    return ERR_OK;
}

static enum err_code
choose_form(struct classification *c, struct classifier *classifier, struct err *err)
{
    const struct predictions *version = classifier->version;
    size_t len = c->measure->labels.len;
    if (version->columns > 0) {
        classifier->form = FORM_PROBABILITIES;
        return match_columns(c, classifier, err);
    }
    size_t example = task_find_continuous(c->measure, version);
    struct label_value pair[2];
    /* Among strings, "1.3" is a class that no row has rather than a score. */
    bool are_strings =
        !label_value_any(version->values.ptr, len, label_value_is_unquoted)
        && !label_value_is_text(c->measure->classes.list.ptr[0])
        && !label_value_any(c->measure->labels.ptr, len, label_value_is_unquoted)
        && !label_value_set_as_binary(&c->measure->classes, &c->measure->texts, pair);
    if (example == len || are_strings) {
        classifier->form = FORM_LABELS;
        return ERR_OK;
    }
    size_t text = label_value_find(version->values.ptr, len, label_value_is_text);
    if (text < len) {
        return err_set(err, ERR_INVALID,
                       "%s predicts scores, but %s for line %zu, which is not a number",
                       version->name, label_value_quote(version->values.ptr[text]).text,
                       c->measure->lines.ptr[text]);
    }
    classifier->form =
        label_value_any(version->values.ptr, len, label_value_is_no_probability)
            ? FORM_SCORE
            : FORM_PROBABILITY;
    return c->stated != NULL ? match_columns(c, classifier, err)
                             : match_number(c, classifier, example, err);
}

/* The first of the likeliest classes wins, as with numpy's argmax. */
static struct label_value predict_class(const struct classifier *classifier, size_t row)
{
    size_t best = 0;
    if (classifier->columns.len == 0) {
        return classifier->version->values.ptr[row];
    }
    for (size_t i = 1; i < classifier->columns.len; i++) {
        if (probability_of(classifier, row, i)
            > probability_of(classifier, row, best)) {
            best = i;
        }
    }
    return classifier->columns.ptr[best];
}

/* The number of members that `other` lacks. *last_out is the last of them. */
static size_t count_missing(const struct label_value_set *set,
                            const struct label_value_set *other,
                            struct label_value *last_out)
{
    size_t missing = 0;
    for (size_t i = 0; i < set->list.len; i++) {
        if (!label_value_set_has(other, set->list.ptr[i])) {
            *last_out = set->list.ptr[i];
            missing++;
        }
    }
    return missing;
}

/* Finds labels that are encoded or spelled differently from the model's classes. */
static enum err_code check_classes(const struct classification *c,
                                   const struct classifier *classifier,
                                   struct err *err)
{
    const struct label_value_set *labels = &c->measure->classes;
    const struct label_value_set *predicted = &classifier->classes;
    const char *name = classifier->version->name;
    struct label_value label = { .text = NULL };
    struct label_value prediction = { .text = NULL };
    size_t unpredicted = count_missing(labels, predicted, &label);
    if (unpredicted == labels->list.len) {
        AUTO_FREE char *expected = classes_list(labels->list.ptr, labels->list.len);
        AUTO_FREE char *found = classes_list(predicted->list.ptr, predicted->list.len);
        bool numbers =
            !label_value_any(labels->list.ptr, labels->list.len, label_value_is_text)
            && !label_value_any(predicted->list.ptr, predicted->list.len,
                                label_value_is_text);
        return err_set(
            err, ERR_INVALID,
            "the labels (%s) share no class with the predictions of %s (%s): "
            "check --label and the encoding of the classes%s",
            expected, name, found, numbers ? ", or use --task regression" : "");
    }
    if (unpredicted > 0 && count_missing(predicted, labels, &prediction) > 0) {
        json_pushf(c->report->warnings,
                   "%s never predicts the label %s, and no row has its class %s: "
                   "check that both encode the classes in the same way",
                   name, label_value_quote(label).text,
                   label_value_quote(prediction).text);
    }
    return ERR_OK;
}

static enum err_code read_classifier(struct classification *c,
                                     struct classifier *classifier,
                                     struct err *err)
{
    enum err_code code = choose_form(c, classifier, err);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t row = 0; classifier->form != FORM_SCORE && row < c->measure->labels.len;
         row++) {
        vec_push(&classifier->predicted, predict_class(classifier, row));
    }
    label_value_set_add(&classifier->classes, classifier->columns.ptr,
                        classifier->columns.len);
    label_value_set_add(&classifier->classes, classifier->predicted.ptr,
                        classifier->predicted.len);
    label_value_set_sort(&classifier->classes);
    return check_classes(c, classifier, err);
}

static char *describe_form(const struct classifier *classifier)
{
    if (classifier->form == FORM_LABELS) {
        return mem_strdup("class labels");
    }
    if (classifier->form == FORM_PROBABILITIES) {
        AUTO_FREE char *classes =
            classes_list(classifier->columns.ptr, classifier->columns.len);
        return mem_printf("the probabilities of the classes %s", classes);
    }
    return mem_printf("%s of the class %s",
                      classifier->form == FORM_SCORE ? "a score" : "the probability",
                      label_value_quote(classifier->columns.ptr[1]).text);
}

/* The choice depends on the classes of all versions, so that it is the same for all. */
static enum err_code choose_positive(struct classification *c, struct err *err)
{
    AUTO_LABEL_VALUE_SET struct label_value_set all = { .list = {} };
    struct label_value pair[2];
    label_value_set_add(&all, c->measure->classes.list.ptr,
                        c->measure->classes.list.len);
    for (size_t i = 0; i < c->measure->versions_len; i++) {
        const struct label_value_set *classes = &c->classifiers[i].classes;
        label_value_set_add(&all, classes->list.ptr, classes->list.len);
    }
    label_value_set_sort(&all);
    if (c->has_positive && !label_value_set_has(&all, c->positive)) {
        AUTO_FREE char *classes = classes_list(all.list.ptr, all.list.len);
        return err_set(err, ERR_INVALID, "--pos-label %s is not one of the classes %s",
                       label_value_quote(c->positive).text, classes);
    }
    if (!c->has_positive && label_value_set_as_binary(&all, &c->measure->texts, pair)) {
        c->has_positive = true;
        c->positive = pair[1];
    }
    c->report->is_macro = !c->has_positive && all.list.len > 2;
    c->report->pos_label = c->has_positive ? label_value_print(c->positive) : NULL;
    return ERR_OK;
}

/* Such a label may be a rare class, but also a misspelling or a database's NULL. */
static void warn_unpredicted(const struct classification *c)
{
    AUTO_LABEL_VALUE_SET struct label_value_set found = { .list = {} };
    struct measure *measure = c->measure;
    struct label_value pair[2];
    for (size_t row = 0; row < measure->labels.len; row++) {
        bool is_predicted = false;
        for (size_t i = 0; i < measure->versions_len; i++) {
            is_predicted |= label_value_set_has(&c->classifiers[i].classes,
                                                measure->labels.ptr[row]);
        }
        label_value_set_add(&found, &measure->labels.ptr[row], is_predicted ? 0 : 1);
    }
    size_t rows = found.list.len;
    if (rows == 0
        || label_value_set_as_binary(&measure->classes, &measure->texts, pair)) {
        return;
    }
    label_value_set_sort(&found);
    AUTO_FREE char *labels = classes_list(found.list.ptr, found.list.len);
    json_pushf(c->report->warnings,
               "%zu of %zu rows count as errors, because their label (%s) is never "
               "predicted: check its spelling, or if it marks a missing label, pass "
               "it to --na (in JSON, write null)",
               rows, measure->labels.len, labels);
}

/* ---- metrics ---- */

static void measure_classes(const struct classification *c,
                            const struct classifier *classifier,
                            struct metrics *out)
{
    if (classifier->form == FORM_SCORE) {
        return;
    }
    metrics_classification(c->measure->labels.ptr, classifier->predicted.ptr,
                           c->measure->weights.ptr, c->measure->labels.len, out);
    if (c->has_positive) {
        bool is_defined = metrics_one_class(
            c->measure->labels.ptr, classifier->predicted.ptr, c->measure->weights.ptr,
            c->measure->labels.len, c->positive, out);
        if (!is_defined) {
            json_pushf(c->report->warnings,
                       "precision and recall of %s are 0, because the positive class "
                       "%s is missing from its predictions or from the labels",
                       classifier->version->name, label_value_quote(c->positive).text);
        }
    } else if (!c->report->is_macro) {
        metrics_omit(out, METRIC_PRECISION, NEEDS_POSITIVE);
        metrics_omit(out, METRIC_RECALL, NEEDS_POSITIVE);
    }
}

static void measure_log_loss(const struct classification *c,
                             const struct classifier *classifier,
                             struct metrics *out)
{
    size_t len = c->measure->labels.len;
    AUTO_FREE double *of_label = mem_alloc_array(len, sizeof *of_label);
    for (size_t row = 0; row < len; row++) {
        size_t column = find_column(classifier, c->measure->labels.ptr[row]);
        if (column < classifier->columns.len) {
            of_label[row] = probability_of(classifier, row, column);
        }
    }
    metrics_log_loss(of_label, c->measure->weights.ptr, len, out);
}

/* One class against the rest. False: the metrics are undefined for it. */
static bool rank_column(const struct classification *c,
                        const struct classifier *classifier,
                        size_t column,
                        struct ranking *out)
{
    size_t len = c->measure->labels.len;
    if (column == classifier->columns.len) {
        return false;
    }
    AUTO_FREE struct scored_row *rows = mem_alloc_array(len, sizeof *rows);
    for (size_t row = 0; row < len; row++) {
        rows[row].score = score_of(classifier, row, column);
        rows[row].weight = c->measure->weights.ptr[row];
        rows[row].is_positive = label_value_eq(c->measure->labels.ptr[row],
                                               classifier->columns.ptr[column]);
    }
    return metrics_ranking(rows, len, out);
}

static bool rank_all_columns(const struct classification *c,
                             const struct classifier *classifier,
                             struct ranking *out)
{
    struct label_value unscored;
    size_t columns = classifier->columns.len;
    bool is_defined =
        count_missing(&c->measure->classes, &classifier->classes, &unscored) == 0;
    for (size_t i = 0; i < columns && is_defined; i++) {
        struct ranking one = {};
        is_defined = rank_column(c, classifier, i, &one);
        out->roc_auc += one.roc_auc;
        out->average_precision += one.average_precision;
    }
    out->roc_auc /= (double)columns;
    out->average_precision /= (double)columns;
    return is_defined;
}

static void measure_ranking(const struct classification *c,
                            const struct classifier *classifier,
                            struct metrics *out)
{
    struct ranking ranking = {};
    /* With two classes, ROC AUC is the same for either. */
    size_t column = c->has_positive ? find_column(classifier, c->positive) : 1;
    if (c->report->is_macro ? !rank_all_columns(c, classifier, &ranking)
                            : !rank_column(c, classifier, column, &ranking)) {
        metrics_omit(out, METRIC_ROC_AUC, NEEDS_ALL_CLASSES);
        metrics_omit(out, METRIC_AVERAGE_PRECISION, NEEDS_ALL_CLASSES);
        return;
    }
    out->values[METRIC_ROC_AUC] = ranking.roc_auc;
    out->values[METRIC_AVERAGE_PRECISION] = ranking.average_precision;
    if (!c->has_positive && !c->report->is_macro) {
        metrics_omit(out, METRIC_AVERAGE_PRECISION, NEEDS_POSITIVE);
    }
}

static void measure_classifier(const struct classification *c,
                               const struct classifier *classifier,
                               struct metrics *out)
{
    for (enum metric i = 0; i < METRIC_NR; i++) {
        if (metric_task(i) == TASK_CLASSIFICATION) {
            metrics_omit(out, i,
                         classifier->form == FORM_LABELS ? NEEDS_SCORES
                                                         : NEEDS_PROBABILITIES);
        }
    }
    measure_classes(c, classifier, out);
    if (classifier->form != FORM_LABELS) {
        measure_ranking(c, classifier, out);
    }
    if (classifier->form != FORM_LABELS && classifier->form != FORM_SCORE) {
        measure_log_loss(c, classifier, out);
    }
}

enum err_code classification_measure(struct measure *measure,
                                     const struct measure_options *options,
                                     struct measure_report *report,
                                     struct err *err)
{
    struct classification c = { .measure = measure,
                                .report = report,
                                .stated = options->classes,
                                .has_positive = options->pos_label != NULL };
    enum err_code code = ERR_OK;
    classes_separate(measure, report);
    if (c.has_positive) {
        c.positive = label_value_text(&measure->texts, options->pos_label);
    }
    for (size_t i = 0; i < measure->versions_len && code == ERR_OK; i++) {
        c.classifiers[i].version = &measure->versions[i];
        code = read_classifier(&c, &c.classifiers[i], err);
    }
    if (code == ERR_OK) {
        warn_unpredicted(&c);
        code = choose_positive(&c, err);
    }
    for (size_t i = 0; i < measure->versions_len; i++) {
        struct classifier *classifier = &c.classifiers[i];
        if (code == ERR_OK) {
            report->versions[i].form = describe_form(classifier);
            measure_classifier(&c, classifier, &report->versions[i].metrics);
        }
        vec_fini(&classifier->columns);
        vec_fini(&classifier->predicted);
        label_value_set_fini(&classifier->classes);
    }
    return code;
}
