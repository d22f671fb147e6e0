/* SPDX-License-Identifier: Apache-2.0 */
/* row_state.c – recognises how Optuna, Ax, Ray Tune, W&B, MLflow, NNI, SMAC,
 * Hyperopt, Keras Tuner, Slurm and hand-made tables mark failed, pruned and running
 * trials.
 *
 * Skipping a good row costs little and is reported, while learning from a failed one
 * misleads the sampler silently. Ambiguous rows are therefore skipped. */
#include "client/points/points.h"

#include "base/ascii.h"

/* Longer cells are sentences, not states. */
#define WORD_SIZE 40

/* winnow's tracking server adds this tag, because MLflow has no status for pruned. */
#define STATE_TAG "tags.winnow.state"

/* Lists of words, each between spaces. */
#define FINISHED_WORDS                                                                 \
    " finished complete completed ok success succeeded successful terminated done "
#define PRUNED_WORDS " pruned earlystopped stoppedearly "
#define RUNNING_WORDS                                                                  \
    " running inprogress waiting pending queued scheduled staged candidate new idle "  \
    "paused suspended preparing stopping "
/* These mark a failure in any column; the others may also be values of a setting. */
#define CLEAR_FAILURE_WORDS                                                            \
    " failed crashed abandoned aborted diverged errored killed oom outofmemory "       \
    "memoryout timedout cancelled canceled usercanceled syscanceled "
#define OTHER_FAILURE_WORDS                                                            \
    " fail failure error exception crash timeout invalid infeasible broken stale "     \
    "stopped interrupted preempted nodefail excluded "

/* Leading words of a column name that refer to the trial, as in `job_state`. */
#define OWNER_WORDS " trial run job task training result results info "
#define PREFIX_WORDS                                                                   \
    OWNER_WORDS "is has was did tags user system attrs metrics summary "
#define STATE_NAMES " state status outcome "
#define SUCCESS_NAMES                                                                  \
    " success succeeded successful ok complete completed finished valid "
#define PRUNED_NAMES " pruned "
#define ERROR_NAMES                                                                    \
    " error errors err errormsg errormessage errorfile errortype errortext exception " \
    "traceback stacktrace fail failed failure failreason failurereason "               \
    "failuremessage abandoned abandonedreason crashed diverged oom timedout aborted "  \
    "killed excluded "
/* Anywhere in a longer name, as in `train_failed` or `last_error`. */
#define ERROR_PARTS     " error exception failed failure crash crashed diverged oom nan "
#define SUCCESS_PARTS   " success succeeded successful successfully ok "
#define EXIT_CODE_NAMES " exitcode exitstatus returncode retcode rc errorcode "

enum state_kind {
    KIND_NONE,
    KIND_STATE,      /* every cell is a state, known or not */
    KIND_SOME_WORDS, /* only known words count */
    KIND_SUCCESS,    /* false: failed */
    KIND_PRUNED,     /* true: pruned */
    KIND_ERROR,      /* a message or true: failed */
    KIND_EXIT_CODE
};

struct state_column {
    char *name;  /* "group.key" or "key" */
    char *group; /* the object of the row that has it; NULL: the row itself */
    char *key;
    enum state_kind kind;
    size_t cells;       /* non-empty cells */
    size_t known;       /* cells with a known state */
    size_t finished;    /* cells with a state that means finished */
    size_t flags;       /* true, false, yes, no, 0 or 1 */
    size_t trues;       /* of these, true, yes or 1 */
    size_t numbers;     /* other than 0 and 1 */
    bool clear_failure; /* some cell is one of CLEAR_FAILURE_WORDS */
};

/* ---- words ---- */

static bool list_has(const char *list, const char *word)
{
    size_t len = strlen(word);
    for (const char *at = len > 0 ? strstr(list, word) : NULL; at != NULL;
         at = strstr(at + 1, word)) {
        if (at[-1] == ' ' && at[len] == ' ') {
            return true;
        }
    }
    return false;
}

/* Normalises "EARLY_STOPPED", "<StatusType.CRASHED: 2>" and "failed: no GPU" to
 * "earlystopped", "crashed" and "failed"; "" unless the cell is a short string. */
