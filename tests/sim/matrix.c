/* SPDX-License-Identifier: Apache-2.0 */
/* matrix.c – sends the requests of client/start/matrix_start.c, one at a time. They
 * come from the real expansion, identities and matching. The checks use none of those:
 * to them, a cell is its depth and its epochs. */
#include "tests/sim/matrix.h"

#include "base/json_reader.h"
#include "coordinator/engine/cells.h"
#include "core/matrix_tags.h"
#include "core/spec/cell_identity.h"
#include "core/spec/cell_match.h"
#include "core/spec/file_decision.h"
#include "core/spec/matrix.h"
#include "core/step_tags.h"
#include "samplers/registry.h"
#include "store/store.h"
#include "tests/sim/coord.h"
#include "tests/sim/workload.h"

#define PARENT "abcdef0123456789abcdef0123456789"

enum {
    LABELS = 3,
    DEPTHS = 4,
    EPOCHS = 2,
    EDITS = 10,
    STORED_MAX = 64
};

struct version {
    unsigned depths[DEPTHS]; /* a permutation; the first ones are those of the labels */
    unsigned labels;         /* a bit for each that the file has */
    unsigned epochs, trials;
};

struct request {
    const struct matrix_cell *cell; /* NULL: removes `stored` */
    struct run_id stored;           /* empty: creates a sweep */
    bool only_relabels;
};

struct sim_matrix {
    struct rng rng;
    struct storage *storage;
    struct version file, previous;
    bool has_repeats;
    unsigned edits, submissions;
    unsigned rerun_labels;            /* those that the next run gives --new */
    unsigned reruns[DEPTHS * EPOCHS]; /* requested so far, by identity */
    uint32_t resumes[STORED_MAX];
    /* The run in progress: */
    struct sweep_matrix expanded;
    struct request requests[LABELS + STORED_MAX];
    size_t requests_len, sent;
    uint64_t life; /* of its coordinator */
    bool awaits_reply, is_done, packs;
};

/* ---- the file ---- */

static char *print_file(const struct sim_matrix *self)
{
    const struct version *file = &self->file;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    strbuf_addf(&text,
                "sweep: 1\nname: paper\ncommand: 'true {a} {depth} {epochs}'\n"
                "objective: {metric: acc, goal: max}\nspace: {a: {float: [0, 1]}}\n"
                "search: {sampler: random, seed: 1}\nrun: {grace: 2s, %s}\n"
                "artifacts: [{path: m, keep: best 3}]\nparams: {epochs: %u}\n"
                "budget: {trials: %u, failures: {max: 100%%, first: 1000}}\n"
                "%smatrix:\n  method:\n",
                self->packs ? "resources: {gpus: auto}" : "time_limit: 40s",
                file->epochs, file->trials, self->has_repeats ? "repeats: 2\n" : "");
    for (unsigned i = 0; i < LABELS; i++) {
        if ((file->labels >> i & 1) != 0) {
            strbuf_addf(&text, "    m%u: {params: {depth: %u}}\n", i, file->depths[i]);
        }
    }
    return strbuf_take(&text);
}

static void edit_file(struct sim_matrix *self)
{
    const struct version before = self->file;
    struct version *file = &self->file;
    size_t label = rng_below(&self->rng, LABELS);
    size_t other = (label + 1 + rng_below(&self->rng, DEPTHS - 1)) % DEPTHS;
    switch (rng_below(&self->rng, 8)) {
    case 0:
    case 1: /* adds, removes or restores a cell */
        file->labels ^= file->labels != 1u << label ? 1u << label : 0;
        break;
    case 2:
    case 3: /* swaps two labels, or gives one another depth */
        file->depths[label] = before.depths[other];
        file->depths[other] = before.depths[label];
        break;
    case 4:
        file->epochs = (file->epochs + 1) % EPOCHS;
        break;
    case 5:
        file->trials++;
        break;
    case 6:
        self->rerun_labels = 1u << label;
        break;
    default:
        *file = self->previous;
        break;
    }
    self->previous = before;
    self->edits++;
}

/* ---- invariants ---- */

static const struct cells *stored_cells(const struct sim *sim)
{
    static const struct cells none;
    const struct engine *engine = coord_engine(sim->coord);
    const struct cells *cells =
        engine != NULL ? map_str_get(&engine->matrices, STR_LIT(PARENT)) : NULL;
    return cells != NULL ? cells : &none;
}

static unsigned digit_after(const char *text, const char *prefix)
{
    const char *at = strstr(text, prefix);
    ASSERT(at != NULL);
    return (unsigned)(at[strlen(prefix)] - '0');
}

