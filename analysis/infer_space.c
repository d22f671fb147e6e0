/* SPDX-License-Identifier: Apache-2.0 */
/* infer_space.c – classifies each column by its distinct values, and encodes the runs.
 */
#include "analysis/infer_space.h"

#include <math.h>
#include <stdlib.h>

#include "analysis/param_role.h"
#include "base/sort.h"

/* More distinct numbers are a range, not a list. */
#define LISTED_NUMBERS_MAX 12
#define LISTED_LABELS_MAX  200
/* With fewer runs, a distinct string for each may be a comparison of models. */
#define IDENTIFIER_RUNS_MIN 12
/* With fewer runs, a number that grows with each may come from a loop over a range. */
#define INDEX_RUNS_MIN 50
/* A narrower range looks the same on both scales. */
#define LOG_RATIO_MIN 10
/* Of n uniform draws, the second least is almost never below high / (this * n). */
#define LOG_TAIL_FACTOR 50

/* The distinct numbers of a column, ascending. */
struct numbers {
    double *values;
    size_t len;
    size_t cells; /* that hold a number */
    bool whole;
};

static struct numbers numbers_of(const struct logged_column *column)
{
    struct numbers numbers = {
        .values = mem_alloc_array(column->cells.len + 1, sizeof(double)), .whole = true
    };
    for (size_t i = 0; i < column->cells.len; i++) {
        if (column->cells.ptr[i].label == 0) {
            numbers.values[numbers.cells++] = column->cells.ptr[i].number;
        }
    }
    sort_doubles(numbers.values, numbers.cells);
    for (size_t i = 0; i < numbers.cells; i++) {
        double value = numbers.values[i];
        if (numbers.len == 0 || value != numbers.values[numbers.len - 1]) {
            numbers.values[numbers.len++] = value;
        }
        numbers.whole = numbers.whole && value == floor(value) && fabs(value) < 1e15;
    }
    return numbers;
}

static void numbers_fini(struct numbers *numbers)
{
    mem_free(numbers->values);
}

/* ---- verdicts ---- */

static bool grows_with_each_run(const struct logged_column *column)
{
    const struct logged_cell *cells = column->cells.ptr;
    size_t i = 1;
    while (i < column->cells.len && cells[i].number > cells[i - 1].number) {
        i++;
    }
    return i >= column->cells.len;
}

static enum inferred judge_column(const struct logged_column *column)
{
    struct numbers CLEANUP(numbers_fini) numbers = numbers_of(column);
    size_t runs = column->cells.len;
    size_t labels = column->labels.len;
    bool all_distinct = numbers.len + labels == runs;
    if (numbers.len + labels <= 1) {
        return INFERRED_CONSTANT;
    }
    if (labels == 0) {
        return all_distinct && param_names_index(column->name) ? INFERRED_INDEX
                                                               : INFERRED_PARAM;
    }
    if (labels > LISTED_LABELS_MAX
        || (all_distinct && labels > numbers.len
            && (runs >= IDENTIFIER_RUNS_MIN || param_names_identifier(column->name)))) {
        return INFERRED_IDENTIFIER;
    }
    return numbers.len > LISTED_NUMBERS_MAX ? INFERRED_NUMBERS_ONLY : INFERRED_PARAM;
}

static bool is_used(enum inferred verdict)
{
    return verdict == INFERRED_PARAM || verdict == INFERRED_NUMBERS_ONLY;
}

/* A counter of any name would take the credit for the sampler's progress. If nothing
 * else varies independently of the order, it is the parameter of a loop instead. */
static void
drop_counters(const struct logged_column *columns, size_t len, enum inferred *verdicts)
{
    bool others = false;
    for (size_t i = 0; i < len; i++) {
        others = others || (is_used(verdicts[i]) && !grows_with_each_run(&columns[i]));
    }
    for (size_t i = 0; i < len && others; i++) {
        if (verdicts[i] == INFERRED_PARAM && columns[i].cells.len >= INDEX_RUNS_MIN
            && grows_with_each_run(&columns[i])) {
            verdicts[i] = INFERRED_INDEX;
        }
    }
}

/* Up to the next comma or closing bracket of the same level. */
static struct str first_argument(const char *text)
{
    size_t len = 0;
    for (int depth = 0; text[len] != '\0'; len++) {
        depth +=
            (strchr("([{", text[len]) != NULL) - (strchr(")]}", text[len]) != NULL);
        if (depth < 0 || (depth == 0 && text[len] == ',')) {
            break;
        }
    }
    return (struct str){ .ptr = text, .len = len };
}