static void cell_word(const json_t *cell, char word[WORD_SIZE])
{
    const char *text = json_is_string(cell) ? json_string_value(cell) : "";
    size_t len = 0;
    if (strstr(text, "out of memory") != NULL || strstr(text, "OutOfMemory") != NULL) {
        text = "oom"; /* frameworks report it within a longer message */
    }
    text += strspn(text, " <");
    bool may_be_enum = ascii_is_upper(text[0]);
    for (; *text != '\0' && strchr(":(", *text) == NULL && len < WORD_SIZE; text++) {
        if (*text == '.' && may_be_enum && ascii_is_upper(text[1])) {
            len = 0;
        } else if (strchr(" _-\t", *text) == NULL) {
            word[len++] = ascii_lower(*text);
        }
    }
    word[len < WORD_SIZE ? len : 0] = '\0';
}

static enum row_end word_end(const char *word)
{
    if (list_has(FINISHED_WORDS, word)) {
        return ROW_FINISHED;
    }
    if (list_has(PRUNED_WORDS, word)) {
        return ROW_PRUNED;
    }
    if (list_has(RUNNING_WORDS, word)) {
        return ROW_RUNNING;
    }
    return list_has(CLEAR_FAILURE_WORDS OTHER_FAILURE_WORDS, word) ? ROW_FAILED
                                                                   : ROW_UNKNOWN;
}

/* ---- cells ---- */

static bool is_empty(const json_t *cell)
{
    const char *text = json_string_value(cell);
    return cell == NULL || json_is_null(cell)
           || (text != NULL && cell_is_missing(str_from(text)));
}

static bool read_number(const json_t *cell, double *out)
{
    const char *text = json_string_value(cell);
    *out = json_number_value(cell);
    return json_is_number(cell)
           || (text != NULL
               && (cell_number(str_from(text), DECIMAL_POINT, out)
                   || cell_number(str_from(text), DECIMAL_COMMA, out)));
}

/* False: the cell is none of true, false, yes, no, 0 and 1. */
static bool read_flag(const json_t *cell, bool *out)
{
    const char *text = json_string_value(cell);
    double number = 0;
    if (read_number(cell, &number)) {
        *out = number == 1;
        return number == 0 || number == 1;
    }
    if (text == NULL) {
        *out = json_is_true(cell);
        return json_is_boolean(cell);
    }
    *out = cell_is_word(str_from(text), "yes");
    return *out || cell_is_word(str_from(text), "no") || cell_bool(str_from(text), out);
}

/* A column `error` may as well hold a metric, or a list of them. */
static bool is_message(const json_t *cell)
{
    const char *text = json_string_value(cell);
    char word[WORD_SIZE];
    double number = 0;
    if (text == NULL) {
        return json_object_size(cell) > 0 || json_is_string(json_array_get(cell, 0));
    }
    cell_word(cell, word);
    return !read_number(cell, &number) && word_end(word) != ROW_FINISHED
           && text[strspn(text, "0123456789.,eE+-%[]{} ")] != '\0';
}

static enum row_end error_end(const struct state_column *column, const json_t *cell)
{
    bool flag = false;
    double number = 0;
    if (read_flag(cell, &flag)) {
        bool is_metric = read_number(cell, &number) && column->numbers > 0;
        return flag && !is_metric ? ROW_FAILED : ROW_FINISHED;
    }
    return is_message(cell) ? ROW_FAILED : ROW_FINISHED;
}

/* Slurm writes exit status and signal as "0:9". */
static enum row_end exit_code_end(const json_t *cell)
{
    const char *text = json_string_value(cell);
    char word[WORD_SIZE];
    cell_word(cell, word);
    bool good = text != NULL ? text[strspn(text, "0:., ")] == '\0'
                                   || word_end(word) == ROW_FINISHED
                             : json_number_value(cell) == 0;
    return good ? ROW_FINISHED : ROW_FAILED;
}

static enum row_end cell_end(const struct state_column *column, const json_t *cell)
{
    char word[WORD_SIZE];
    bool flag = false;
    cell_word(cell, word);
    enum row_end end = word_end(word);
    switch (column->kind) {
    case KIND_STATE:
        return end;
    case KIND_SOME_WORDS:
        return end == ROW_UNKNOWN ? ROW_FINISHED : end;
    case KIND_SUCCESS:
        return (read_flag(cell, &flag) && flag) || end == ROW_FINISHED ? ROW_FINISHED
                                                                       : ROW_FAILED;
    case KIND_PRUNED:
        return read_flag(cell, &flag) && flag ? ROW_PRUNED : ROW_FINISHED;
    case KIND_ERROR:
        return error_end(column, cell);
    case KIND_EXIT_CODE:
        return exit_code_end(cell);
    case KIND_NONE:
        break;
    }
    UNREACHABLE();
}

