/* SPDX-License-Identifier: Apache-2.0 */
/* query_failures.c – the `failures` query: groups the failed trials of a sweep by
 * cause, and finds the parameter ranges that distinguish each group from the successful
 * trials.
 *
 *     {"failed": 12, "through": 68, "causes": [{"cause": "out of memory", "count": 12,
 *      "words": "…", "trials": [3, …], "rule": {"text": "batch >= 128 and depth >= 8",
 *      "trials": 12, "failed": 12, "others": 68, "others_failed": 0}}]}
 *
 * Repeated runs (`repeats`, `confirm`) have separate causes, with a field `repeats`
 * that lists the first runs, such as "7.2". There, `count` counts runs, and
 * `failed_runs` is their sum.
 *
 * `edit_time` is that of the last edit of the command or project, if there was one.
 *
 * Extreme outliers form a cause with the flag `diverged`. If very many trials
 * succeeded, a rule has a `sample`: the number of them that were examined, from which
 * `trials` and `others` are extrapolated. Failed trials are always counted exactly. */
#include "store/query/query.h"

#include <math.h>
#include <stdlib.h>

#include "analysis/analysis.h"
#include "analysis/failures.h"
#include "base/map.h"
#include "base/rng.h"
#include "base/sort.h"
#include "core/error_line.h"
#include "core/optuna_tags.h"
#include "core/repeat.h"
#include "core/states.h"
#include "store/query/subject.h"

/* Maximum number of logs to read; later trials are grouped by the cause that their
 * agent reported. */
#define LOGS_READ_MAX 1000
/* Above THROUGH_ALL trials that did not fail, a sample of THROUGH_MAX is compared. */
#define THROUGH_ALL 10000
#define THROUGH_MAX 1000
/* Causes for which a rule is looked for: the most frequent. */
#define RULES_MAX 5
/* Causes of an answer, and numbers of trials of each. */
#define CAUSES_MAX  50
#define NUMBERS_MAX 20

/* Columns of SQL_TRIALS_FAILED; SQL_REPEATS_FAILED has the last two as well. */
enum {
    COL_RUN,
    COL_NUMBER,
    COL_UUID,
    COL_ATTEMPTS,
    COL_CAUSE,
    COL_END,
    COL_EXIT_STATUS,
    COL_REPEAT,
    COL_STATE,
};

struct cause {
    char *text, *words;         /* of its first trial; owned */
    VEC(uint32_t) rows;         /* of its trials, ascending, each once */
    VEC(struct run_of) repeats; /* empty: the trials themselves failed */
};

struct causes {
    VEC(struct cause) list;
    struct map_str by_key; /* to the place in the list, from 1 on */
    size_t logs_read;
};

static void causes_fini(struct causes *causes)
{
    for (size_t i = 0; i < causes->list.len; i++) {
        struct cause *cause = &causes->list.ptr[i];
        mem_free(cause->text);
        mem_free(cause->words);
        vec_fini(&cause->rows);
        vec_fini(&cause->repeats);
    }
    vec_fini(&causes->list);
    map_str_fini(&causes->by_key);
}

/* Sizes, steps and addresses differ although the cause is the same. */
static void add_without_digits(const char *text, struct strbuf *key)
{
    for (const char *c = text; *c != '\0'; c++) {
        bool digit = *c >= '0' && *c <= '9';
        if (!digit || c == text || c[-1] < '0' || c[-1] > '9') {
            char sign = '0';
            if (!digit) {
                sign = *c;
            }
            strbuf_addc(key, sign);
        }
    }
}

static struct cause *add_row(struct causes *causes,
                             struct str key,
                             const char *text,
                             const char *words,
                             size_t row)
{
    size_t place = (size_t)(uintptr_t)map_str_get(&causes->by_key, key);
    if (place == 0) {
        struct cause new = { .text = mem_strdup(text), .words = mem_strdup(words) };
        vec_push(&causes->list, new);
        place = causes->list.len;
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the map holds pointers */
        map_str_set(&causes->by_key, key, (void *)(uintptr_t)place);
    }
    struct cause *cause = &causes->list.ptr[place - 1];
    if (cause->rows.len == 0 || cause->rows.ptr[cause->rows.len - 1] != row) {
        vec_push(&cause->rows, (uint32_t)row);
    }
    return cause;
}

/* A self-explanatory end does not need the program's last error line. */
static bool says_all(uint32_t end)
{
    return end == END_OOM || end == END_TIMEOUT;
}

