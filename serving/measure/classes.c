/* SPDX-License-Identifier: Apache-2.0 */
/* classes.c – decides which values are the same class, and which class each of a
 * model's probabilities belongs to. */
#include "serving/measure/internal.h"

/* Classes that a message lists. */
#define SHOWN_CLASSES_MAX 4

char *classes_list(const struct label_value *list, size_t len)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ERR_MSG_SIZE);
    for (size_t i = 0; i < len && i < SHOWN_CLASSES_MAX; i++) {
        strbuf_addf(&text, "%s%s", i > 0 ? ", " : "", label_value_quote(list[i]).text);
    }
    strbuf_adds(&text, len > SHOWN_CLASSES_MAX ? ", …" : "");
    return strbuf_take(&text);
}

/* ---- spellings ---- */

static void make_verbatim(struct measure *measure, struct label_value *list, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        list[i] = label_value_verbatim(&measure->texts, list[i]);
    }
}

static void compare_as_strings(struct measure *measure)
{
    measure->texts.is_verbatim = true;
    vec_reset(&measure->classes.list);
    for (size_t i = 0; i < measure->rows.len; i++) {
        if (measure->rows.ptr[i].has_label) {
            vec_push(&measure->classes.list, measure->rows.ptr[i].label);
        }
    }
    make_verbatim(measure, measure->classes.list.ptr, measure->classes.list.len);
    label_value_set_sort(&measure->classes);
    make_verbatim(measure, measure->labels.ptr, measure->labels.len);
    for (size_t i = 0; i < measure->versions_len; i++) {
        make_verbatim(measure, measure->versions[i].values.ptr,
                      measure->versions[i].values.len);
    }
}

void classes_separate(struct measure *measure, struct measure_report *report)
{
    const char *merged[] = { measure->classes.merged[0], measure->classes.merged[1] };
    bool are_strings = !label_value_any(measure->labels.ptr, measure->labels.len,
                                        label_value_is_unquoted);
    for (size_t i = 0; i < measure->versions_len; i++) {
        const struct predictions *version = &measure->versions[i];
        AUTO_LABEL_VALUE_SET struct label_value_set predicted = { .list = {} };
        label_value_set_add(&predicted, version->values.ptr, version->values.len);
        label_value_set_sort(&predicted);
        if (merged[0] == NULL) {
            merged[0] = predicted.merged[0];
            merged[1] = predicted.merged[1];
        }
        /* A probability for each merged class shows that the model merges them too. */
        are_strings = are_strings && version->columns != measure->classes.list.len
                      && !label_value_any(version->values.ptr, version->values.len,
                                          label_value_is_unquoted);
    }
    if (merged[0] == NULL) {
        return;
    }
    json_pushf(report->warnings, "%s and %s count as %s",
               label_value_quote((struct label_value){ .text = merged[0] }).text,
               label_value_quote((struct label_value){ .text = merged[1] }).text,
               are_strings ? "different classes, because they are different strings"
                           : "one class, because they are the same number");
    if (are_strings) {
        compare_as_strings(measure);
    }
}

/* ---- the order of probabilities ---- */

static enum err_code read_stated(struct measure *measure,
                                 const struct predictions *version,
                                 const char *stated,
                                 struct measure_report *report,
                                 struct label_value_set *out,
                                 struct err *err)
{
    AUTO_LABEL_VALUE_SET struct label_value_set sorted = { .list = {} };
    size_t columns = version->columns > 0 ? version->columns : 2;
    struct str rest = str_from(stated);
    struct str part;
    while (str_split_next(&rest, ',', &part)) {
        part = str_trim(part);
        AUTO_FREE char *name = mem_strndup(part.ptr, part.len);
        struct label_value label = label_value_text(&measure->texts, name);
        vec_push(&out->list, label);
    }
    label_value_set_add(&sorted, out->list.ptr, out->list.len);
    label_value_set_sort(&sorted);
    if (out->list.len != columns || sorted.list.len != columns) {
        return err_set(err, ERR_INVALID,
                       "--classes must name each of the %zu classes of %s once, "
                       "separated by commas",
                       columns, version->name);
    }
    for (size_t i = 0; i < measure->classes.list.len; i++) {
        struct label_value label = measure->classes.list.ptr[i];
        if (!label_value_set_has(&sorted, label)) {
            json_pushf(report->warnings,
                       "the label %s is not in --classes, so %s never predicts it",
                       label_value_quote(label).text, version->name);
            break;
        }
    }
    return ERR_OK;
}

