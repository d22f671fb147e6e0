/* SPDX-License-Identifier: Apache-2.0 */
/* booster_lightgbm.c – reads LightGBM's text format, except for its trees, and finds
 * the columns that its `pandas_categorical` lists belong to.
 *
 * The lists are in column order but have no names. They usually belong to the
 * categorical features. However, an ordered category is a numeric feature, and a column
 * of plain integers can be declared categorical. */
#include <math.h>

#include "base/json_view.h"
#include "serving/model/booster.h"

/* Lists times features. */
#define PLACEMENTS_MAX ((size_t)1 << 22)
#define VERSION_LINEAR 302
#define IMPOSSIBLE     (INT64_MIN / 4)

/* ---- the file ---- */

/* The rest of the line after `start`; ptr is NULL if it does not occur. */
static struct str line_after(struct str text, const char *start)
{
    size_t at = str_find(text, str_from(start));
    struct str rest = str_sub(text, at + strlen(start), text.len);
    return at < text.len ? str_sub(rest, 0, str_chr(rest, '\n')) : (struct str){};
}

static enum err_code check_header(struct str header, struct err *err)
{
    static const char *const keys[] = {
        "",
        "average_output",
        "feature_infos",
        "feature_names",
        "label_index",
        "max_feature_idx",
        "monotone_constraints",
        "num_class",
        "num_tree_per_iteration",
        "objective",
        "tree",
        "tree_sizes",
        "version",
    };
    static const char *const versions[] = { "v2", "v3", "v4" };
    struct str line;
    if (!str_is_one_of(line_after(header, "\nversion="), versions,
                       ARRAY_LEN(versions))) {
        return err_set(err, ERR_UNSUPPORTED, "the file has an unknown format version");
    }
    while (str_split_next(&header, '\n', &line)) {
        struct str key = str_sub(line, 0, str_chr(line, '='));
        if (!str_is_one_of(key, keys, ARRAY_LEN(keys))) {
            return err_set(err, ERR_UNSUPPORTED, "the file has the unknown key '%.*s'",
                           STR_ARG(str_head(key, 40)));
        }
    }
    return ERR_OK;
}

/* info: "none", a numeric range "[0:2.5]", or the categories "-1:0:2:1". */
static struct feature read_feature(struct str name, struct str info)
{
    struct feature feature = { .name = mem_strndup(name.ptr, name.len),
                               .is_unused = str_eq_c(info, "none"),
                               .code_max = -1 };
    bool is_range = str_at(info, 0) == '[';
    struct str rest = is_range ? str_sub(info, 1, info.len - 2) : info;
    struct str part;
    feature.is_categorical = !is_range && !feature.is_unused;
    while (!feature.is_unused && str_split_next(&rest, ':', &part)) {
        double value = 0;
        bool is_code = num_parse_f64(part, &value) == ERR_OK && value == floor(value)
                       && (value >= 0 || !is_range);
        feature.code_max = is_code ? fmax(feature.code_max, value) : (double)INFINITY;
    }
    return feature;
}

static enum err_code
read_features(struct str header, struct booster *out, struct err *err)
{
    struct str names = line_after(header, "\nfeature_names=");
    struct str infos = line_after(header, "\nfeature_infos=");
    struct str name;
    struct str info;
    uint64_t last = 0;
    while (out->features.len < BOOSTER_FEATURES_MAX
           && str_split_next(&names, ' ', &name)
           && str_split_next(&infos, ' ', &info)) {
        vec_push(&out->features, read_feature(name, info));
    }
    bool ok = num_parse_u64(line_after(header, "\nmax_feature_idx="), &last) == ERR_OK
              && last < BOOSTER_FEATURES_MAX && last + 1 == out->features.len
              && names.ptr == NULL && infos.ptr == NULL;
    return ok ? ERR_OK
              : err_set(err, ERR_UNSUPPORTED,
                        "the file's feature names do not match its number of features");
}

/* feature_infos does not show whether an unused feature is categorical. */
static void read_categorical_parameter(struct str footer, struct booster *out)
{
    struct str list = line_after(footer, "\n[categorical_feature: ");
    struct str item;
    uint64_t index = 0;
    list = str_sub(list, 0, str_chr(list, ']'));
    while (str_split_next(&list, ',', &item)) {
        if (num_parse_u64(item, &index) == ERR_OK && index < out->features.len
            && out->features.ptr[index].is_unused) {
            out->features.ptr[index].is_categorical = true;
        }
    }
}