/* `C=1` is in the columns C, clf__C and clf.C, and `SVC()` in one with that value. */
static bool has_argument(const struct logged_column *column, struct str argument)
{
    size_t equals = str_chr(argument, '=');
    if (str_chr(argument, '(') < equals) {
        return map_str_get(&column->by_label, argument) != NULL;
    }
    struct str name = str_from(column->name);
    if (equals >= argument.len || !str_ends(name, str_sub(argument, 0, equals))) {
        return false;
    }
    struct str owner = str_sub(name, 0, name.len - equals);
    return owner.len == 0 || str_ends(owner, STR_LIT("__"))
           || str_ends(owner, STR_LIT("."));
}

/* A printed object without the arguments that columns in use have; owned. Separators go
 * too, since libraries omit default arguments and wrap lines. */
static char *own_text(const char *text,
                      const struct logged_column *columns,
                      size_t len,
                      const enum inferred *verdicts)
{
    static const char separators[] = "()[], \n";
    AUTO_STRBUF struct strbuf own = STRBUF_INIT(SIZE_MAX / 2);
    for (bool inside = false; *text != '\0'; inside = true) {
        struct str argument = first_argument(text);
        bool repeated = false;
        for (size_t i = 0; inside && i < len && !repeated; i++) {
            repeated = is_used(verdicts[i]) && has_argument(&columns[i], argument);
        }
        size_t word = strcspn(text, separators);
        if (!repeated) {
            strbuf_addf(&own, "%.*s ", (int)word, text);
        }
        text += repeated ? argument.len : word;
        text += strspn(text, separators);
    }
    return mem_strdup(strbuf_cstr(&own));
}

/* Autologging stores `SVC(C=1)` beside C, which would share its importance. */
static void
drop_redundant(const struct logged_column *columns, size_t len, enum inferred *verdicts)
{
    for (size_t i = 0; i < len; i++) {
        char *const *labels = columns[i].labels.ptr;
        if (verdicts[i] != INFERRED_PARAM || columns[i].labels.len < 2
            || strchr(labels[0], '(') == NULL) {
            continue;
        }
        verdicts[i] = INFERRED_REDUNDANT; /* so that it does not match itself */
        AUTO_FREE char *first = own_text(labels[0], columns, len, verdicts);
        for (size_t k = 1; k < columns[i].labels.len && !is_used(verdicts[i]); k++) {
            AUTO_FREE char *own = own_text(labels[k], columns, len, verdicts);
            verdicts[i] = strcmp(own, first) == 0 ? INFERRED_REDUNDANT : INFERRED_PARAM;
        }
    }
}

/* Returns the number of columns that remain in use. */
static size_t
drop_excess(const struct logged_column *columns, size_t len, enum inferred *verdicts)
{
    AUTO_FREE uint32_t *runs = mem_alloc_array(len + 1, sizeof *runs);
    size_t used = 0;
    for (size_t i = 0; i < len; i++) {
        runs[used] = (uint32_t)columns[i].cells.len;
        used += is_used(verdicts[i]) ? 1 : 0;
    }
    if (used <= INFERRED_PARAMS_MAX) {
        return used;
    }
    sort_u32(runs, used);
    size_t excess = used - INFERRED_PARAMS_MAX;
    uint32_t least = runs[excess];
    size_t ties = excess - lower_bound_u32(runs, used, least);
    for (size_t i = len; i-- > 0;) {
        bool tied = columns[i].cells.len == least && ties > 0;
        if (is_used(verdicts[i]) && (tied || columns[i].cells.len < least)) {
            verdicts[i] = INFERRED_EXCESS;
            ties -= tied ? 1 : 0;
        }
    }
    return INFERRED_PARAMS_MAX;
}

/* ---- parameters ---- */

/* Compares the likelihoods of a uniform and a log-uniform distribution. A sampler that
 * converged on the top of a logarithmic range misleads that test, but leaves a tail of
 * early values which no uniform distribution has. */
static bool is_logarithmic(const struct numbers *numbers)
{
    double low = numbers->values[0];
    double high = numbers->values[numbers->len - 1];
    double count = (double)numbers->len;
    if (low <= 0 || high < LOG_RATIO_MIN * low || numbers->len < 3) {
        return false;
    }
    double advantage = count * (log(high - low) - log(log(high) - log(low)));
    for (size_t i = 0; i < numbers->len; i++) {
        advantage -= log(numbers->values[i]);
    }
    /* The ends favour the logarithm by themselves, so a small advantage is no evidence.
     */
    return advantage > 1 || high > LOG_TAIL_FACTOR * count * numbers->values[1];
}