/* The order that a library gives the classes if it was trained on strings. */
static void sort_as_strings(struct measure *measure,
                            const struct label_value_set *classes,
                            struct label_value_set *out)
{
    label_value_set_add(out, classes->list.ptr, classes->list.len);
    make_verbatim(measure, out->list.ptr, out->list.len);
    label_value_set_sort(out);
    for (size_t i = 0; i < out->list.len; i++) {
        out->list.ptr[i] = label_value_text(&measure->texts, out->list.ptr[i].text);
    }
}

/* Warns unless the labels support the chosen order. They never choose it, because that
 * would flatter a bad model. */
static void check_order(const struct measure *measure,
                        const struct predictions *version,
                        const struct label_value *chosen,
                        const struct label_value *other,
                        struct measure_report *report)
{
    size_t columns = version->columns;
    size_t right[2] = { 0, 0 };
    size_t same = 0;
    while (same < columns && label_value_eq(chosen[same], other[same])) {
        same++;
    }
    for (size_t row = 0; same < columns && row < measure->labels.len; row++) {
        const double *probabilities = version->probabilities.ptr + row * columns;
        size_t best = 0;
        for (size_t i = 1; i < columns; i++) {
            best = probabilities[i] > probabilities[best] ? i : best;
        }
        right[0] += label_value_eq(chosen[best], measure->labels.ptr[row]);
        right[1] += label_value_eq(other[best], measure->labels.ptr[row]);
    }
    if (same < columns && right[0] <= right[1]) {
        AUTO_FREE char *assumed = classes_list(chosen, columns);
        AUTO_FREE char *possible = classes_list(other, columns);
        json_pushf(
            report->warnings,
            "the probabilities of %s are assumed to be those of the classes %s (%zu "
            "rows "
            "right), but numbers and strings sort differently, so the order may be %s "
            "(%zu rows right): state it with --classes",
            version->name, assumed, right[0], possible, right[1]);
    }
}

static enum err_code infer_order(struct measure *measure,
                                 const struct predictions *version,
                                 struct measure_report *report,
                                 struct label_value_set *out,
                                 struct err *err)
{
    AUTO_LABEL_VALUE_SET struct label_value_set by_value = { .list = {} };
    AUTO_LABEL_VALUE_SET struct label_value_set by_text = { .list = {} };
    const struct label_value *classes = measure->classes.list.ptr;
    size_t len = measure->classes.list.len;
    bool is_complete = len == version->columns;
    bool is_numbered = !label_value_any(classes, len, label_value_is_text)
                       && !label_value_any(classes, len, label_value_is_fraction)
                       && classes[0].number >= 0.0
                       && classes[len - 1].number < (double)version->columns;
    if (!is_numbered && !is_complete) {
        return err_set(
            err, ERR_INVALID,
            "cannot match probabilities to classes: %s returns %zu "
            "probabilities per row, but the labels have %zu classes; name its "
            "classes with --classes, or make it return an object with the classes as "
            "keys",
            version->name, version->columns, len);
    }
    if (is_numbered && classes[0].number > 0.0) {
        json_pushf(report->warnings,
                   "the probabilities of %s are assumed to be those of the classes 0 "
                   "to %zu, although no row has the label 0: state them with --classes",
                   version->name, version->columns - 1);
    }
    for (size_t i = 0; i < version->columns; i++) {
        struct label_value number = { .number = (double)i };
        label_value_set_add(&by_value, is_complete ? &classes[i] : &number, 1);
    }
    sort_as_strings(measure, &by_value, &by_text);
    bool are_strings =
        is_complete && !label_value_any(classes, len, label_value_is_unquoted);
    label_value_set_add(out, (are_strings ? by_text : by_value).list.ptr,
                        version->columns);
    check_order(measure, version, out->list.ptr,
                (are_strings ? by_value : by_text).list.ptr, report);
    return ERR_OK;
}

enum err_code classes_of_columns(struct measure *measure,
                                 const struct predictions *version,
                                 const char *stated,
                                 struct measure_report *report,
                                 struct label_value_set *out,
                                 struct err *err)
{
    for (size_t i = 0; i < version->names.len; i++) {
        struct label_value label =
            label_value_text(&measure->texts, version->names.ptr[i]);
        vec_push(&out->list, label);
    }
    if (version->names.len > 0) {
        return ERR_OK;
    }
    return stated != NULL ? read_stated(measure, version, stated, report, out, err)
                          : infer_order(measure, version, report, out, err);
}