/* ---- names ---- */

/* The next word of "TrialStatus", "trial_status" or "Trial status", in lower case;
 * false: there is none. */
static bool next_word(const char **name, struct strbuf *word)
{
    const char *at = *name;
    strbuf_reset(word);
    at += strspn(at, " _-./:?");
    for (; *at != '\0' && strchr(" _-./:?", *at) == NULL; at++) {
        if (word->len > 0 && ascii_is_upper(*at)
            && (ascii_is_lower(at[-1]) || ascii_is_digit(at[-1]))) {
            break;
        }
        strbuf_addc(word, ascii_lower(*at));
    }
    *name = at;
    return word->len > 0;
}

/* Whether the name's words, joined and without leading `prefixes`, are one of `names`.
 * If `prefixes` is NULL, only the last word counts. */
static bool name_is(const char *name, const char *prefixes, const char *names)
{
    AUTO_STRBUF struct strbuf word = STRBUF_INIT(NAME_BYTES_MAX);
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(NAME_BYTES_MAX);
    while (next_word(&name, &word)) {
        if (prefixes == NULL) {
            strbuf_reset(&rest);
        }
        if (prefixes == NULL || rest.len > 0
            || !list_has(prefixes, strbuf_cstr(&word))) {
            strbuf_adds(&rest, strbuf_cstr(&word));
        }
    }
    return list_has(names, strbuf_cstr(&rest));
}

static bool name_has(const char *name, const char *words)
{
    AUTO_STRBUF struct strbuf word = STRBUF_INIT(NAME_BYTES_MAX);
    while (next_word(&name, &word)) {
        if (list_has(words, strbuf_cstr(&word))) {
            return true;
        }
    }
    return false;
}

/* A setting such as `stop_on_error` has a similar name, but marks all rows alike. */
static enum state_kind kind_by_part_of_name(const struct state_column *column,
                                            size_t rows_len)
{
    size_t marked = column->cells - column->flags + column->trues;
    if (column->numbers > 0 || marked == 0 || marked == rows_len) {
        return KIND_NONE;
    }
    if (name_has(column->name, ERROR_PARTS)) {
        return KIND_ERROR;
    }
    return column->flags == column->cells && name_has(column->name, SUCCESS_PARTS)
               ? KIND_SUCCESS
               : KIND_NONE;
}

static enum state_kind kind_by_name(const struct state_column *column)
{
    const char *name = column->name;
    bool has_flags = column->flags > 0 && column->numbers == 0;
    if (name_is(name, PREFIX_WORDS, EXIT_CODE_NAMES)) {
        return KIND_EXIT_CODE;
    }
    if (name_is(name, PREFIX_WORDS, ERROR_NAMES)) {
        return KIND_ERROR;
    }
    if (has_flags && name_is(name, PREFIX_WORDS, SUCCESS_NAMES)) {
        return KIND_SUCCESS;
    }
    if (has_flags && name_is(name, PREFIX_WORDS, PRUNED_NAMES)) {
        return KIND_PRUNED;
    }
    if (strcmp(name, STATE_TAG) == 0 || name_is(name, OWNER_WORDS, " state status ")) {
        return KIND_STATE;
    }
    /* A column such as `random_state` counts only if it contains known states. */
    if (column->known > 0 && name_is(name, NULL, STATE_NAMES)) {
        return column->finished > 0 ? KIND_STATE : KIND_SOME_WORDS;
    }
    return KIND_NONE;
}

static enum state_kind
kind_of(const struct state_column *column, enum column_use use, size_t rows_len)
{
    if (use == COLUMN_PARAMETER || column->cells == 0) {
        return KIND_NONE;
    }
    enum state_kind kind = use == COLUMN_UNUSED ? kind_by_name(column) : KIND_NONE;
    if (kind == KIND_NONE && use == COLUMN_UNUSED) {
        kind = kind_by_part_of_name(column, rows_len);
    }
    bool marks_some = column->known == column->cells && column->cells < rows_len;
    if (kind == KIND_NONE && column->known > column->finished
        && (column->clear_failure || column->finished > 0 || marks_some)) {
        return KIND_SOME_WORDS;
    }
    return kind;
}

/* ---- finding the columns ---- */