static bool is_list(const struct logged_column *column, const struct numbers *numbers)
{
    double width =
        numbers->len > 0 ? numbers->values[numbers->len - 1] - numbers->values[0] : 0;
    bool consecutive =
        numbers->whole && numbers->len > 2 && width + 1 == (double)numbers->len;
    return numbers->len <= LISTED_NUMBERS_MAX
           && (column->labels.len > 0
               || (!consecutive && numbers->cells >= 2 * numbers->len));
}

static struct value item_of_label(const char *name, const char *label)
{
    struct value value = logged_value_of(name, label);
    if (value.kind == VALUE_STR) {
        value.as.str = mem_strdup(label);
    }
    return value;
}

/* The numbers come first, then the labels in the column's order. */
static void make_choice(struct param *param,
                        const struct logged_column *column,
                        const struct numbers *numbers)
{
    param->kind = PARAM_CHOICE;
    param->ordered = column->labels.len == 0;
    param->items =
        mem_alloc_array(numbers->len + column->labels.len, sizeof *param->items);
    for (size_t i = 0; i < numbers->len; i++) {
        double value = numbers->values[i];
        param->items[param->items_len++] =
            numbers->whole
                ? (struct value){ .kind = VALUE_INT, .as.integer = (int64_t)value }
                : (struct value){ .kind = VALUE_FLOAT, .as.real = value };
    }
    for (size_t i = 0; i < column->labels.len; i++) {
        param->items[param->items_len++] =
            item_of_label(column->name, column->labels.ptr[i]);
    }
    param->high = (double)(param->items_len - 1);
}

static double encode_cell(const struct param *param,
                          const struct numbers *numbers,
                          const struct logged_cell *cell)
{
    if (param->kind != PARAM_CHOICE) {
        return cell->number;
    }
    size_t item = cell->label > 0 ? numbers->len + cell->label - 1 : 0;
    while (cell->label == 0 && numbers->values[item] != cell->number) {
        item++;
    }
    return (double)item;
}

/* `x` has `width` values for each row. */
static void add_param(struct space *space,
                      const struct logged_column *column,
                      double *x,
                      size_t width)
{
    struct numbers CLEANUP(numbers_fini) numbers = numbers_of(column);
    size_t index = space->len++;
    struct param *param = &space->params[index];
    param->name = mem_strdup(column->name);
    space->topo[index] = (uint32_t)index;
    if (is_list(column, &numbers)) {
        make_choice(param, column, &numbers);
    } else {
        param->kind = numbers.whole ? PARAM_INT : PARAM_FLOAT;
        param->low = numbers.values[0];
        param->high = numbers.values[numbers.len - 1];
        param->log = is_logarithmic(&numbers);
    }
    for (size_t i = 0; i < column->cells.len; i++) {
        const struct logged_cell *cell = &column->cells.ptr[i];
        x[cell->row * width + index] = encode_cell(param, &numbers, cell);
    }
}

struct inferred_space
infer_space(const struct logged_column *columns, size_t len, size_t rows)
{
    struct inferred_space out = {
        .space = mem_alloc(sizeof *out.space),
        .verdicts = mem_alloc_array(len + 1, sizeof *out.verdicts),
    };
    for (size_t i = 0; i < len; i++) {
        out.verdicts[i] = judge_column(&columns[i]);
    }
    drop_counters(columns, len, out.verdicts);
    drop_redundant(columns, len, out.verdicts);
    size_t width = drop_excess(columns, len, out.verdicts);
    out.space->params = mem_alloc_array(width + 1, sizeof *out.space->params);
    out.space->topo = mem_alloc_array(width + 1, sizeof *out.space->topo);
    out.x = mem_alloc_array(rows * width + 1, sizeof *out.x);
    for (size_t i = 0; i < rows * width; i++) {
        out.x[i] = (double)NAN;
    }
    for (size_t i = 0; i < len; i++) {
        if (is_used(out.verdicts[i])) {
            add_param(out.space, &columns[i], out.x, width);
        }
    }
    return out;
}

void inferred_space_fini(struct inferred_space *inferred)
{
    space_destroy(inferred->space);
    mem_free(inferred->x);
    mem_free(inferred->verdicts);
}
