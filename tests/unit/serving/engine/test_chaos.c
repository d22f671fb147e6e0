/* SPDX-License-Identifier: Apache-2.0 */
/* test_chaos.c – questions come while workers are killed, stopped and hung, their
 * programs end, and versions are replaced, some by such that cannot start. Each
 * question gets one answer, and the right one.
 *
 * A world under a virtual clock: whatever is on its way or under way is a `thing` in a
 * heap. Workers do as serving/link.c says. A question's rows are its number, and behind
 * it what they do to a program. */
#include <inttypes.h>
#include <string.h>

#include "base/heap.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "serving/engine/engine.h"
#include "tests/lib/test.h"

#define SEEDS        40u
#define REQUESTS     2000u
#define WORKERS_MAX  4000u
#define VERSIONS_MAX 100u
#define REPLICAS     3u
#define LIMIT_MS     60000
#define ROWS_MAX     3u
/* Everything ends some time after the last question. */
#define QUIET_MS 200000

enum manner {
    GOOD,
    BAD,    /* the model refuses all that is asked with it */
    DEADLY, /* it ends the program */
    HANGING /* … or keeps it for ever */
};
static const char MANNERS[] = { '\0', 'b', 'd', 'h' };

struct sent {
    enum manner manner;
    uint32_t rows;
    struct mono at;
    bool forgotten, ended;
    unsigned sent;   /* to workers */
    unsigned deaths; /* of programs that were at it */
};

/* What a worker got. */
struct task {
    uint64_t batch;
    VEC(struct str) requests; /* rows of each */
    char *text;               /* that they point into */
};

struct program {
    uint64_t id; /* of the connection; 0: never came */
    uint32_t model;
    bool gone, up, broken;
    unsigned life; /* of its program: what an older one did is nothing */
    struct mono stopped_until;
    int64_t last_in, last_out; /* frames keep their order */
    VEC(struct task *) tasks;
};

enum thing_kind {
    THING_SUBMIT,
    THING_CHAOS,
    THING_JOIN,
    THING_UP,   /* the program has loaded the model */
    THING_DONE, /* … has computed its first task */
    THING_BEAT,
    THING_WORK, /* frames that reach a worker */
    THING_RESTART,
    THING_BYE,
    THING_EVENT /* … or the front */
};

struct thing {
    struct heap_node node;
    enum thing_kind kind;
    size_t worker;
    unsigned life;
    uint32_t model;
    struct task *task;
    struct serving_event event;
    char *text;                             /* of the event */
    VEC(struct serving_response) responses; /* their texts are owned */
};

struct world {
    struct rng rng;
    struct serving *serving;
    int64_t call_ns; /* that each batch costs */
    struct mono now;
    struct heap things;
    uint64_t last_thing;
    struct sent sent[REQUESTS + 1];
    uint64_t requests;
    struct program workers[WORKERS_MAX];
    size_t workers_len;
    uint32_t model, used;      /* the newest version, and the one in use */
    bool broken[VERSIONS_MAX]; /* those cannot start */
    bool due, calm;
    size_t refused, late; /* good questions that were hit too often */
};

static int64_t below_ms(struct world *world, uint64_t ms)
{
    return (int64_t)rng_below(&world->rng, ms);
}

/* ---- things ---- */

static struct thing *
thing_add(struct world *world, enum thing_kind kind, size_t worker, int64_t after_ns)
{
    struct thing *thing = mem_alloc(sizeof *thing);
    thing->kind = kind;
    thing->worker = worker;
    thing->life = world->workers[worker].life;
    thing->node.tie = ++world->last_thing;
    heap_push(&world->things, &thing->node, world->now.ns + after_ns);
    return thing;
}

/* Travels for up to 2 ms, and does not overtake. */
static struct thing *
frame_add(struct world *world, enum thing_kind kind, size_t worker, int64_t *last)
{
    int64_t at = world->now.ns + (int64_t)rng_below(&world->rng, 2 * NS_PER_MS);
    *last = MAX_OF(at, *last);
    return thing_add(world, kind, worker, *last - world->now.ns);
}

static void task_free(struct task *task)
{
    if (task != NULL) {
        vec_fini(&task->requests);
        mem_free(task->text);
        mem_free(task);
    }
}