static unsigned true_identity(const char *text)
{
    return digit_after(text, "depth: ") * EPOCHS + digit_after(text, "epochs: ");
}

/* Such a sweep starts over without being asked to. */
static bool has_only_failed(const struct sweep *cell)
{
    return cell->counts[TRIAL_FINISHED] == 0
           && (cell->state == SWEEP_FAILED || cell->counts[TRIAL_FAILED] > 0);
}

/* The newest sweep of the identity, or NULL. */
static const struct sweep *check_identity(struct sim *sim, unsigned identity)
{
    const struct cells *cells = stored_cells(sim);
    const struct sweep *newest = NULL;
    unsigned count = 0;
    for (size_t i = 0; i < cells->all.len; i++) {
        if (true_identity(cells->all.ptr[i]->spec->text) == identity) {
            count += newest == NULL || !has_only_failed(newest);
            newest = cells->all.ptr[i];
        }
    }
    SIM_CHECK(sim, count <= 1 + sim->matrix->reruns[identity],
              "matrix: identity %u has %u sweeps", identity, count);
    return newest;
}

static void check_store(struct sim *sim)
{
    AUTO_JSON json_t *args = json_object_with("ref", PARENT);
    AUTO_JSON json_t *rows = NULL;
    struct err err = {};
    enum err_code code =
        storage_query(sim->matrix->storage, "cells", args, &rows, &err);
    SIM_CHECK(sim, code == ERR_OK && json_array_size(rows) == sim->matrix->expanded.len,
              "matrix: the store has %zu current cells %s", json_array_size(rows),
              err.msg);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const struct sweep *cell =
            map_str_get(&stored_cells(sim)->newest, str_from(json_text(row, "cell")));
        SIM_CHECK(sim,
                  cell != NULL && cell_is_current(cell)
                      && strcmp(cell->run_id.hex, json_text(row, "id")) == 0
                      && strcmp(cell->spec->name, json_text(row, "name")) == 0,
                  "matrix: the store has another sweep for %s", json_text(row, "cell"));
    }
}

/* digest.c checks that a replay gives the same cells. */
static void check_completed_run(struct sim *sim)
{
    const struct sim_matrix *self = sim->matrix;
    const struct cells *cells = stored_cells(sim);
    size_t current = 0;
    for (size_t i = 0; i < cells->all.len; i++) {
        const struct sweep *cell = cells->all.ptr[i];
        current += cell_is_current(cell);
        SIM_CHECK(sim, cell_is_current(cell) || sweep_state_is_final(cell->state),
                  "matrix: sweep %u left the table, but was not stopped", cell->key);
    }
    SIM_CHECK(sim, current == self->expanded.len, "matrix: %zu current cells, not %zu",
              current, self->expanded.len);
    for (size_t i = 0; i < self->expanded.len; i++) {
        const struct matrix_cell *wanted = &self->expanded.cells[i];
        const struct sweep *cell = check_identity(sim, true_identity(wanted->text));
        SIM_CHECK(sim,
                  cell != NULL && cell_is_current(cell)
                      && strcmp(cell->cell, wanted->values) == 0
                      && strcmp(cell->spec->name, wanted->name) == 0,
                  "matrix: %s is not the newest sweep of its identity", wanted->name);
        /* A finished sweep ignores a budget that adds no trials. */
        SIM_CHECK(sim,
                  cell->spec->budget.trials == self->file.trials
                      || cell->counts[TRIAL_FINISHED] >= self->file.trials,
                  "matrix: %s has an outdated budget", wanted->name);
    }
    if (storage_is_real(self->storage)) {
        check_store(sim);
    }
}

/* ---- running the file ---- */

/* The identity is owned. */
static struct cell_match
describe_cell(struct sim *sim, const char *text, const char *name, const char *values)
{
    const struct sweep_spec_input input = { .text = text,
                                            .text_len = strlen(text),
                                            .source = name,
                                            .samplers = &sampler_registry_all };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    struct err err = {};
    SIM_CHECK(sim, sweep_spec_parse(&input, &spec, &err) == ERR_OK, "matrix: %s",
              err.msg);
    return (struct cell_match){ .identity = cell_identity(spec),
                                .name = name,
                                .values = values };
}

static void add_request(struct sim_matrix *self, struct request request)
{
    self->requests[self->requests_len++] = request;
}

