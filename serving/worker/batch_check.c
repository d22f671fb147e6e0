/* SPDX-License-Identifier: Apache-2.0 */
/* batch_check.c – predicts some parts of a batch again, alone, and compares.
 *
 *   the batch ──► samples alone ──agree──► deliver
 *                      ├─differ slightly──► among copies ──as in the batch──► agree
 *                      └─differ──► repeat both ──repeatable──► dependent
 *                                       └─not──► unverifiable
 *
 * Real batches are the only reliable evidence: an input example may have one row, or
 * equal ones, and scaling over equal rows changes nothing. Every batch with something
 * new is checked until the evidence is sufficient. After that, batches are checked if
 * they are much larger than any before, and now and then. */
#include "serving/worker/worker.h"

#include "base/json_view.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "serving/engine/engine.h"
#include "serving/worker/internal.h"

/* Sufficient evidence: this many different parts, with at least two predictions. */
#define EVIDENCE_PARTS 16u
#define SAMPLES_MAX    8u
/* A slow model gets fewer samples, so that its requests do not time out. */
#define SAMPLES_MIN 2u
#define SAMPLING_MS 250
#define GROWTH      8u
/* Routine checks are this many times their own duration apart, or more. */
#define PAUSE_FACTOR 200
#define PAUSE_NS_MIN (1000 * NS_PER_MS)
#define REPEATS      4u
/* A difference this many times that between repeats is not randomness. */
#define NOISE_FACTOR 20
/* Up to this many tolerances, a difference may still be rounding. */
#define SLIGHT_DISTANCE 20
#define EVIDENCE_MAX    64u
#define BYTES_MAX       (SIZE_MAX / 2)

/* What is known about batches with one head, since params can switch scaling on. Those
 * with missing values count separately, since a model may impute from the batch. */
struct evidence {
    uint64_t key;
    uint64_t inputs[2 * EVIDENCE_PARTS]; /* hashes of the latest samples; a ring */
    size_t inputs_len;
    size_t parts;        /* different ones that agreed next to other inputs */
    uint64_t prediction; /* hash of the first */
    bool has_two_predictions;
    size_t largest; /* rows of a checked batch */
    struct output_ranges ranges;
};

/* A request or a row of the batch. */
struct part {
    struct str rows;
    uint32_t count;
    size_t request, row; /* its position */
    size_t from, len;    /* its prediction in `predictions` */
};

struct sample {
    size_t part;
    uint64_t input, prediction; /* hashes */
};

enum phase {
    PHASE_UNCHECKED,
    PHASE_BATCH,
    PHASE_ALONE,
    PHASE_COPIES,
    PHASE_BATCH_AGAIN,
    PHASE_ALONE_AGAIN
};

struct batch_check {
    enum batch_verdict verdict;
    VEC(struct evidence) known;
    struct mono routine_at;

    struct program *program;
    enum phase phase;
    enum batch_check_kind kind;
    struct evidence *evidence; /* in `known` */
    bool is_due;               /* even if the batch has nothing new */
    struct strbuf head, rows;
    VEC(uint32_t) counts;
    size_t row_count;
    struct responses responses; /* to the batch */
    VEC(struct part) parts;
    struct strbuf predictions;
    struct sample samples[SAMPLES_MAX];
    size_t samples_len, at;
    struct mono begun;
    struct strbuf alone; /* the latest sample's prediction */
    double distance;     /* between that and its prediction in the batch */
    double noise;        /* the largest distance between repeats */
    unsigned repeats;
};

struct batch_check *batch_check_create(void)
{
    struct batch_check *check = mem_alloc(sizeof *check);
    strbuf_init(&check->head, BYTES_MAX);
    strbuf_init(&check->rows, BYTES_MAX);
    strbuf_init(&check->predictions, BYTES_MAX);
    strbuf_init(&check->alone, BYTES_MAX);
    responses_init(&check->responses);
    return check;
}

void batch_check_destroy(struct batch_check *check)
{
    if (check == NULL) {
        return;
    }
    vec_fini(&check->known);
    vec_fini(&check->counts);
    vec_fini(&check->parts);
    strbuf_fini(&check->head);
    strbuf_fini(&check->rows);
    strbuf_fini(&check->predictions);
    strbuf_fini(&check->alone);
    responses_fini(&check->responses);
    mem_free(check);
}

enum batch_verdict batch_check_verdict(const struct batch_check *check)
{
    return check->verdict;
}