/* An Optuna objective that has returned an invalid value has printed no error. */
static bool has_returned(struct store_reader *reader, struct stmt *row)
{
    struct stmt *tag = stmt_of(&reader->db, SQL_TAG_ONE, col_u64(row, COL_RUN));
    bind_text(tag, TAG_OPTUNA_RESULT);
    bool has_result = stmt_next(tag);
    stmt_end(tag);
    return has_result && col_i64(row, COL_EXIT_STATUS) == 0;
}

/* Adds the trial or further run of the statement's row, which is row `at` of the
 * columns. */
static struct cause *add_failed(struct store_reader *reader,
                                struct stmt *row,
                                bool is_repeat,
                                size_t at,
                                struct causes *causes)
{
    AUTO_STRBUF struct strbuf tail = STRBUF_INIT(LOG_WORDS_BYTES);
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(ERROR_LINE_BYTES_MAX * 4);
    AUTO_STRBUF struct strbuf key = STRBUF_INIT((size_t)64 * 1024);
    uint32_t end = col_u32(row, COL_END);
    const char *text = col_text(row, COL_CAUSE);
    struct run_id run_id = { "" };
    if (is_repeat && col_u32(row, COL_STATE) == TRIAL_FINISHED) {
        return add_row(causes, STR_LIT("infinite"), "diverged: infinite", "", at);
    }
    text = text != NULL ? text : "no cause given";
    /* The log of a trial that failed by its further runs is that of a good run. */
    bool by_repeats = str_ends(str_from(text), STR_LIT(" runs failed"));
    if (!says_all(end) && !by_repeats && causes->logs_read < LOGS_READ_MAX
        && !has_returned(reader, row) && col_uuid(row, COL_UUID, run_id.hex)) {
        log_put_end(reader, &run_id, col_u64(row, COL_RUN), col_u32(row, COL_ATTEMPTS),
                    &tail);
        error_line(strbuf_str(&tail), &words);
        causes->logs_read++;
    }
    strbuf_addf(&key, "%d %u %lld ", is_repeat, (unsigned)end,
                (long long)col_i64(row, COL_EXIT_STATUS));
    if (!says_all(end)) {
        add_without_digits(text, &key);
        add_without_digits(strbuf_cstr(&words), &key);
    }
    return add_row(causes, strbuf_str(&key), text, strbuf_cstr(&words), at);
}

/* Moves *at to the row of the statement's trial; false when the columns have none. */
static bool seek_trial(struct stmt *row, const struct columns *columns, size_t *at)
{
    while (*at < columns->rows && columns->numbers[*at] < col_u32(row, COL_NUMBER)) {
        (*at)++;
    }
    return *at < columns->rows;
}

static void read_failed(struct store_reader *reader,
                        struct stmt *row,
                        bool is_repeat,
                        const struct columns *columns,
                        struct causes *causes)
{
    size_t at = 0;
    while (stmt_next(row)) {
        struct cause *cause = seek_trial(row, columns, &at)
                                  ? add_failed(reader, row, is_repeat, at, causes)
                                  : NULL;
        if (cause != NULL && is_repeat) {
            struct run_of run = { columns->numbers[at], col_u32(row, COL_REPEAT) };
            vec_push(&cause->repeats, run);
        }
    }
}

/* An experiment also has trials of sweeps. Logged runs have no output, so their tags
 * are all that is known of the cause. */
static void add_failed_member(struct store_reader *reader,
                              uint64_t run,
                              size_t at,
                              struct causes *causes)
{
    struct stmt *trial = stmt_of(&reader->db, SQL_TRIAL_FAILED, run);
    if (stmt_next(trial)) {
        add_failed(reader, trial, false, at, causes);
        stmt_end(trial);
        return;
    }
    AUTO_FREE char *tag = member_failure_cause(&reader->db, run);
    AUTO_STRBUF struct strbuf key = STRBUF_INIT((size_t)64 * 1024);
    strbuf_adds(&key, "failed ");
    add_without_digits(text_or(tag, ""), &key);
    add_row(causes, strbuf_str(&key), text_or(tag, "FAILED"), "", at);
}

static void read_failed_members(const struct subject *subject,
                                const struct columns *columns,
                                struct causes *causes)
{
    struct db *db = &subject->reader->db;
    const struct member_key *metric =
        members_metric(db, subject->members, subject->objective.metric);
    for (size_t i = 0; i < columns->rows; i++) {
        if (columns->states[i] == TRIAL_FAILED) {
            add_failed_member(subject->reader, columns->runs[i], i, causes);
        } else if (columns->states[i] == TRIAL_FINISHED
                   && metric->column.cells.ptr[i].label != 0) {
            add_row(causes, STR_LIT("nan"), "diverged: NaN", "", i);
        }
    }
}