static void thing_free(struct thing *thing)
{
    for (size_t i = 0; i < thing->responses.len; i++) {
        mem_free(mem_take(&thing->responses.ptr[i].text.ptr));
    }
    vec_fini(&thing->responses);
    task_free(thing->task);
    mem_free(thing->text);
    mem_free(thing);
}

/* ---- workers ---- */

static struct thing *
say(struct world *world, size_t worker, enum serving_event_kind kind)
{
    struct program *program = &world->workers[worker];
    struct thing *thing = frame_add(world, THING_EVENT, worker, &program->last_out);
    thing->event.kind = kind;
    thing->event.worker = program->id;
    return thing;
}

static void worker_join(struct world *world, uint32_t model)
{
    size_t worker = world->workers_len++;
    struct program *program = &world->workers[worker];
    assert_true(worker < WORKERS_MAX);
    program->id = worker + 1;
    program->model = model;
    program->broken = world->broken[model];
    say(world, worker, SERVING_EV_HELLO)->event.model = model;
    thing_add(world, THING_BEAT, worker, 1000 * NS_PER_MS);
    thing_add(world, THING_UP, worker, below_ms(world, 500) * NS_PER_MS);
}

static void tasks_drop(struct program *program)
{
    for (size_t i = 0; i < program->tasks.len; i++) {
        task_free(program->tasks.ptr[i]);
    }
    vec_reset(&program->tasks);
}

static uint64_t number_of(struct str rows)
{
    uint64_t number = 0;
    for (size_t i = 0; i < rows.len && rows.ptr[i] >= '0' && rows.ptr[i] <= '9'; i++) {
        number = number * 10 + (uint64_t)(rows.ptr[i] - '0');
    }
    return number;
}

/* Its program is no more, whatever it was at. */
static void program_end(struct world *world, struct program *program)
{
    if (program->tasks.len > 0) {
        const struct task *task = program->tasks.ptr[0];
        for (size_t i = 0; i < task->requests.len; i++) {
            world->sent[number_of(task->requests.ptr[i])].deaths++;
        }
    }
    program->life++;
    program->up = false;
    tasks_drop(program);
}

static void program_fail(struct world *world, size_t worker)
{
    struct program *program = &world->workers[worker];
    uint64_t batch = program->tasks.len > 0 ? program->tasks.ptr[0]->batch : 0;
    program_end(world, program);
    struct thing *thing = say(world, worker, SERVING_EV_FAILED);
    thing->event.batch = batch;
    thing->event.text = "ended";
    thing_add(world, THING_UP, worker, (100 + below_ms(world, 400)) * NS_PER_MS);
}

static bool task_has(const struct task *task, enum manner manner)
{
    for (size_t i = 0; i < task->requests.len; i++) {
        if (memchr(task->requests.ptr[i].ptr, MANNERS[manner],
                   task->requests.ptr[i].len)
            != NULL) {
            return true;
        }
    }
    return false;
}

static void task_begin(struct world *world, size_t worker)
{
    const struct program *program = &world->workers[worker];
    if (program->tasks.len > 0 && !task_has(program->tasks.ptr[0], HANGING)) {
        size_t requests = program->tasks.ptr[0]->requests.len;
        int64_t ns = world->call_ns + (int64_t)(requests * (size_t)NS_PER_MS / 10);
        thing_add(world, THING_DONE, worker, ns);
    }
}

/* "[17,17]" of "17\n17\n". */
static struct str response_to(struct str rows)
{
    struct strbuf text = STRBUF_INIT(1000);
    strbuf_addc(&text, '[');
    for (size_t i = 0; i < rows.len; i++) {
        if (rows.ptr[i] != '\n') {
            strbuf_addc(&text, rows.ptr[i]);
        } else if (i + 1 < rows.len) {
            strbuf_addc(&text, ',');
        }
    }
    strbuf_addc(&text, ']');
    size_t len = text.len;
    return str_from_n(strbuf_take(&text), len);
}

static void task_done(struct world *world, size_t worker)
{
    struct program *program = &world->workers[worker];
    struct task *task = program->tasks.ptr[0];
    if (task_has(task, DEADLY)) {
        program_fail(world, worker);
        return;
    }
    bool bad = task_has(task, BAD);
    struct thing *thing = say(world, worker, SERVING_EV_DONE);
    thing->event.batch = task->batch;
    for (size_t i = 0; i < task->requests.len; i++) {
        struct serving_response response = {
            .code = bad ? ERR_USAGE : ERR_OK,
            .text = bad ? str_from(mem_strdup("bad row"))
                        : response_to(task->requests.ptr[i]),
        };
        vec_push(&thing->responses, response);
    }
    task_free(task);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_remove_at(&program->tasks, 0);
    task_begin(world, worker);
}