/* ---- evidence ---- */

static bool has_missing(struct str rows)
{
    return str_find(rows, STR_LIT("null")) < rows.len
           || str_find(rows, STR_LIT("NaN")) < rows.len;
}

static struct evidence *evidence_for(struct batch_check *check,
                                     const struct link_frame *work)
{
    uint64_t key = str_hash64(str_from(work->head)) + has_missing(work->rows);
    for (size_t i = 0; i < check->known.len; i++) {
        if (check->known.ptr[i].key == key) {
            return &check->known.ptr[i];
        }
    }
    if (check->known.len == EVIDENCE_MAX) {
        vec_remove_at(&check->known, 0);
    }
    vec_push(&check->known, (struct evidence){ .key = key });
    return &check->known.ptr[check->known.len - 1];
}

static bool is_sufficient(const struct evidence *evidence)
{
    return evidence->parts >= EVIDENCE_PARTS && evidence->has_two_predictions;
}

static bool is_mixed(const struct batch_check *check)
{
    for (size_t i = 1; i < check->samples_len; i++) {
        if (check->samples[i].input != check->samples[0].input) {
            return true;
        }
    }
    return false;
}

/* Agreement next to copies of itself says nothing about other neighbours. */
static uint64_t input_key(const struct batch_check *check, const struct sample *sample)
{
    return is_mixed(check) ? sample->input : ~sample->input;
}

static bool knows_input(const struct evidence *evidence, uint64_t key)
{
    for (size_t i = 0; i < ARRAY_LEN(evidence->inputs); i++) {
        if (evidence->inputs[i] == key) {
            return true;
        }
    }
    return false;
}

static bool has_news(const struct batch_check *check)
{
    const struct evidence *evidence = check->evidence;
    for (size_t i = 0; i < check->samples_len; i++) {
        const struct sample *sample = &check->samples[i];
        if (evidence->parts < EVIDENCE_PARTS
                ? !knows_input(evidence, input_key(check, sample))
                : is_mixed(check) && sample->prediction != evidence->prediction) {
            return true;
        }
    }
    return false;
}

static void record_agreement(struct batch_check *check, const struct sample *sample)
{
    struct evidence *evidence = check->evidence;
    uint64_t key = input_key(check, sample);
    if (is_mixed(check)) {
        if (evidence->parts == 0) {
            evidence->prediction = sample->prediction;
        }
        evidence->has_two_predictions |= sample->prediction != evidence->prediction;
    }
    if (!knows_input(evidence, key)) {
        evidence->inputs[evidence->inputs_len++ % ARRAY_LEN(evidence->inputs)] = key;
        evidence->parts += is_mixed(check);
    }
}

/* ---- parts ---- */

typedef VEC(struct str) str_list;

static bool add_column(struct str list, size_t rows, str_list *cells)
{
    size_t before = cells->len;
    struct str item;
    if (!str_starts(list, STR_LIT("["))) {
        return false;
    }
    for (struct json_items items = json_items(list);
         json_items_next(&items, NULL, &item);) {
        vec_push(cells, item);
    }
    return cells->len - before == rows;
}

/* The cells of a list, or of an object of lists, column after column. False: the
 * response has no prediction per row. */
static bool split_cells(struct str response, size_t rows, str_list *cells)
{
    struct str json;
    struct str key;
    struct str list;
    if (json_view_check(response, &json, NULL) != ERR_OK) {
        return false;
    }
    if (json.ptr[0] != '{') {
        return add_column(json, rows, cells);
    }
    for (struct json_items items = json_items(json);
         json_items_next(&items, &key, &list);) {
        if (!add_column(list, rows, cells)) {
            return false;
        }
    }
    return cells->len > 0;
}

static void add_row(const str_list *cells, size_t row, size_t rows, struct strbuf *out)
{
    for (size_t i = row; i < cells->len; i += rows) {
        strbuf_adds(out, i > row ? "," : "");
        strbuf_add_str(out, cells->ptr[i]);
    }
}

static struct str take_lines(struct str *rest, uint32_t count)
{
    size_t len = 0;
    for (uint32_t i = 0; i < count; i++) {
        len += str_chr(str_sub(*rest, len, rest->len), '\n') + 1;
    }
    struct str lines = str_sub(*rest, 0, len);
    *rest = str_sub(*rest, len, rest->len);
    return lines;
}