static size_t cause_count(const struct cause *cause)
{
    return cause->repeats.len > 0 ? cause->repeats.len : cause->rows.len;
}

/* What became of the trials, as far as that is known without their points. */
struct ends {
    VEC(uint32_t) through;  /* rows of all that got through, or of some */
    VEC(uint32_t) diverged; /* finished with an outlier as their value */
    size_t through_all;
    const struct subject *subject;
};

static void ends_fini(struct ends *ends)
{
    vec_fini(&ends->through);
    vec_fini(&ends->diverged);
}

/* Any one of each part, as in counted_thin. */
static void thin_through(struct ends *ends)
{
    uint32_t *rows = ends->through.ptr;
    size_t all = ends->through.len;
    struct rng rng = rng_stream(0, all, str_from("through"), RNG_ORDER);
    for (size_t part = 0; part < THROUGH_MAX; part++) {
        size_t begin = part * all / THROUGH_MAX;
        size_t end = (part + 1) * all / THROUGH_MAX;
        rows[part] = rows[begin + rng_below(&rng, end - begin)];
    }
    ends->through.len = THROUGH_MAX;
}

/* A run that finished without the chosen metric has not failed, unlike one with NaN. */
static bool lacks_metric(const struct subject *subject, size_t row)
{
    return subject->members != NULL
           && members_metric(&subject->reader->db, subject->members,
                             subject->objective.metric)
                      ->column.cells.ptr[row]
                      .label
                  == 0;
}

static void find_ends(const struct columns *columns, struct ends *ends)
{
    const struct trials trials = { .space = columns->space,
                                   .len = columns->rows,
                                   .states = columns->states,
                                   .values = columns->values };
    struct counted counted = count_trials(&trials);
    vec_reset(&ends->through);
    vec_reset(&ends->diverged);
    for (uint32_t i = 0; i < trials.len; i++) {
        bool finished = trials.states[i] == TRIAL_FINISHED;
        bool counts = finished && !isnan(trials.values[i])
                      && !counted_is_outlier(&counted, trials.values[i]);
        if (counts
            || (finished && isnan(trials.values[i])
                && lacks_metric(ends->subject, i))) {
            vec_push(&ends->through, i);
        } else if (finished && !isnan(trials.values[i])) {
            vec_push(&ends->diverged, i);
        }
    }
    counted_fini(&counted);
    for (uint32_t i = 0; i < trials.len; i++) {
        if (trials.states[i] == TRIAL_PRUNED) {
            vec_push(&ends->through, i);
        }
    }
    ends->through_all = ends->through.len;
    if (ends->through.len > THROUGH_ALL) {
        thin_through(ends);
    }
}

/* Points of those that failed, and of those that they are compared with. */
static void want(void *ctx, const struct columns *columns, bool *wanted_out)
{
    struct ends *ends = ctx;
    find_ends(columns, ends);
    for (size_t i = 0; i < columns->rows; i++) {
        wanted_out[i] =
            columns->states[i] == TRIAL_FAILED
            || (columns->states[i] == TRIAL_FINISHED && isnan(columns->values[i]));
    }
    for (size_t i = 0; i < ends->through.len; i++) {
        wanted_out[ends->through.ptr[i]] = true;
    }
    for (size_t i = 0; i < ends->diverged.len; i++) {
        wanted_out[ends->diverged.ptr[i]] = true;
    }
    if (subject_is_logged(ends->subject)) {
        return;
    }
    struct stmt *row =
        stmt_of(&ends->subject->reader->db, SQL_REPEATS_FAILED, ends->subject->run);
    for (size_t at = 0; stmt_next(row);) {
        if (seek_trial(row, columns, &at)) {
            wanted_out[at] = true;
        }
    }
}

static int most_first(const void *a, const void *b)
{
    const struct cause *p = a;
    const struct cause *q = b;
    if ((p->repeats.len > 0) != (q->repeats.len > 0)) {
        return p->repeats.len > 0 ? 1 : -1;
    }
    if (cause_count(p) != cause_count(q)) {
        return cause_count(p) > cause_count(q) ? -1 : 1;
    }
    return p->rows.ptr[0] < q->rows.ptr[0] ? -1 : 1;
}

/* ---- what they have in common ---- */

/* Trials of one cause and those that got through, with their traits: parameters, agent,
 * number. */