static void worker_kill(struct world *world, size_t worker)
{
    struct program *program = &world->workers[worker];
    program_end(world, program);
    program->gone = true;
    say(world, worker, SERVING_EV_GONE);
    struct thing *next =
        thing_add(world, THING_JOIN, 0, below_ms(world, 2000) * NS_PER_MS);
    next->model = program->model;
}

static void on_up(struct world *world, size_t worker)
{
    struct program *program = &world->workers[worker];
    if (program->broken) {
        program_fail(world, worker);
        return;
    }
    program->up = true;
    say(world, worker, SERVING_EV_READY);
}

static void on_work(struct world *world, size_t worker, struct thing *thing)
{
    struct program *program = &world->workers[worker];
    if (!program->up) {
        return;
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&program->tasks, thing->task);
    thing->task = NULL;
    if (program->tasks.len == 1) {
        task_begin(world, worker);
    }
}

/* ---- the front ---- */

static void on_response(struct world *world, const struct serving_effect *effect)
{
    struct sent *sent = &world->sent[effect->request];
    assert_in_range(effect->request, 1, REQUESTS);
    assert_false(sent->ended);
    assert_false(sent->forgotten);
    sent->ended = true;
    if (effect->code == ERR_OK) {
        struct strbuf expected = STRBUF_INIT(1000);
        for (uint32_t i = 0; i < sent->rows; i++) {
            strbuf_addf(&expected, "%s%" PRIu64, i > 0 ? "," : "[", effect->request);
        }
        strbuf_addc(&expected, ']');
        assert_int_equal(sent->manner, GOOD);
        assert_true(str_eq(effect->text, strbuf_str(&expected)));
        strbuf_fini(&expected);
    } else if (effect->code == ERR_TIMEOUT) {
        assert_true(mono_diff_ms(world->now, sent->at) >= LIMIT_MS);
        world->late += sent->manner == GOOD ? 1 : 0;
    } else {
        assert_int_equal(effect->code, ERR_USAGE);
        if (sent->manner == GOOD) {
            assert_true(sent->sent >= 2);
            assert_true(sent->deaths >= 1);
            world->refused++;
        }
    }
}

static void on_batch(struct world *world, const struct serving_effect *effect)
{
    const struct batch *batch = effect->batch;
    size_t worker = (size_t)effect->worker - 1;
    struct program *program = &world->workers[worker];
    struct task *task = mem_alloc(sizeof *task);
    struct strbuf text = STRBUF_INIT(100000);
    size_t begin = 0;
    task->batch = batch_id(batch);
    for (size_t i = 0; i < batch_len(batch); i++) {
        uint32_t count = 0;
        strbuf_add_str(&text, batch_rows(batch, i, &count));
        world->sent[number_of(batch_rows(batch, i, &count))].sent++;
    }
    task->text = strbuf_take(&text);
    for (size_t i = 0; i < batch_len(batch); i++) {
        uint32_t count = 0;
        size_t len = batch_rows(batch, i, &count).len;
        vec_push(&task->requests, str_from_n(task->text + begin, len));
        begin += len;
    }
    frame_add(world, THING_WORK, worker, &program->last_in)->task = task;
}

static void act(struct world *world, const struct serving_effect *effect)
{
    size_t worker = effect->worker > 0 ? (size_t)effect->worker - 1 : 0;
    int64_t *last = &world->workers[worker].last_in;
    switch (effect->kind) {
    case SERVING_FX_WORK:
        on_batch(world, effect);
        break;
    case SERVING_FX_RESTART:
        frame_add(world, THING_RESTART, worker, last);
        break;
    case SERVING_FX_BYE:
        frame_add(world, THING_BYE, worker, last);
        break;
    case SERVING_FX_RESPONSE:
        on_response(world, effect);
        break;
    case SERVING_FX_READY:
        if (effect->model > world->used) {
            serving_use(world->serving, effect->model);
            if (world->used != 0) {
                serving_leave(world->serving, world->used);
            }
            world->used = effect->model;
            world->due = true;
        }
        break;
    case SERVING_FX_ERROR:
    case SERVING_FX_IDLE:
    case SERVING_FX_FINISH:
    case SERVING_FX_NOTICE:
    case SERVING_FX_UNTRUSTED:
    case SERVING_FX_FINISHED:
    case SERVING_FX_NR:
        break;
    }
}