/* Failed requests are left out: they are retried alone, or rejected. */
static void split_batch(struct batch_check *check,
                        const struct link_response *responses)
{
    struct strbuf *out = &check->predictions;
    struct str rest = strbuf_str(&check->rows);
    AUTO_VEC str_list cells = {};
    vec_reset(&check->parts);
    for (size_t i = 0; i < check->counts.len; i++) {
        uint32_t count = check->counts.ptr[i];
        struct str rows = take_lines(&rest, count);
        bool by_row = check->kind == BATCH_CHECK_ROWS;
        vec_reset(&cells);
        if (responses[i].code != ERR_OK
            || (by_row && !split_cells(responses[i].text, count, &cells))) {
            continue;
        }
        for (uint32_t row = 0; row < (by_row ? count : 1); row++) {
            struct part part = {
                .rows = rows, .count = count, .request = i, .row = row, .from = out->len
            };
            if (by_row) {
                part.rows = take_lines(&rows, 1);
                part.count = 1;
                add_row(&cells, row, count, out);
            } else {
                strbuf_add_str(out, responses[i].text);
            }
            part.len = out->len - part.from;
            vec_push(&check->parts, part);
        }
    }
}

static struct str prediction_of(const struct batch_check *check,
                                const struct part *part)
{
    return str_sub(strbuf_str(&check->predictions), part->from, part->len);
}

/* Appends a part's prediction from the response to `rows` rows, as split_batch does. */
static void add_prediction(const struct batch_check *check,
                           struct str response,
                           size_t row,
                           size_t rows,
                           struct strbuf *out)
{
    AUTO_VEC str_list cells = {};
    if (check->kind == BATCH_CHECK_ROWS && split_cells(response, rows, &cells)) {
        add_row(&cells, row, rows, out);
    } else {
        strbuf_add_str(out, response);
    }
}

/* ---- samples ---- */

static void
add_sample(struct batch_check *check, size_t index, bool needs_new_prediction)
{
    const struct part *part = &check->parts.ptr[index];
    struct sample sample = { index, str_hash64(part->rows),
                             str_hash64(prediction_of(check, part)) };
    for (size_t i = 0; i < check->samples_len; i++) {
        if (check->samples[i].prediction == sample.prediction
            && (needs_new_prediction || check->samples[i].input == sample.input)) {
            return;
        }
    }
    if (check->samples_len < SAMPLES_MAX) {
        check->samples[check->samples_len++] = sample;
    }
}

/* The lowest and the highest prediction, which clipping or scaling moves most. */
static void add_extremes(struct batch_check *check)
{
    size_t at[2] = { 0, 0 };
    double extremes[2] = { 0, 0 };
    bool any = false;
    for (size_t i = 0; i < check->parts.len; i++) {
        double x = 0;
        if (num_parse_f64(prediction_of(check, &check->parts.ptr[i]), &x) != ERR_OK) {
            continue;
        }
        for (size_t k = 0; k < 2; k++) {
            if (!any || (k == 0 ? x < extremes[k] : x > extremes[k])) {
                extremes[k] = x;
                at[k] = i;
            }
        }
        any = true;
    }
    for (size_t k = 0; any && k < 2; k++) {
        add_sample(check, at[k], true);
    }
}

/* Prefers the parts that reveal most. Later ones come first, because the first row of a
 * running total is the same alone. */
static void choose_samples(struct batch_check *check)
{
    size_t len = check->parts.len;
    check->samples_len = 0;
    for (size_t i = len; i > 0 && check->samples_len == 0; i--) {
        if (has_missing(check->parts.ptr[i - 1].rows)) {
            add_sample(check, i - 1, true);
        }
    }
    add_extremes(check);
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = len; i > 0 && check->samples_len < SAMPLES_MAX; i--) {
            add_sample(check, i - 1, pass == 0);
        }
    }
}

/* ---- phases: each returns whether the batch is complete ---- */

static const struct part *sampled_part(const struct batch_check *check)
{
    return &check->parts.ptr[check->samples[check->at].part];
}

static bool predict_alone(struct batch_check *check, enum phase phase)
{
    const struct part *part = sampled_part(check);
    check->phase = phase;
    program_predict(check->program, strbuf_cstr(&check->head), part->rows, &part->count,
                    1);
    return false;
}

