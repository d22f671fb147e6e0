/* SPDX-License-Identifier: Apache-2.0 */
/* model_choice.c – finds the files with weights, their reports, and the best of them.
 */
#include "package/rules/model_choice.h"

#include <math.h>
#include <stdlib.h>

#include "base/ascii.h"
#include "base/glob.h"
#include "base/map.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "package/rules/file_rules.h"

/* The clock that dates files lags, and so does the reader of a program's output. */
#define JITTER_MS ((int64_t)50)
/* Without a model's name, a file is one only from this size. */
#define UNNAMED_BYTES_MIN (1 << 20)

/* ---- files ---- */

enum likeness {
    LIKE_NOTHING,
    LIKE_NAMED_TEXT, /* such as XGBoost's model.json */
    LIKE_LARGE_FILE,
    LIKE_MODEL
};

static enum likeness likeness_of(const struct saved_file *file)
{
    const char *name = text_base_name(file->path);
    bool is_named = path_is_model(name);
    bool is_named_text = !is_named && strstr(name, ".json") != nullptr
                         && glob_match_any("*model*.json *ckpt*.json", name);
    if ((!is_named && !is_named_text && file->size < UNNAMED_BYTES_MIN)
        || path_is_log(file->path) || path_is_temporary(name)
        || glob_match_any("*optimi[sz]er* *scheduler* rng_state* *scaler* *tokenizer* "
                          "*vocab* *config* *.index.json MLmodel *.cut *.winnow-link "
                          "*.png *.jpg *.gif *.mp4 *.svg *.pdf *.html",
                          name)) {
        return LIKE_NOTHING;
    }
    return is_named_text || glob_match_any("*.txt", name) ? LIKE_NAMED_TEXT
           : is_named                                     ? LIKE_MODEL
           : file_role_of(name, false) == ROLE_OTHER      ? LIKE_LARGE_FILE
                                                          : LIKE_NOTHING;
}

bool path_is_weights(const char *path, uint64_t size)
{
    return likeness_of(&(struct saved_file){ path, .size = size }) != LIKE_NOTHING;
}

static bool is_named_best(const struct saved_file *file)
{
    return strstr(file->path, "best") != nullptr;
}

/* The path without what precedes and includes KEPT_MODEL_DIR; nullptr: it has none. */
static const char *kept_name(const char *path)
{
    const char *at = strstr(path, KEPT_MODEL_DIR "/");
    return at != nullptr ? at + sizeof KEPT_MODEL_DIR : nullptr;
}

/* Only the name counts, and whether its directory has a number, because a stored or
 * kept model has moved. */
uint64_t save_series(const char *path)
{
    const char *name = text_base_name(path);
    uint64_t hash = name - path >= 2 && ascii_is_digit(name[-2]);
    for (; *name != '\0'; name++) {
        hash = ascii_is_digit(*name) ? hash : hash * 131 + (unsigned char)*name;
    }
    return hash;
}

/* Libraries with these names for their weights load the directory around them. */
static struct str path_to_load(const struct model_search *search,
                               const struct saved_file *file)
{
    const char *name = text_base_name(file->path);
    struct str dir = str_from_n(file->path, (size_t)(name - file->path));
    bool is_pretrained = glob_match_any(
        "model*.safetensors adapter_model.* pytorch_model* diffusion_pytorch_model* "
        "tf_model*.h5 flax_model*.msgpack",
        name);
    const char *descriptions =
        is_pretrained ? "MLmodel config.json adapter_config.json trainer_state.json"
                      : "MLmodel saved_model.pb";
    for (size_t i = 0; dir.len > 0 && i < search->files_len; i++) {
        const char *other = search->files[i].path;
        if (str_starts(str_from(other), dir)
            && str_list_has(str_from(descriptions), ' ', other + dir.len)) {
            return str_sub(dir, 0, dir.len - 1);
        }
    }
    return str_from(file->path);
}

/* The Trainer's last model has its checkpoints below it. */
bool model_includes(struct str model, const char *path)
{
    return str_starts(str_from(path), model)
           && (path[model.len] == '\0'
               || (path[model.len] == '/'
                   && !str_starts(str_from(path + model.len),
                                  STR_LIT("/checkpoint-"))));
}