/* `stored` has the cell's identity, or is NULL. */
static void plan_cell(struct sim_matrix *self,
                      const struct matrix_cell *cell,
                      const struct sweep *stored)
{
    if (stored == NULL) {
        add_request(self, (struct request){ .cell = cell });
        return;
    }
    bool is_rerun = (self->rerun_labels >> digit_after(cell->name, ".m") & 1) != 0;
    const struct file_facts facts = { .route = ROUTE_CELL,
                                      .wish = is_rerun ? WISH_NEW : WISH_NONE,
                                      .state = stored->state,
                                      .change = stored->spec->budget.trials
                                                        == self->file.trials
                                                    ? CHANGE_NONE
                                                    : CHANGE_BUDGET };
    enum file_decision decision = file_decide(&facts);
    bool is_in_place =
        cell_is_current(stored) && strcmp(stored->cell, cell->values) == 0;
    self->reruns[true_identity(cell->text)] += is_rerun;
    if (decision == FILE_REPLACE) {
        add_request(self, (struct request){ .cell = cell });
        add_request(self, (struct request){ .stored = stored->run_id });
    } else if (decision != FILE_NOTHING || !is_in_place) {
        add_request(self,
                    (struct request){ cell, stored->run_id, decision == FILE_NOTHING });
    }
}

static void plan_requests(struct sim *sim)
{
    struct sim_matrix *self = sim->matrix;
    const struct cells *cells = stored_cells(sim);
    struct cell_match file[LABELS] = {};
    struct cell_match stored[STORED_MAX] = {};
    ASSERT(cells->all.len + LABELS <= STORED_MAX);
    for (size_t i = 0; i < self->expanded.len; i++) {
        const struct matrix_cell *cell = &self->expanded.cells[i];
        file[i] = describe_cell(sim, cell->text, cell->name, cell->values);
    }
    for (size_t i = 0; i < cells->all.len; i++) {
        const struct sweep *cell = cells->all.ptr[i];
        stored[i] = describe_cell(sim, cell->spec->text, cell->spec->name, cell->cell);
        stored[i].is_current = cell_is_current(cell);
    }
    cells_match(file, self->expanded.len, stored, cells->all.len);
    for (size_t i = 0; i < self->expanded.len; i++) {
        const struct cell_match *same = file[i].same;
        plan_cell(self, &self->expanded.cells[i],
                  same != NULL ? cells->all.ptr[same - stored] : NULL);
        mem_free(unconst(file[i].identity));
    }
    for (size_t i = 0; i < cells->all.len; i++) {
        const struct sweep *cell = cells->all.ptr[i];
        bool is_stray = strcmp(cell->cell, CELL_UNLABELLED) == 0
                        && !sweep_state_is_final(cell->state);
        if (stored[i].same == NULL && (!cell->is_removed || is_stray)) {
            add_request(self, (struct request){ .stored = cell->run_id });
        }
        mem_free(unconst(stored[i].identity));
    }
}

static void send_request(struct sim *sim, const struct request *request)
{
    static const struct rec_note removed = { .kind = NOTE_TAG,
                                             .name = TAG_CELL_REMOVED,
                                             .value = "true" };
    const struct matrix_cell *cell = request->cell;
    struct event event = coord_event(sim, cell != NULL ? EV_SUBMIT : EV_STEER);
    bool is_new = request->stored.hex[0] == '\0';
    event.token = MATRIX_TOKEN;
    TRACE(sim, "matrix: request %llu, new %llu, removal %llu", sim->matrix->sent,
          is_new, cell == NULL);
    if (cell == NULL) {
        event.as.steer = (struct ev_steer){ .verb = STEER_STOP,
                                            .sweep = request->stored.hex,
                                            .cause = "removed",
                                            .origin = { NULL, &removed, 1 } };
        coord_take(sim, &event);
        return;
    }
    bool continues = !is_new && !request->only_relabels;
    unsigned serial = ++sim->matrix->submissions;
    const uint8_t id[16] = { 0xce, (uint8_t)(serial >> 8), (uint8_t)serial };
    const struct rec_note tags[] = {
        { .kind = NOTE_TAG, .name = TAG_STEP_PARENT, .value = PARENT },
        { .kind = NOTE_TAG, .name = TAG_CELL_OF, .value = "paper" },
        { .kind = NOTE_TAG, .name = TAG_CELL, .value = cell->values },
    };
    event.as.submit = (struct ev_submit){ .run_id = run_id_from_bytes(id),
                                          .text = cell->text,
                                          .text_len = strlen(cell->text),
                                          .source = "paper.yaml",
                                          .directory = "/",
                                          .force_new = is_new,
                                          .only_relabels = request->only_relabels,
                                          .edits = continues,
                                          .continues = continues,
                                          .cell = is_new ? NULL : request->stored.hex,
                                          .origin = { NULL, tags, ARRAY_LEN(tags) } };
    coord_take(sim, &event);
}