static void step(struct world *world, struct serving_event *event)
{
    struct serving_effect effect;
    event->now = world->now;
    world->due = event->kind != SERVING_EV_TIME;
    serving_step(world->serving, event);
    while (serving_next(world->serving, &effect)) {
        act(world, &effect);
    }
}

/* ---- what happens ---- */

static void submit(struct world *world)
{
    uint64_t id = ++world->requests;
    struct sent *sent = &world->sent[id];
    struct strbuf text = STRBUF_INIT(1000);
    struct err err = {};
    uint64_t draw = rng_below(&world->rng, 1000);
    sent->manner = draw < 20 ? BAD : draw < 25 ? DEADLY : draw < 26 ? HANGING : GOOD;
    sent->rows = 1 + (uint32_t)rng_below(&world->rng, ROWS_MAX);
    sent->at = world->now;
    for (uint32_t i = 0; i < sent->rows; i++) {
        strbuf_addf(&text, "%" PRIu64 "%.1s\n", id, &MANNERS[sent->manner]);
    }
    struct serving_request request = {
        .id = id,
        .head = mem_strdup(rng_below(&world->rng, 4) == 0 ? "other" : "usual"),
        .rows_len = text.len,
        .count = sent->rows,
    };
    request.rows = strbuf_take(&text);
    assert_ok(serving_submit(world->serving, world->now, &request, &err), &err);
    world->due = true;
    if (rng_below(&world->rng, 50) == 0) {
        uint64_t other = 1 + rng_below(&world->rng, id);
        serving_forget(world->serving, other);
        world->sent[other].forgotten = !world->sent[other].ended;
    }
    if (world->requests < REQUESTS) {
        thing_add(world, THING_SUBMIT, 0, below_ms(world, 40) * NS_PER_MS);
    }
}

static void add_version(struct world *world)
{
    struct serving_request example = { .rows = mem_strdup("0\n"),
                                       .rows_len = 2,
                                       .count = 1 };
    world->model++;
    assert_true(world->model < VERSIONS_MAX);
    world->broken[world->model] = world->model > 1 && rng_below(&world->rng, 3) == 0;
    serving_add(world->serving, world->model,
                rng_below(&world->rng, 2) == 0 ? &example : NULL);
    mem_free(example.rows);
    for (size_t i = 0; i < REPLICAS; i++) {
        thing_add(world, THING_JOIN, 0, below_ms(world, 1000) * NS_PER_MS)->model =
            world->model;
    }
}

/* Hits any worker that lives. */
static void chaos(struct world *world)
{
    size_t worker = (size_t)rng_below(&world->rng, world->workers_len);
    struct program *program = &world->workers[worker];
    if (world->requests == REQUESTS) {
        world->calm = true;
        return;
    }
    uint64_t draw = rng_below(&world->rng, 20);
    if (draw == 0) {
        add_version(world);
    } else if (!program->gone && draw < 8) {
        worker_kill(world, worker);
    } else if (!program->gone && draw < 14 && program->up) {
        program_fail(world, worker);
    } else if (!program->gone && draw < 17) {
        program->stopped_until = mono_add_ms(world->now, below_ms(world, 12000));
    }
    thing_add(world, THING_CHAOS, 0, below_ms(world, 1000) * NS_PER_MS);
}

static void on_event(struct world *world, struct thing *thing)
{
    thing->event.responses = thing->responses.ptr;
    thing->event.responses_len = thing->responses.len;
    step(world, &thing->event);
}

static void on_beat(struct world *world, size_t worker)
{
    say(world, worker, SERVING_EV_BEAT);
    thing_add(world, THING_BEAT, worker, 1000 * NS_PER_MS);
}