/* ---- reports ---- */

struct pairing {
    const struct model_search *search;
    double result;               /* NaN: there is no report */
    struct map_u64 in_last_step; /* the same between the last two */
    struct save_lead lead;
    struct map_u64 originals;  /* by content, the time of the oldest file with it */
    int64_t step_ms;           /* the median, since interruptions stretch steps */
    struct map_u64 after_last; /* by series, the time of its first save after them */
    VEC(bool) is_record;       /* by report: none before it was as good */
};

static size_t count_reports_until(const struct model_search *search, int64_t time_ms)
{
    size_t low = 0;
    for (size_t high = search->reports_len; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (search->reports[middle].time_ms <= time_ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* nullptr unless it is within a third of a step, on either side: a report may be lost,
 * or may still come. */
static const struct timed_report *clearly_nearest(const struct pairing *pairing,
                                                  int64_t time_ms)
{
    const struct model_search *search = pairing->search;
    const struct timed_report *all = search->reports;
    size_t at = count_reports_until(search, time_ms);
    at -= at == search->reports_len
          || (at > 0 && time_ms - all[at - 1].time_ms <= all[at].time_ms - time_ms);
    int64_t report_ms = all[at].time_ms;
    int64_t reach_ms = 3 * llabs(report_ms - time_ms) + JITTER_MS;
    bool is_clear = search->now_ms == 0 || search->now_ms - report_ms >= reach_ms
                    || report_ms >= time_ms || at + 1 < search->reports_len;
    is_clear &= reach_ms <= pairing->step_ms;
    for (size_t i = count_reports_until(search, report_ms - reach_ms);
         is_clear && i < search->reports_len && all[i].time_ms < report_ms + reach_ms;
         i++) {
        is_clear = i == at || all[i].loss == all[at].loss;
    }
    return is_clear ? &all[at] : nullptr;
}

/* A save that takes most of a step ends nearer to the next report. The one after the
 * last report shows that delay. */
static const struct timed_report *
by_delay(const struct pairing *pairing, const struct saved_file *file, size_t before)
{
    const struct model_search *search = pairing->search;
    const int64_t *last_ms = map_u64_get(&pairing->after_last, save_series(file->path));
    if (last_ms == nullptr || before == 0) {
        return nullptr;
    }
    const struct timed_report *report = &search->reports[before - 1];
    int64_t delay_ms = *last_ms - search->reports[search->reports_len - 1].time_ms;
    int64_t step_ms = report[1].time_ms - report->time_ms;
    return step_ms >= 2 * JITTER_MS
                   && llabs(file->time_ms - report->time_ms - delay_ms) <= step_ms / 4
               ? report
               : nullptr;
}

/* A program whose last save came before its last report may save and then evaluate for
 * long. Only a save right after a report is then known to belong to it. */
static bool may_be_next_step(const struct pairing *pairing,
                             const struct saved_file *file,
                             int64_t delay_ms)
{
    uint64_t series = save_series(file->path);
    return delay_ms > pairing->step_ms / 8 + JITTER_MS && !is_named_best(file)
           && series != pairing->lead.series
           && map_u64_has(&pairing->in_last_step, series)
           && !map_u64_has(&pairing->after_last, series);
}

/* A program may keep its best weights in memory until it ends. */
static bool may_be_restored(const struct pairing *pairing,
                            const struct saved_file *file)
{
    const struct model_search *search = pairing->search;
    return !pairing->is_record.ptr[search->reports_len - 1]
           && (is_named_best(file)
               || (search->reads_best
                   && !glob_match_any("*last* *latest* *ckpt* *epoch* *step* *[0-9]*",
                                      text_base_name(file->path))
                   && strstr(file->path, "/checkpoint-") == nullptr));
}

static const struct timed_report *report_of(const struct pairing *pairing,
                                            const struct saved_file *file)
{
    const struct model_search *search = pairing->search;
    if (search->reports_len == 0
        || (file->time_ms < search->since_ms
            && search->reports[0].time_ms >= search->since_ms)) {
        return nullptr;
    }
    /* A final model may be a copy of an earlier save. */
    bool is_final = file->time_ms >= search->reports[search->reports_len - 1].time_ms;
    const int64_t *original_ms = map_u64_get(&pairing->originals, file->content);
    int64_t time_ms = is_final && original_ms != nullptr ? *original_ms : file->time_ms;
    time_ms += save_series(file->path) == pairing->lead.series ? pairing->lead.ms : 0;
    size_t before = count_reports_until(search, time_ms);
    if (before == search->reports_len && search->now_ms == 0) {
        return is_final && may_be_restored(pairing, file)
                   ? nullptr
                   : &search->reports[before - 1];
    }
    const struct timed_report *report =
        time_ms == file->time_ms ? by_delay(pairing, file, before) : nullptr;
    report = report != nullptr ? report : clearly_nearest(pairing, time_ms);
    if (report != nullptr
        && may_be_next_step(pairing, file, time_ms - report->time_ms)) {
        return nullptr;
    }
    if (report != nullptr || !is_named_best(file) || before == 0
        || before == search->reports_len) {
        return report;
    }
    const bool *is_record = &pairing->is_record.ptr[before - 1];
    report = &search->reports[before - 1];
    bool is_slow = report[1].time_ms - report->time_ms >= 2 * JITTER_MS;
    return is_slow && is_record[0] != is_record[1] ? report + is_record[1] : nullptr;
}

/* ---- choosing ---- */

static bool is_result(const struct pairing *pairing, const struct timed_report *report)
{
    return report != nullptr && report->loss == pairing->result;
}

/* Less is better. */
static int rank_of(const struct pairing *pairing, const struct model_choice *choice)
{
    bool reads_best = pairing->search->reads_best;
    bool is_kept = kept_name(choice->file->path) != nullptr;
    if (choice->is_result) {
        /* All trials of a program get the same kind of file, whichever step won. */
        return is_named_best(choice->file) != reads_best;
    }
    return !reads_best                   ? 2
           : choice->report != nullptr   ? 4
           : is_kept                     ? 2
           : is_named_best(choice->file) ? 3
                                         : 5;
}

static bool is_preferred(const struct pairing *pairing,
                         const struct model_choice *a,
                         const struct model_choice *b)
{
    const struct saved_file *x = a->file;
    const struct saved_file *y = b->file;
    if (rank_of(pairing, a) != rank_of(pairing, b)) {
        return rank_of(pairing, a) < rank_of(pairing, b);
    }
    bool are_paired = a->report != nullptr && b->report != nullptr;
    if (are_paired && pairing->search->reads_best
        && a->report->loss != b->report->loss) {
        return a->report->loss < b->report->loss || isnan(b->report->loss);
    }
    if (!are_paired && llabs(x->time_ms - y->time_ms) > JITTER_MS) {
        return x->time_ms > y->time_ms;
    }
    if (are_paired && a->report != b->report && !a->is_result) {
        return a->report > b->report;
    }
    /* One save: small files accompany the weights. */
    if (x->size > y->size + y->size / 8 + 64 || y->size > x->size + x->size / 8 + 64) {
        return x->size > y->size;
    }
    if (!are_paired && is_named_best(x) != is_named_best(y)) {
        return is_named_best(x) == pairing->search->reads_best;
    }
    int64_t later_ms = are_paired ? llabs(y->time_ms - b->report->time_ms)
                                        - llabs(x->time_ms - a->report->time_ms)
                                  : x->time_ms - y->time_ms;
    return later_ms != 0 ? later_ms > 0 : path_is_later(x->path, y->path);
}

static void pairing_fini(struct pairing *pairing)
{
    map_u64_destroy_all(&pairing->after_last, mem_free);
    map_u64_destroy_all(&pairing->in_last_step, mem_free);
    map_u64_destroy_all(&pairing->originals, mem_free);
    vec_fini(&pairing->is_record);
}

static void read_reports(struct pairing *pairing)
{
    const struct model_search *search = pairing->search;
    AUTO_VEC VEC(int64_t) steps_ms = {};
    double least = NAN;
    for (size_t i = 0; i < search->reports_len; i++) {
        double loss = search->reports[i].loss;
        vec_push(&pairing->is_record, isnan(least) || loss < least);
        least = fmin(least, loss);
        pairing->result = search->reads_best ? least : loss;
        if (i > 0 && loss != search->reports[i - 1].loss) {
            vec_push(&steps_ms,
                     search->reports[i].time_ms - search->reports[i - 1].time_ms);
        }
    }
    pairing->step_ms = INT64_MAX;
    if (steps_ms.len > 0) {
        qsort(steps_ms.ptr, steps_ms.len, sizeof *steps_ms.ptr, compare_i64);
        pairing->step_ms = steps_ms.ptr[steps_ms.len / 2];
    }
}

/* A save that is a whole step early has the weights from before the training. */
static bool is_within_step(const struct pairing *pairing, int64_t lead_ms)
{
    return lead_ms >= SAVES_LEAD_MS_MIN && lead_ms < pairing->step_ms / 10 * 9;
}

static void note_earliest(struct map_u64 *times, uint64_t key, int64_t time_ms)
{
    int64_t *first_ms = map_u64_get(times, key);
    if (first_ms == nullptr) {
        map_u64_set(times, key, mem_dup(&time_ms, sizeof time_ms));
    } else {
        *first_ms = MIN_OF(*first_ms, time_ms);
    }
}

static void read_weights(struct pairing *pairing, const struct saved_file *file)
{
    const struct model_search *search = pairing->search;
    if (search->reports_len == 0) {
        return;
    }
    if (file->content != 0) {
        note_earliest(&pairing->originals, file->content, file->time_ms);
    }
    if (search->now_ms == 0
        && file->time_ms >= search->reports[search->reports_len - 1].time_ms) {
        note_earliest(&pairing->after_last, save_series(file->path), file->time_ms);
    }
    if (search->now_ms == 0
        && count_reports_until(search, file->time_ms) + 1 == search->reports_len) {
        note_earliest(&pairing->in_last_step, save_series(file->path), file->time_ms);
    }
    int64_t lead_ms = search->reports[0].time_ms - file->time_ms;
    /* Only a finished trial's reports begin with its first. */
    if (search->lead.ms == 0 && search->now_ms == 0 && !is_named_best(file)
        && file->time_ms >= search->since_ms && is_within_step(pairing, lead_ms)
        && (pairing->lead.ms == 0 || lead_ms < pairing->lead.ms)) {
        pairing->lead = (struct save_lead){ lead_ms, save_series(file->path) };
    }
}

struct model_choice model_choose(const struct model_search *search)
{
    CLEANUP(pairing_fini) struct pairing pairing = { search, .result = NAN };
    AUTO_VEC VEC(const struct saved_file *) weights = {};
    enum likeness most = LIKE_NAMED_TEXT;
    for (size_t i = 0; i < search->files_len; i++) {
        enum likeness likeness = likeness_of(&search->files[i]);
        weights.len = likeness > most ? 0 : weights.len;
        if (likeness >= most) {
            most = likeness;
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&weights, &search->files[i]);
        }
    }
    read_reports(&pairing);
    pairing.lead =
        is_within_step(&pairing, search->lead.ms) ? search->lead : pairing.lead;
    for (size_t i = 0; i < weights.len; i++) {
        read_weights(&pairing, weights.ptr[i]);
    }
    struct model_choice best = {};
    for (size_t i = 0; i < weights.len; i++) {
        struct model_choice choice = { weights.ptr[i],
                                       .report = report_of(&pairing, weights.ptr[i]) };
        choice.is_result = is_result(&pairing, choice.report);
        bool is_own = choice.report != nullptr
                      || choice.file->time_ms >= search->since_ms
                      || kept_name(choice.file->path) != nullptr;
        if (is_own
            && (best.file == nullptr || is_preferred(&pairing, &choice, &best))) {
            best = choice;
        }
    }
    if (best.file != nullptr) {
        best.path = path_to_load(search, best.file);
    }
    return best;
}