static bool predict_batch_again(struct batch_check *check)
{
    check->phase = PHASE_BATCH_AGAIN;
    program_predict(check->program, strbuf_cstr(&check->head), strbuf_str(&check->rows),
                    check->counts.ptr, check->counts.len);
    return false;
}

/* Rounding depends on the size of a batch and the position in it, but not on the values
 * of other rows. So this keeps the former and replaces the latter. */
static bool predict_among_copies(struct batch_check *check)
{
    const struct part *part = sampled_part(check);
    struct str rest = strbuf_str(&check->rows);
    struct str own = part->rows;
    struct str copy = take_lines(&own, 1);
    AUTO_STRBUF struct strbuf rows = STRBUF_INIT(BYTES_MAX);
    while (rest.len > 0) {
        bool is_part = rest.ptr == part->rows.ptr;
        struct str lines = take_lines(&rest, is_part ? part->count : 1);
        strbuf_add_str(&rows, is_part ? lines : copy);
    }
    check->phase = PHASE_COPIES;
    program_predict(check->program, strbuf_cstr(&check->head), strbuf_str(&rows),
                    check->counts.ptr, check->counts.len);
    return false;
}

static bool conclude(struct batch_check *check, enum batch_verdict verdict)
{
    struct mono now = clock_mono();
    int64_t pause_ns = (now.ns - check->begun.ns) * PAUSE_FACTOR;
    check->routine_at.ns = now.ns + (MAX_OF(pause_ns, PAUSE_NS_MIN));
    check->verdict = MAX_OF(verdict, check->verdict);
    if (check->row_count > check->evidence->largest) {
        check->evidence->largest = check->row_count;
    }
    return true;
}

static bool on_batch(struct batch_check *check, const struct link_response *responses)
{
    responses_reset(&check->responses);
    for (size_t i = 0; i < check->counts.len; i++) {
        strbuf_add_str(&check->responses.text, responses[i].text);
        responses_next(&check->responses, responses[i].code);
    }
    strbuf_reset(&check->predictions);
    split_batch(check, responses);
    choose_samples(check);
    if (check->samples_len == 0 || (!check->is_due && !has_news(check))) {
        return true;
    }
    struct output_ranges *ranges = &check->evidence->ranges;
    ranges->is_varied = ranges->is_varied || is_mixed(check);
    for (size_t i = 0; i < check->samples_len; i++) {
        const struct part *part = &check->parts.ptr[check->samples[i].part];
        output_ranges_add(ranges, prediction_of(check, part), part->count);
    }
    check->begun = clock_mono();
    check->at = 0;
    return predict_alone(check, PHASE_ALONE);
}

static bool sample_agrees(struct batch_check *check)
{
    record_agreement(check, &check->samples[check->at++]);
    bool is_late = check->at >= SAMPLES_MIN
                   && mono_diff_ms(clock_mono(), check->begun) >= SAMPLING_MS;
    return check->at == check->samples_len || is_late
               ? conclude(check, BATCH_INDEPENDENT)
               : predict_alone(check, PHASE_ALONE);
}

static bool sample_differs(struct batch_check *check)
{
    check->noise = 0;
    check->repeats = 0;
    /* Requests can run alone whatever the cause is. */
    return check->kind == BATCH_CHECK_ROWS ? predict_batch_again(check)
                                           : conclude(check, BATCH_DEPENDENT);
}

static bool on_alone(struct batch_check *check, const struct link_response *response)
{
    const struct part *part = sampled_part(check);
    struct output_ranges *ranges = &check->evidence->ranges;
    strbuf_reset(&check->alone);
    if (response->code != ERR_OK) {
        return conclude(check, BATCH_UNVERIFIABLE);
    }
    add_prediction(check, response->text, 0, 1, &check->alone);
    struct str alone = strbuf_str(&check->alone);
    output_ranges_add(ranges, alone, part->count);
    check->distance =
        responses_distance(ranges, alone, prediction_of(check, part), part->count);
    return check->distance <= 1                 ? sample_agrees(check)
           : check->distance <= SLIGHT_DISTANCE ? predict_among_copies(check)
                                                : sample_differs(check);
}

static bool on_copies(struct batch_check *check, const struct link_response *responses)
{
    const struct part *part = sampled_part(check);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(BYTES_MAX);
    add_prediction(check, responses[part->request].text, part->row,
                   check->counts.ptr[part->request], &text);
    double distance =
        responses_distance(&check->evidence->ranges, prediction_of(check, part),
                           strbuf_str(&text), part->count);
    return distance <= 1 ? sample_agrees(check) : sample_differs(check);
}