static enum err_code read_lists(struct str line, struct booster *out, struct err *err)
{
    struct str lists;
    struct str list;
    if (line.ptr == NULL || str_eq_c(str_trim(line), "null")) {
        return ERR_OK;
    }
    if (json_view_check(line, &lists, NULL) != ERR_OK || lists.ptr[0] != '[') {
        return err_set(err, ERR_CORRUPT, "the file's 'pandas_categorical' is damaged");
    }
    struct json_items items = json_items(lists);
    while (json_items_next(&items, NULL, &list)) {
        vec_push(&out->lists, (struct categories){ .len = 0 });
        if (!categories_read(list, &out->lists.ptr[out->lists.len - 1])
            || out->lists.len * out->features.len > PLACEMENTS_MAX) {
            return err_set(err, ERR_UNSUPPORTED, "the file's categories need Python");
        }
    }
    out->is_unplaced = out->lists.len > 0;
    return ERR_OK;
}

enum err_code
booster_read_lightgbm(struct str file, struct booster *out, struct err *err)
{
    if (!str_starts(file, STR_LIT("tree\n"))) {
        return err_set(err, ERR_UNSUPPORTED, "the file has an unknown format");
    }
    size_t end = str_find(file, STR_LIT("\nend of trees"));
    if (end == file.len) { /* early releases do not write that line */
        end = str_find(file, STR_LIT("\nfeature importances:"));
    }
    struct str footer = str_sub(file, end, file.len);
    struct str header = str_sub(file, 0, end);
    header = str_sub(header, 0, str_find(header, STR_LIT("\nTree=")));
    /* The library would load a truncated file, without its categories. */
    if (footer.len == 0
        || (str_contains(footer, "\nparameters:\n")
            && !str_contains(footer, "\nend of parameters"))) {
        return err_set(err, ERR_CORRUPT, "the file is truncated");
    }
    enum err_code code = check_header(header, err);
    if (code == ERR_OK) {
        code = read_features(header, out, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    out->version = str_contains(file, "\nis_linear=1") ? VERSION_LINEAR : 0;
    read_categorical_parameter(footer, out);
    return read_lists(line_after(footer, "\npandas_categorical:"), out, err);
}

/* ---- placing the lists ----
 *
 * This is a sequence alignment of lists to features. before(i, j) is the best score of
 * lists [0, i) on features [0, j), and after(i, j) that of the remaining lists on the
 * remaining features. Together they give every choice that some best alignment makes.
 *
 * The first alignment assumes the usual case. A file can look the same when a category
 * is a numeric feature and plain integers are categorical, so a second one weighs the
 * batch's values. It can only reject the first: a row's prediction must not depend on
 * the other rows. winnow_runner/lightgbm_categories.py has the same rules.
 */

struct alignment {
    const struct booster *booster;
    const struct booster_seen *seen;
    bool weighs_values;
    size_t stride;
    int64_t *before;
    int64_t *after;
};

/* 1, plus 1 if a value makes sense only as a category of the list, minus 1 if one makes
 * sense only as a plain number. */
static int64_t evidence(const struct feature *feature,
                        const struct booster_seen *seen,
                        const struct categories *list)
{
    bool supports = false;
    bool opposes = false;
    for (size_t i = 0; i < seen->len; i++) {
        struct str cell = seen->sample[i];
        bool is_boolean = cell.ptr[0] == 't' || cell.ptr[0] == 'f';
        double number = 0;
        double code = 0;
        bool is_plain = is_boolean
                        || (num_parse_f64(cell, &number) == ERR_OK && number >= 0
                            && number <= feature->code_max && number == floor(number));
        bool is_listed = (!is_boolean || list->is_identity || list->has_strings)
                         && categories_code(list, cell, &code, NULL) == ERR_OK
                         && !isnan(code);
        supports = supports || (is_listed && !is_plain && !feature->is_unused);
        opposes = opposes || (!is_listed && (is_plain || !feature->is_categorical));
    }
    return 1 + (supports ? 1 : 0) - (opposes ? 1 : 0);
}

/* A column of strings has the most weight. Then, in the first alignment: the feature is
 * categorical; the column does not hold numbers where the list has only words. In the
 * second: the evidence; the feature is categorical or ends at the list's last code. */
static int64_t fit(const struct alignment *a, size_t i, size_t j)
{
    static const struct booster_seen nothing;
    const struct categories *list = &a->booster->lists.ptr[i];
    const struct feature *feature = &a->booster->features.ptr[j];
    const struct booster_seen *seen = a->seen != NULL ? &a->seen[j] : &nothing;
    int64_t base = 2 * (int64_t)a->booster->lists.len + 1;
    if (feature->code_max >= (double)list->len) {
        return IMPOSSIBLE;
    }
    int64_t strings = seen->has_string && list->has_strings ? base * base : 0;
    if (a->weighs_values) {
        bool is_full = feature->code_max + 1 >= (double)list->len;
        return strings + base * evidence(feature, seen, list)
               + (feature->is_categorical || is_full ? 1 : 0);
    }
    return strings + (feature->is_categorical ? base : 0)
           + (seen->has_number && list->is_words ? 0 : 1);
}

static int64_t better(int64_t skipped, int64_t placed)
{
    return placed >= 0 && placed > skipped ? placed : skipped;
}

static void align(const struct alignment *a)
{
    size_t lists = a->booster->lists.len;
    size_t features = a->booster->features.len;
    for (size_t i = 1; i <= lists; i++) {
        int64_t *before = a->before + i * a->stride;
        int64_t *after = a->after + (lists - i) * a->stride;
        before[0] = IMPOSSIBLE;
        after[features] = IMPOSSIBLE;
        for (size_t j = 0, back = features - 1; j < features; j++, back--) {
            before[j + 1] =
                better(before[j], (before - a->stride)[j] + fit(a, i - 1, j));
            after[back] = better(after[back + 1], (after + a->stride)[back + 1]
                                                      + fit(a, lists - i, back));
        }
    }
}

static bool keeps_values(const struct categories *list)
{
    return list == NULL || list->is_identity;
}

/* False: best alignments disagree on feature j, or the second one disagrees with *out,
 * which the first one sets. */
static bool choose(const struct alignment *a, size_t j, const struct categories **out)
{
    size_t lists = a->booster->lists.len;
    int64_t best = a->after[0];
    size_t choices = 0;
    bool can_skip = false;
    bool agrees = true;
    for (size_t i = 0; i <= lists; i++) {
        size_t at = i * a->stride + j;
        can_skip = can_skip || a->before[at] + a->after[at + 1] == best;
        if (i < lists
            && a->before[at] + fit(a, i, j) + a->after[at + a->stride + 1] == best) {
            const struct categories *list = &a->booster->lists.ptr[i];
            *out = a->weighs_values ? *out : list;
            agrees =
                agrees && (list == *out || (list->is_identity && keeps_values(*out)));
            choices++;
        }
    }
    return a->weighs_values ? agrees && (!can_skip || keeps_values(*out))
                            : choices + (can_skip ? 1u : 0u) == 1;
}

static enum err_code
place(const struct alignment *a, const struct categories **out, struct err *err)
{
    align(a);
    if (a->after[0] < 0) {
        return err_set(err, ERR_INVALID,
                       "the file's 'pandas_categorical' fits none of its "
                       "columns: " BOOSTER_CATEGORIES_HINT);
    }
    for (size_t j = 0; j < a->booster->features.len; j++) {
        const struct feature *feature = &a->booster->features.ptr[j];
        bool matters =
            !feature->is_unused
            && (a->seen == NULL || a->seen[j].has_number || a->seen[j].has_string);
        if (!choose(a, j, &out[j]) && matters) {
            return err_set(err, ERR_USAGE,
                           "the file does not show whether column '%.40s' was a pandas "
                           "category: " BOOSTER_CATEGORIES_HINT,
                           feature->name);
        }
    }
    return ERR_OK;
}

enum err_code booster_place(const struct booster *booster,
                            const struct booster_seen *seen,
                            const struct categories **out,
                            struct err *err)
{
    size_t stride = booster->features.len + 1;
    size_t size = (booster->lists.len + 1) * stride;
    AUTO_FREE int64_t *scores = mem_alloc_array(2 * size, sizeof *scores);
    struct alignment a = { booster, seen, false, stride, scores, scores + size };
    enum err_code code = place(&a, out, err);
    /* Words show their column themselves. */
    for (size_t i = 0; i < booster->lists.len && seen != NULL; i++) {
        a.weighs_values = a.weighs_values || !booster->lists.ptr[i].is_words;
    }
    return code == ERR_OK && a.weighs_values ? place(&a, out, err) : code;
}