struct sample {
    VEC(uint32_t) rows;
    bool *failed;
    struct trait *traits;
    size_t traits_len;
    double *x;
};

static double
trait_value(const struct columns *columns, size_t row, size_t trait, bool *choice)
{
    size_t params = columns->space->len;
    *choice = trait == params;
    if (trait == params) {
        return (double)columns->agents[row];
    }
    if (trait > params) {
        return columns->numbers[row];
    }
    const struct param *param = &columns->space->params[trait];
    double x = columns->x[row * params + trait];
    *choice = param->kind == PARAM_CHOICE && !param->ordered;
    if (param->kind == PARAM_CHOICE && param->ordered && !isnan(x)) {
        double number = x;
        return value_number(space_value(columns->space, trait, x), &number) ? number
                                                                            : x;
    }
    return x;
}

static void sample_init(struct sample *sample,
                        const struct columns *columns,
                        const struct cause *cause,
                        const uint32_t *through,
                        size_t through_len)
{
    *sample = (struct sample){ .traits_len = columns->space->len + 2 };
    for (size_t i = 0; i < cause->rows.len; i++) {
        vec_push(&sample->rows, cause->rows.ptr[i]);
    }
    for (size_t i = 0; i < through_len; i++) {
        /* A trial may have finished although further runs of it failed. */
        if (bsearch(&through[i], cause->rows.ptr, cause->rows.len, sizeof *through,
                    compare_u32)
            == NULL) {
            vec_push(&sample->rows, through[i]);
        }
    }
    size_t len = sample->rows.len;
    sample->failed = mem_alloc_array(len, sizeof *sample->failed);
    sample->traits = mem_alloc_array(sample->traits_len, sizeof *sample->traits);
    sample->x = mem_alloc_array(sample->traits_len * len, sizeof *sample->x);
    memset(sample->failed, true, cause->rows.len);
    for (size_t t = 0; t < sample->traits_len; t++) {
        double *x = sample->x + t * len;
        bool choice = false;
        for (size_t i = 0; i < len; i++) {
            x[i] = trait_value(columns, sample->rows.ptr[i], t, &choice);
        }
        sample->traits[t] = (struct trait){ .x = x, .choice = choice };
    }
}

static void sample_fini(struct sample *sample)
{
    vec_fini(&sample->rows);
    mem_free(sample->failed);
    mem_free(sample->traits);
    mem_free(sample->x);
}

static void print_condition(struct store_reader *reader,
                            const struct space *space,
                            const struct condition *condition,
                            struct strbuf *out)
{
    static const char *const signs[] = { [CONDITION_AT_LEAST] = ">=",
                                         [CONDITION_BELOW] = "<",
                                         [CONDITION_IS] = "==",
                                         [CONDITION_IS_NOT] = "!=" };
    size_t t = condition->trait;
    const char *name = t < space->len    ? space->params[t].name
                       : t == space->len ? "agent"
                                         : "number";
    if (condition->kind == CONDITION_HAS) {
        strbuf_addf(out, "with %s", name);
        return;
    }
    strbuf_addf(out, "%s %s ", name, signs[condition->kind]);
    if (t == space->len) {
        struct stmt *row =
            stmt_of(&reader->db, SQL_AGENT_NAME, (uint64_t)condition->value);
        if (stmt_next(row)) {
            strbuf_adds(out, col_text(row, 0));
            stmt_end(row);
        }
    } else if (t < space->len && space->params[t].kind == PARAM_CHOICE
               && !space->params[t].ordered) {
        value_print(space_value(space, t, condition->value), out);
    } else {
        value_print((struct value){ .kind = VALUE_FLOAT, .as.real = condition->value },
                    out);
    }
}

/* Trials that got through, as many as there are for so many of the sample. */
static int64_t scaled(const struct ends *ends, size_t through)
{
    return llround((double)through * (double)ends->through_all
                   / (double)(ends->through.len > 0 ? ends->through.len : 1));
}