static void
add_noise(struct batch_check *check, struct str a, struct str b, uint32_t rows)
{
    double distance = responses_distance(&check->evidence->ranges, a, b, rows);
    check->noise = MAX_OF(check->noise, distance);
}

static bool on_batch_again(struct batch_check *check,
                           const struct link_response *responses)
{
    const struct link_response *first = responses_list(&check->responses);
    for (size_t i = 0; i < check->counts.len; i++) {
        add_noise(check, first[i].text, responses[i].text, check->counts.ptr[i]);
    }
    return predict_alone(check, PHASE_ALONE_AGAIN);
}

static bool on_alone_again(struct batch_check *check,
                           const struct link_response *response)
{
    AUTO_STRBUF struct strbuf again = STRBUF_INIT(BYTES_MAX);
    add_prediction(check, response->text, 0, 1, &again);
    add_noise(check, strbuf_str(&check->alone), strbuf_str(&again), 1);
    if (check->distance <= NOISE_FACTOR * check->noise) {
        return conclude(check, BATCH_UNVERIFIABLE);
    }
    return ++check->repeats < REPEATS ? predict_batch_again(check)
                                      : conclude(check, BATCH_DEPENDENT);
}

/* ---- interface ---- */

/* Whether the batch may need a check, which is decided when its responses are known. */
static bool may_check(struct batch_check *check, const struct link_frame *work)
{
    check->row_count = 0;
    for (size_t i = 0; i < work->counts_len; i++) {
        check->row_count += work->counts[i];
    }
    size_t parts =
        work->check == BATCH_CHECK_ROWS ? check->row_count : work->counts_len;
    check->kind = parts > 1 ? work->check : BATCH_CHECK_NONE;
    if (check->kind == BATCH_CHECK_NONE || check->verdict != BATCH_INDEPENDENT) {
        return false;
    }
    check->evidence = evidence_for(check, work);
    check->is_due = check->row_count >= GROWTH * check->evidence->largest
                    || !mono_before(clock_mono(), check->routine_at);
    return check->is_due || !is_sufficient(check->evidence);
}

void batch_check_predict(struct batch_check *check,
                         struct program *program,
                         const struct link_frame *work)
{
    check->program = program;
    check->phase = may_check(check, work) ? PHASE_BATCH : PHASE_UNCHECKED;
    if (check->phase == PHASE_BATCH) {
        strbuf_reset(&check->head);
        strbuf_adds(&check->head, work->head);
        strbuf_reset(&check->rows);
        strbuf_add_str(&check->rows, work->rows);
        vec_reset(&check->counts);
        for (size_t i = 0; i < work->counts_len; i++) {
            vec_push(&check->counts, work->counts[i]);
        }
    }
    program_predict(program, work->head, work->rows, work->counts, work->counts_len);
}

static bool advance(struct batch_check *check, const struct link_response *responses)
{
    switch (check->phase) {
    case PHASE_UNCHECKED:
        return true;
    case PHASE_BATCH:
        return on_batch(check, responses);
    case PHASE_ALONE:
        return on_alone(check, responses);
    case PHASE_COPIES:
        return on_copies(check, responses);
    case PHASE_BATCH_AGAIN:
        return on_batch_again(check, responses);
    case PHASE_ALONE_AGAIN:
        return on_alone_again(check, responses);
    }
    UNREACHABLE();
}

bool batch_check_completed(struct batch_check *check,
                           const struct link_response **responses,
                           size_t *len)
{
    if (!advance(check, *responses)) {
        return false;
    }
    *len = check->phase == PHASE_UNCHECKED ? *len : check->counts.len;
    bool is_rejected =
        (check->kind == BATCH_CHECK_ROWS && check->verdict == BATCH_DEPENDENT)
        || (check->kind == BATCH_CHECK_REQUESTS && check->verdict != BATCH_INDEPENDENT);
    if (is_rejected) {
        responses_reset(&check->responses);
        for (size_t i = 0; i < *len; i++) {
            responses_reject(&check->responses, ERR_INTERNAL,
                             batch_verdict_text(check->verdict, check->kind));
        }
    }
    if (is_rejected || check->phase != PHASE_UNCHECKED) {
        *responses = responses_list(&check->responses);
    }
    return true;
}