struct finder {
    struct map_str by_name;
    struct row_states *states;
};

static void column_destroy(struct state_column *column)
{
    mem_free(column->name);
    mem_free(column->group);
    mem_free(column->key);
    mem_free(column);
}

static void count_cell(struct finder *finder,
                       const char *group,
                       const char *key,
                       const json_t *cell)
{
    AUTO_FREE char *nested = group != NULL ? mem_printf("%s.%s", group, key) : NULL;
    const char *name = nested != NULL ? nested : key;
    struct state_column *column = map_str_get(&finder->by_name, str_from(name));
    char word[WORD_SIZE];
    bool flag = false;
    if (column == NULL) {
        column = mem_alloc(sizeof *column);
        column->name = mem_strdup(name);
        column->group = mem_strdup(group);
        column->key = mem_strdup(key);
        map_str_set(&finder->by_name, str_from(name), column);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&finder->states->columns, column);
    }
    if (is_empty(cell)) {
        return;
    }
    cell_word(cell, word);
    enum row_end end = word_end(word);
    column->cells++;
    column->known += end != ROW_UNKNOWN ? 1 : 0;
    column->finished += end == ROW_FINISHED ? 1 : 0;
    bool is_flag = read_flag(cell, &flag);
    double number = 0;
    column->flags += is_flag ? 1 : 0;
    column->trues += is_flag && flag ? 1 : 0;
    column->numbers += !is_flag && read_number(cell, &number) ? 1 : 0;
    column->clear_failure =
        column->clear_failure
        || (end == ROW_FAILED && list_has(CLEAR_FAILURE_WORDS, word));
}

static void count_row(struct finder *finder, json_t *row)
{
    const char *name = NULL;
    json_t *cell = NULL;
    json_object_foreach(row, name, cell)
    {
        const char *key = NULL;
        json_t *inner = NULL;
        count_cell(finder, NULL, name, cell);
        json_object_foreach(cell, key, inner)
        {
            count_cell(finder, name, key, inner);
        }
    }
}

/* Hyperopt has a numeric `state` column as well as a readable `status`. */
static void ignore_unreadable_states(struct row_states *states)
{
    bool has_readable = false;
    for (size_t i = 0; i < states->columns.len; i++) {
        const struct state_column *column = states->columns.ptr[i];
        has_readable =
            has_readable || (column->kind == KIND_STATE && column->known > 0);
    }
    for (size_t i = 0; i < states->columns.len && has_readable; i++) {
        struct state_column *column = states->columns.ptr[i];
        if (column->kind == KIND_STATE && column->known == 0) {
            column->kind = KIND_NONE;
        }
    }
}

void row_states_find(const json_t *rows,
                     column_use_fn use,
                     const void *ctx,
                     struct row_states *out)
{
    struct row_states states = { .columns = {} };
    struct finder finder = { .states = &states };
    for (size_t i = 0; i < json_array_size(rows); i++) {
        count_row(&finder, json_array_get(rows, i));
    }
    map_str_fini(&finder.by_name);
    for (size_t i = 0; i < states.columns.len; i++) {
        struct state_column *column = states.columns.ptr[i];
        column->kind = kind_of(column, use(ctx, column->name), json_array_size(rows));
    }
    ignore_unreadable_states(&states);
    *out = states;
}

void row_states_fini(struct row_states *states)
{
    vec_destroy_all(&states->columns, column_destroy);
}

struct row_state row_states_read(const struct row_states *states, const json_t *row)
{
    struct row_state worst = { .end = ROW_FINISHED };
    struct row_state pruned = { .end = ROW_FINISHED };
    for (size_t i = 0; i < states->columns.len; i++) {
        const struct state_column *column = states->columns.ptr[i];
        if (column->kind == KIND_NONE) {
            continue;
        }
        const json_t *cell = json_object_get(
            column->group != NULL ? json_object_get(row, column->group) : row,
            column->key);
        if (is_empty(cell)) {
            continue;
        }
        struct row_state state = { cell_end(column, cell), column->name, cell };
        if (strcmp(column->name, STATE_TAG) == 0) {
            return state;
        }
        pruned = state.end == ROW_PRUNED && column->kind == KIND_STATE ? state : pruned;
        worst = state.end > worst.end ? state : worst;
    }
    /* Pruning kills the program, which other columns may record as a failure. */
    return pruned.end == ROW_PRUNED ? pruned : worst;
}