static void put_rule(struct store_reader *reader,
                     json_t *row,
                     const struct columns *columns,
                     const struct sample *sample,
                     const struct ends *ends,
                     size_t failed)
{
    size_t len = sample->rows.len;
    struct rule rule =
        failures_rule(sample->traits, sample->traits_len, sample->failed, len);
    if (rule.len == 0) {
        return;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT((size_t)64 * 1024);
    for (size_t i = 0; i < rule.len; i++) {
        strbuf_adds(&text, i > 0 ? " and " : "");
        print_condition(reader, columns->space, &rule.conditions[i], &text);
    }
    json_t *object = json_object_with("text", strbuf_cstr(&text));
    size_t others_failed = failed - rule.inside_failed;
    json_put_i64(object, "trials",
                 (int64_t)rule.inside_failed
                     + scaled(ends, rule.inside - rule.inside_failed));
    json_put_i64(object, "failed", (int64_t)rule.inside_failed);
    json_put_i64(object, "others",
                 (int64_t)others_failed
                     + scaled(ends, len - rule.inside - others_failed));
    json_put_i64(object, "others_failed", (int64_t)others_failed);
    if (ends->through.len < ends->through_all) {
        json_put_i64(object, "sample", (int64_t)ends->through.len);
    }
    json_put(row, "rule", object);
}

static json_t *cause_json(const struct cause *cause, const struct columns *columns)
{
    json_t *row = json_object_with("cause", cause->text);
    if (cause->words[0] != '\0') {
        json_put_str(row, "words", cause->words);
    }
    json_put_i64(row, "count", (int64_t)cause_count(cause));
    if (cause->repeats.len == 0
        && columns->states[cause->rows.ptr[0]] != TRIAL_FAILED) {
        json_put_bool(row, "diverged", true);
    }
    json_t *numbers = put_array(row, "trials");
    for (size_t i = 0; i < cause->rows.len && i < NUMBERS_MAX; i++) {
        json_push(numbers, json_integer(columns->numbers[cause->rows.ptr[i]]));
    }
    json_t *repeats = cause->repeats.len > 0 ? put_array(row, "repeats") : NULL;
    for (size_t i = 0; i < cause->repeats.len && i < NUMBERS_MAX; i++) {
        const struct run_of *run = &cause->repeats.ptr[i];
        AUTO_FREE char *name = mem_printf("%u.%u", run->trial, run->run);
        json_push(repeats, json_string(name));
    }
    return row;
}

static void put_causes(struct store_reader *reader,
                       const struct columns *columns,
                       const struct causes *causes,
                       const struct ends *ends,
                       json_t *result)
{
    size_t failed = 0;
    size_t failed_runs = 0;
    json_t *rows = json_array();
    for (size_t i = 0; i < causes->list.len; i++) {
        const struct cause *cause = &causes->list.ptr[i];
        failed += cause->repeats.len == 0 ? cause->rows.len : 0;
        failed_runs += cause->repeats.len;
        if (i >= CAUSES_MAX) {
            continue;
        }
        json_t *row = cause_json(cause, columns);
        if (i < RULES_MAX && cause->rows.len >= FAILURES_MIN) {
            struct sample sample;
            sample_init(&sample, columns, cause, ends->through.ptr, ends->through.len);
            put_rule(reader, row, columns, &sample, ends, cause->rows.len);
            sample_fini(&sample);
        }
        json_push(rows, row);
    }
    json_put_i64(result, "failed", (int64_t)failed);
    json_put_i64(result, "through", (int64_t)ends->through_all);
    json_put(result, "causes", rows);
    if (failed_runs > 0) {
        json_put_i64(result, "failed_runs", (int64_t)failed_runs);
    }
}

json_t *query_failures(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    struct ends CLEANUP(ends_fini) ends = { .subject = &subject };
    const struct columns *columns = subject_columns(&subject, want, &ends);
    json_t *result = json_object();
    struct trials trials;
    if (!subject_trials(&subject, columns, &trials)) {
        return result;
    }
    struct causes causes = {};
    find_ends(columns, &ends);
    if (subject_is_logged(&subject)) {
        read_failed_members(&subject, columns, &causes);
    } else {
        read_failed(reader, stmt_of(&reader->db, SQL_TRIALS_FAILED, subject.run), false,
                    columns, &causes);
        read_failed(reader, stmt_of(&reader->db, SQL_REPEATS_FAILED, subject.run), true,
                    columns, &causes);
    }
    for (size_t i = 0; i < ends.diverged.len; i++) {
        add_row(&causes, str_from("diverged"),
                "diverged: infinite, or far from all other results", "",
                ends.diverged.ptr[i]);
    }
    if (causes.list.len > 0) {
        qsort(causes.list.ptr, causes.list.len, sizeof *causes.list.ptr, most_first);
    }
    put_causes(reader, columns, &causes, &ends, result);
    int64_t edit_ms = program_edit_time(reader, subject.run);
    if (edit_ms > 0) {
        json_put_i64(result, "edit_time", edit_ms);
    }
    causes_fini(&causes);
    return result;
}