static void on_run(struct sim *sim, uint64_t a, uint64_t b);

/* A run ends early if it is killed or loses its coordinator. */
static void on_poll(struct sim *sim, uint64_t a, uint64_t b)
{
    struct sim_matrix *self = sim->matrix;
    bool is_cut = !coord_is_up(sim->coord) || coord_life(sim->coord) != self->life
                  || (!self->awaits_reply && rng_chance(&self->rng, 0.08));
    if (!is_cut && !self->awaits_reply && self->sent == self->requests_len) {
        check_completed_run(sim);
        self->is_done = self->edits == EDITS;
    } else if (!is_cut) {
        if (!self->awaits_reply) {
            self->awaits_reply = true;
            send_request(sim, &self->requests[self->sent++]);
        }
        sim_in_ms(sim, rng_between(&self->rng, 1, 1000), on_poll, a, b);
        return;
    }
    matrix_fini(&self->expanded);
    if (!self->is_done) {
        sim_in_ms(sim, rng_between(&self->rng, 0, 40000), on_run, a, b);
    }
}

static void on_run(struct sim *sim, uint64_t a, uint64_t b)
{
    struct sim_matrix *self = sim->matrix;
    struct err err = {};
    if (!coord_is_up(sim->coord)) {
        sim_in_ms(sim, 1000, on_run, a, b);
        return;
    }
    self->rerun_labels = 0;
    if (self->edits < EDITS) {
        edit_file(self);
    }
    const struct version *file = &self->file;
    TRACE(sim,
          "matrix: run with labels %llx, depths %llu %llu %llu, epochs %llu, new %llx",
          file->labels, file->depths[0], file->depths[1], file->depths[2], file->epochs,
          self->rerun_labels);
    AUTO_FREE char *text = print_file(self);
    const struct matrix_input input = { .text = text, .source = "paper.yaml" };
    self->expanded = (struct sweep_matrix){ .len = 0 };
    SIM_CHECK(sim, matrix_expand(&input, &self->expanded, &err) == ERR_OK, "matrix: %s",
              err.msg);
    self->life = coord_life(sim->coord);
    self->requests_len = self->sent = 0;
    self->awaits_reply = false;
    plan_requests(sim);
    on_poll(sim, a, b);
}

void sim_matrix_reply(struct sim *sim, enum err_code code, const char *text)
{
    SIM_CHECK(sim, code == ERR_OK, "matrix: request refused: %s", text);
    sim->matrix->awaits_reply = false;
}

void sim_matrix_start(struct sim *sim, struct storage *storage)
{
    if (!sim->plan.matrix) {
        return;
    }
    AUTO_JSON json_t *request =
        json_pack("{sssss[{ssss}]}", "experiment_id", "0", "run_name", "paper", "tags",
                  "key", TAG_MATRIX, "value", "[\"method\"]");
    struct track_op create = { .endpoint = EP_RUN_CREATE,
                               .request = request,
                               .who.kind = PRINCIPAL_OWNER,
                               .run_id = { PARENT } };
    struct err err = {};
    SIM_CHECK(sim,
              storage_create_run(storage, &create, &err) == ERR_OK
                  && create.code == ERR_OK,
              "matrix: %s", text_or(create.text, err.msg));
    mem_free(create.text);
    struct sim_matrix *self = mem_alloc(sizeof *self);
    self->rng = sim_stream(sim, "matrix edits", 0);
    self->storage = storage;
    self->file = (struct version){ .depths = { 0, 1, 2, 3 }, .labels = 3, .trials = 3 };
    self->previous = self->file;
    self->packs = sim->plan.packs;
    self->has_repeats = rng_chance(&self->rng, 0.4);
    sim->matrix = self;
    sim_in_ms(sim, 1000, on_run, 0, 0);
}

void sim_matrix_resume(struct sim *sim)
{
    for (size_t i = 0; i < stored_cells(sim)->all.len && sim->matrix->is_done; i++) {
        struct sweep_summary summary;
        engine_summary(coord_engine(sim->coord), stored_cells(sim)->all.ptr[i]->key,
                       &summary);
        workload_resume(sim, &summary, &sim->matrix->resumes[i]);
    }
}

bool sim_matrix_at_rest(const struct sim *sim)
{
    const struct cells *cells = stored_cells(sim);
    return sim->matrix == NULL || (sim->matrix->is_done && cells_are_at_rest(cells));
}
