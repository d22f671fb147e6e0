/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_files.c – an acknowledged file is taken once, and stays until a newer one
 * replaces it or retention drops it. Whether retention may is judged in oracle_keep.c.
 */
#include "tests/sim/oracle_internal.h"

#include "tests/sim/files.h"
#include "tests/sim/keys.h"

static uint64_t place_of(uint64_t run_key, bool is_model)
{
    return run_key << 1 | is_model;
}

/* ---- at the agents ---- */

void oracle_recovered(struct sim *sim, struct attempt_key key, uint64_t file)
{
    struct o_attempt *attempt = oracle_attempt(sim->oracle, key);
    attempt->first_recovered =
        attempt->first_recovered != 0 ? attempt->first_recovered : file;
}

bool oracle_follows_recovery(const struct o_attempt *attempt,
                             const struct report *report)
{
    const struct rec_note *note = report->notes.len > 0 ? report->notes.notes : nullptr;
    if (attempt->first_recovered == 0 || note == nullptr) {
        return attempt->first_recovered != 0 && report->has_ended
               && report->ended.end == END_LOST;
    }
    return note->kind == NOTE_FILE ? note->size >= attempt->first_recovered
                                   : strcmp(note->name, TAG_FILES_RECOVERED) == 0;
}

/* Whether the trial may still continue from what the attempt left. */
static bool is_in_history(struct sim *sim, const struct o_attempt *attempt)
{
    const struct o_trial *trial = oracle_trial(sim, attempt->key);
    bool is_in = !attempt->from_scratch_then
                 && (!trial->was_over
                     || oracle_may_go_on(oracle_sweep(sim, attempt->key), trial));
    for (struct attempt_key later = attempt->key; ++later.attempt <= trial->attempts;) {
        const struct o_attempt *next = oracle_attempt(sim->oracle, later);
        is_in = is_in && (!next->started || next->resumed);
    }
    return is_in;
}

void oracle_check_files_taken(struct sim *sim, const struct report *report)
{
    const struct o_attempt *attempt = oracle_attempt(sim->oracle, report->key);
    for (size_t i = 0; i < report->notes.len; i++) {
        const struct rec_note *note = &report->notes.notes[i];
        bool is_due = note->kind == NOTE_FILE && oracle_may_ask(sim, attempt)
                      && (attempt->complete ? !oracle_follows_recovery(attempt, report)
                                            : is_in_history(sim, attempt));
        SIM_CHECK(
            sim,
            !is_due || map_u64_get(&sim->oracle->taken_files, note->size) != nullptr,
            "files: %llu of %llx is acknowledged and not on disk",
            (unsigned long long)note->size, (unsigned long long)key_pack(report->key));
    }
}

/* ---- the records ---- */

static bool is_withdrawn(struct sim *sim, const struct o_file *file)
{
    return oracle_attempt(sim->oracle, file->key)->withdrawn;
}

static void
take_file(struct sim *sim, const struct record *record, const struct rec_note *note)
{
    struct oracle *oracle = sim->oracle;
    SIM_CHECK(sim, map_u64_get(&oracle->taken_files, note->size) == nullptr,
              "files: %llu of %llx is taken again, in place of what became of it",
              (unsigned long long)note->size,
              (unsigned long long)key_pack(record->key));
    map_u64_set(&oracle->taken_files, note->size, oracle);
    uint64_t place = place_of(record->run_key, strcmp(note->name, FILE_MODEL) == 0);
    struct o_file *file = map_u64_get(&oracle->files, place);
    if (file == nullptr) {
        file = mem_alloc(sizeof *file);
        map_u64_set(&oracle->files, place, file);
    }
    if (record->key.attempt >= file->key.attempt) {
        *file = (struct o_file){ .key = record->key, .number = note->size };
    } else if (file->may_be_gone || is_withdrawn(sim, file)) {
        file->number = 0;
    }
}

static void take_notes(struct sim *sim, const struct record *record)
{
    struct map_u64 *receipts = &sim->oracle->receipts;
    if (record->receipt != 0 && map_u64_get(receipts, record->receipt) != nullptr) {
        return;
    }
    map_u64_set(receipts, record->receipt, receipts);
    for (size_t i = 0; i < record->as.notes.len; i++) {
        if (record->as.notes.notes[i].kind == NOTE_FILE) {
            take_file(sim, record, &record->as.notes.notes[i]);
        }
    }
}

static void allow_drop(struct sim *sim, uint64_t run_key, bool is_model)
{
    struct o_file *file = map_u64_get(&sim->oracle->files, place_of(run_key, is_model));
    if (file != nullptr) {
        file->may_be_gone = true;
    }
}

void oracle_files_committed(struct sim *sim, const struct record *record)
{
    const struct keep_ranking *ranking = &record->as.files_ranked;
    if (record->kind == REC_NOTES) {
        take_notes(sim, record);
    } else if (record->kind == REC_ARTIFACTS_DROPPED
               && strcmp(record->as.artifacts_dropped.path, FILE_MODEL) == 0) {
        allow_drop(sim, record->run_key, true);
    }
    for (size_t i = 0; record->kind == REC_FILES_RANKED && i < ranking->len; i++) {
        if (ranking->trials[i].standing != STANDING_BEST) {
            allow_drop(sim, ranking->trials[i].run, ranking->pattern != nullptr);
        }
    }
}

/* ---- a real store ---- */

void oracle_check_stored(struct sim *sim, const struct stored_file *rows, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        struct o_file *file = map_u64_get(&sim->oracle->files,
                                          place_of(rows[i].run_key, rows[i].is_model));
        SIM_CHECK(sim, file != nullptr, "files: %llu was never reported",
                  (unsigned long long)rows[i].number);
        SIM_CHECK(sim,
                  file->number == 0 || is_withdrawn(sim, file)
                      || (rows[i].number == file->number
                          && (rows[i].is_hashed || !file->is_hashed)),
                  "files: %llu of %llx has lost its content",
                  (unsigned long long)file->number,
                  (unsigned long long)key_pack(file->key));
        file->is_hashed = rows[i].is_hashed;
        file->seen_at = sim->totals.commits;
    }
    void *value = nullptr;
    for (size_t at = 0; map_u64_next(&sim->oracle->files, &at, nullptr, &value);) {
        const struct o_file *file = value;
        SIM_CHECK(sim,
                  file->seen_at == sim->totals.commits || file->may_be_gone
                      || is_withdrawn(sim, file),
                  "files: %llu of %llx is gone, and no rule has dropped it",
                  (unsigned long long)file->number,
                  (unsigned long long)key_pack(file->key));
    }
}