static void on_worker_thing(struct world *world, struct thing *thing)
{
    struct program *program = &world->workers[thing->worker];
    bool current = thing->life == program->life;
    if (program->gone) {
        return;
    }
    if (thing->kind == THING_UP && current) {
        on_up(world, thing->worker);
    } else if (thing->kind == THING_DONE && current) {
        task_done(world, thing->worker);
    } else if (thing->kind == THING_BEAT) {
        on_beat(world, thing->worker);
    } else if (thing->kind == THING_WORK) {
        on_work(world, thing->worker, thing);
    } else if (thing->kind == THING_RESTART) {
        program_end(world, program);
        thing_add(world, THING_UP, thing->worker, 100 * NS_PER_MS);
    } else if (thing->kind == THING_BYE) {
        program_end(world, program);
        program->gone = true;
        say(world, thing->worker, SERVING_EV_GONE);
    }
}

static void happen(struct world *world, struct thing *thing)
{
    const struct program *program = &world->workers[thing->worker];
    bool to_worker = thing->kind >= THING_UP && thing->kind != THING_EVENT;
    if (to_worker && !program->gone
        && mono_before(world->now, program->stopped_until)) {
        heap_push(&world->things, &thing->node, program->stopped_until.ns);
        return;
    }
    if (thing->kind == THING_SUBMIT) {
        submit(world);
    } else if (thing->kind == THING_CHAOS) {
        chaos(world);
    } else if (thing->kind == THING_JOIN) {
        worker_join(world, thing->model);
    } else if (thing->kind == THING_EVENT) {
        on_event(world, thing);
    } else {
        on_worker_thing(world, thing);
    }
    thing_free(thing);
}

/* The next thing, or the engine's own time. */
static void submit_next(struct world *world)
{
    struct heap_node *node = heap_min(&world->things);
    struct mono deadline = serving_deadline(world->serving);
    if (world->due || node == NULL || deadline.ns <= node->key) {
        struct serving_event event = { .kind = SERVING_EV_TIME };
        world->now = world->due ? world->now : deadline;
        step(world, &event);
        return;
    }
    heap_remove(&world->things, node);
    world->now.ns = MAX_OF(node->key, world->now.ns);
    happen(world, container_of(node, struct thing, node));
}

static bool all_ended(const struct world *world)
{
    for (uint64_t id = 1; id <= REQUESTS; id++) {
        if (!world->sent[id].ended && !world->sent[id].forgotten) {
            return false;
        }
    }
    return true;
}

static void world_fini(struct world *world)
{
    for (struct heap_node *node = heap_min(&world->things); node != NULL;
         node = heap_min(&world->things)) {
        heap_remove(&world->things, node);
        thing_free(container_of(node, struct thing, node));
    }
    for (size_t i = 0; i < world->workers_len; i++) {
        tasks_drop(&world->workers[i]);
        vec_fini(&world->workers[i].tasks);
    }
    heap_fini(&world->things);
    serving_destroy(world->serving);
    mem_free(world);
}

static void run(uint64_t seed, size_t *refused, size_t *late)
{
    const struct serving_config config = {
        .open_max = REQUESTS,
        .open_bytes_max = 1000000,
        .time_limit_ms = LIMIT_MS,
        .chunk_bytes_max = 200,
        .head_bytes_max = 100,
        .chunks_max = 30,
    };
    struct world *world = mem_alloc(sizeof *world);
    world->rng = rng_stream(seed, 0, STR_LIT("serving"), RNG_TEST);
    world->serving = serving_create(&config);
    world->call_ns = (seed % 2 == 0 ? 1 : 5) * NS_PER_MS;
    world->now = mono_from_ms(1000);
    add_version(world);
    thing_add(world, THING_SUBMIT, 0, 0);
    thing_add(world, THING_CHAOS, 0, 3000 * NS_PER_MS);
    while (world->requests < REQUESTS) {
        submit_next(world);
    }
    struct mono end = mono_add_ms(world->now, QUIET_MS);
    while (!all_ended(world) && mono_before(world->now, end)) {
        submit_next(world);
    }
    assert_true(all_ended(world));
    for (uint64_t id = 1; id <= REQUESTS; id++) {
        const struct sent *sent = &world->sent[id];
        assert_true(sent->manner != DEADLY || sent->deaths <= 4);
    }
    *refused += world->refused;
    *late += world->late;
    world_fini(world);
}

static void test_chaos(void **)
{
    size_t refused = 0;
    size_t late = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        run(seed, &refused, &late);
    }
    assert_int_equal(late, 0);
    /* Chance lets some be at two programs that were killed. */
    assert_true(refused <= SEEDS * REQUESTS / 10000);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_chaos) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
