/* SPDX-License-Identifier: Apache-2.0 */
/* site.c – a batch system, simulated.
 * Owns the queue, which job runs where, and calls of its program that are under way.
 * Knows what docs/reference/pools.md says of such programs. Does not know what a
 * coordinator makes of the answers. */
#include "tests/sim/site.h"

#include <string.h>

#include "base/mem.h"
#include "tests/sim/coord.h"
#include "tests/sim/node.h"
#include "tests/sim/oracle.h"
#include "tests/sim/outage.h"
#include "tests/sim/workload.h"

#define IDLE_MS       30000  /* an agent without a trial ends */
#define REMEMBERED_MS 300000 /* ended jobs stay in the list */
#define LOOK_MS       5000
/* After the faults a job that nobody needs is given back within this. */
#define SURPLUS_MS_MAX 30000

enum place {
    PLACE_QUEUE,
    PLACE_RUNS,
    PLACE_OVER
};

struct sim_job {
    uint32_t number;
    uint32_t pool;
    char name[POOL_JOB_NAME_SIZE];
    enum place place;
    size_t node;     /* PLACE_RUNS */
    uint64_t turn;   /* counts changes, so that old timers are known */
    int64_t over_ms; /* PLACE_OVER: since … */
    bool purged;     /* … and nothing tells of it */
    bool known;      /* the coordinator has heard that it is there … */
    bool told;       /* … or given it back */
    bool missing;    /* the last list was without it */
    bool requeued;   /* it is preempted: it goes back to the queue */
    int64_t idle_ms; /* its agent is, since then; 0: it is not */
    /* On hosts: */
    const char *last_words; /* PLACE_OVER */
    bool is_listed_as_over; /* which frees its host */
    bool is_unreachable;    /* in the last list */
    bool is_cancelled;      /* `back` was called, with whatever result */
};

/* A process of the site's program. */
struct flight {
    struct pool_call *call;
    uint64_t life; /* of the coordinator */
    bool over, reached;
    bool ok;
    bool limited;  /* refused at a submit limit */
    bool troubled; /* it may take long */
    char *text;
};

struct sim_site {
    struct rng rng;
    bool in_files; /* pools stand in the sweeps' files */
    bool refuses;  /* everything, for ever */
    size_t machines;
    char *pool, *section;
    VEC(struct sim_job *) jobs;
    VEC(struct flight *) flights;
    int64_t busy_ms; /* after the faults: something was to be done then */
};

struct sim_site *sim_site_create(struct sim *sim)
{
    if (!sim->plan.jobs) {
        return NULL;
    }
    struct sim_site *site = mem_alloc(sizeof *site);
    site->rng = sim_stream(sim, "site", 0);
    site->in_files = rng_chance(&site->rng, 0.4);
    site->refuses = rng_chance(&site->rng, 0.15);
    site->machines =
        (size_t)rng_between(&site->rng, 1, (int64_t)sim->plan.agents_len - 1);
    if (rng_chance(&site->rng, 0.1)) {
        site->machines = 0; /* no job ever starts */
    }
    site->pool = mem_printf("{kind: slurm, max_jobs: %d, slots: %u}",
                            (int)rng_between(&site->rng, 1, 8), sim->plan.job_slots);
    if (sim->plan.hosts) {
        site->refuses = false;
        site->machines = sim->plan.agents_len - 1;
        mem_free(site->pool);
        site->pool = mem_printf("{kind: ssh, hosts: 'h:%zu', max_jobs: %d, slots: %u}",
                                site->machines, (int)rng_between(&site->rng, 1, 5),
                                sim->plan.job_slots);
    }
    site->section = mem_printf("pools: [%s]\n", site->pool);
    return site;
}

void sim_site_destroy(struct sim_site *site)
{
    if (site == NULL) {
        return;
    }
    for (size_t i = 0; i < site->flights.len; i++) {
        pool_call_destroy(site->flights.ptr[i]->call);
        mem_free(site->flights.ptr[i]->text);
        mem_free(site->flights.ptr[i]);
    }
    for (size_t i = 0; i < site->jobs.len; i++) {
        mem_free(site->jobs.ptr[i]);
    }
    vec_fini(&site->flights);
    vec_fini(&site->jobs);
    mem_free(site->pool);
    mem_free(site->section);
    mem_free(site);
}

const char *sim_site_section(const struct sim *sim)
{
    return sim->site != NULL && sim->site->in_files ? sim->site->section : "";
}

static void on_add(struct sim *sim, uint64_t a, uint64_t b)
{
    if (!oracle_has_pool(sim)) {
        coord_add_pool(sim, sim->site->pool);
        sim_in_ms(sim, 10000, on_add, a, b);
    }
}

void sim_site_start(struct sim *sim)
{
    if (sim->site != NULL && !sim->site->in_files) {
        sim_in_ms(sim, rng_between(&sim->site->rng, 0, 20000), on_add, 0, 0);
    }
}

/* ---- jobs ---- */

static struct sim_job *job_numbered(const struct sim *sim, uint32_t number)
{
    for (size_t i = 0; sim->site != NULL && i < sim->site->jobs.len; i++) {
        if (sim->site->jobs.ptr[i]->number == number) {
            return sim->site->jobs.ptr[i];
        }
    }
    return NULL;
}

/* For timers; NULL: it has moved on since. */
static struct sim_job *job_due(const struct sim *sim, uint64_t number, uint64_t turn)
{
    struct sim_job *job = job_numbered(sim, (uint32_t)number);
    return job != NULL && job->turn == turn ? job : NULL;
}

static struct sim_job *job_at(const struct sim *sim, size_t node)
{
    for (size_t i = 0; sim->site != NULL && i < sim->site->jobs.len; i++) {
        struct sim_job *job = sim->site->jobs.ptr[i];
        if (job->place == PLACE_RUNS && job->node == node) {
            return job;
        }
    }
    return NULL;
}

bool sim_site_has(const struct sim *sim, size_t node)
{
    return sim->site != NULL && node > 0;
}

const char *sim_site_job_at(const struct sim *sim, size_t node)
{
    const struct sim_job *job = job_at(sim, node);
    return job != NULL ? job->name : NULL;
}

bool sim_site_is_alive(const struct sim *sim, uint32_t number)
{
    const struct sim_job *job = job_numbered(sim, number);
    return job != NULL && job->place != PLACE_OVER;
}

/* Faults of the site's own; they cease with all others. */
static bool trouble(struct sim *sim, double probability)
{
    return rng_chance(&sim->site->rng, probability) && !sim->calm
           && plan_has(&sim->plan, FAULT_SITE);
}

static bool queue_trouble(struct sim *sim, double probability)
{
    return !sim->plan.hosts && trouble(sim, probability);
}

static void job_over(struct sim *sim, struct sim_job *job)
{
    TRACE(sim, "job %llu is over", job->number);
    job->place = PLACE_OVER;
    job->turn++;
    job->over_ms = sim_now_ms(sim);
    job->purged = queue_trouble(sim, 0.3);
    job->last_words = outage_last_words(sim, job->node);
}

static void on_turn(struct sim *sim, uint64_t number, uint64_t turn);

static void job_queue(struct sim *sim, struct sim_job *job)
{
    struct rng *rng = &sim->site->rng;
    int64_t most_ms = rng_chance(rng, 0.1) ? 600000 : 30000;
    job->place = PLACE_QUEUE;
    job->turn++;
    sim_in_ms(sim, rng_between(rng, 0, most_ms), on_turn, job->number, job->turn);
}

/* The first machine that nobody uses; 0: none. */
static size_t free_machine(const struct sim *sim)
{
    for (size_t node = 1; node <= sim->site->machines; node++) {
        if (node_boot(sim, node) == 0 && job_at(sim, node) == NULL) {
            return node;
        }
    }
    return 0;
}

/* The hosts on which nothing runs, as far as the pool program knows (bits). */
static unsigned unused_hosts(const struct sim *sim)
{
    unsigned unused = 0;
    for (size_t node = 1; node <= sim->site->machines; node++) {
        unused |= node_boot(sim, node) == 0 ? 1u << node : 0;
    }
    for (size_t i = 0; i < sim->site->jobs.len; i++) {
        const struct sim_job *job = sim->site->jobs.ptr[i];
        unused &= job->is_listed_as_over ? ~0u : ~(1u << job->node);
    }
    return unused;
}

/* ---- a job that runs ---- */

static void on_run_look(struct sim *sim, uint64_t number, uint64_t turn)
{
    struct sim_job *job = job_due(sim, number, turn);
    if (job == NULL) {
        return;
    }
    int64_t now_ms = sim_now_ms(sim);
    if (!node_is_idle(sim, job->node)) {
        job->idle_ms = 0;
    } else if (job->idle_ms == 0) {
        job->idle_ms = now_ms;
    } else if (now_ms - job->idle_ms >= IDLE_MS) {
        node_leave(sim, job->node, false);
    }
    sim_in_ms(sim, LOOK_MS, on_run_look, number, turn);
}

/* Whoever has not ended after TERM is killed. */
static void on_kill(struct sim *sim, uint64_t number, uint64_t turn)
{
    const struct sim_job *job = job_due(sim, number, turn);
    if (job != NULL) {
        node_kill(sim, job->node, 0);
    }
}

static void job_term(struct sim *sim, const struct sim_job *job)
{
    uint32_t number = job->number;
    uint64_t turn = job->turn;
    sim_in_ms(sim, 30000, on_kill, number, turn);
    node_leave(sim, job->node, true);
}

/* Somebody more important needs the machine, or the job's time is over. */
static void on_preempted(struct sim *sim, uint64_t number, uint64_t turn)
{
    struct sim_job *job = job_due(sim, number, turn);
    if (job != NULL && !sim->calm) {
        job->requeued = rng_chance(&sim->site->rng, 0.6);
        TRACE(sim, "job %llu is preempted, requeued %llu", number, job->requeued);
        job_term(sim, job);
    }
}

static void job_start(struct sim *sim, struct sim_job *job, size_t node)
{
    TRACE(sim, "job %llu starts on machine %llu", job->number, node);
    job->turn++;
    if (queue_trouble(sim, 0.1)) { /* a module is missing */
        job_over(sim, job);
        return;
    }
    job->place = PLACE_RUNS;
    job->node = node;
    job->idle_ms = 0;
    job->requeued = false;
    if (queue_trouble(sim, 0.3)) {
        sim_in_ms(sim, rng_between(&sim->site->rng, 2000, 300000), on_preempted,
                  job->number, job->turn);
    }
    sim_in_ms(sim, LOOK_MS, on_run_look, job->number, job->turn);
    node_start(sim, node);
}

static void on_turn(struct sim *sim, uint64_t number, uint64_t turn)
{
    struct sim_job *job = job_due(sim, number, turn);
    if (job == NULL) {
        return;
    }
    size_t node = free_machine(sim);
    if (node != 0) {
        job_start(sim, job, node);
    } else {
        sim_in_ms(sim, LOOK_MS, on_turn, number, turn);
    }
}

void sim_site_agent_died(struct sim *sim, size_t node, bool power)
{
    struct sim_job *job = job_at(sim, node);
    if (job == NULL) {
        return;
    }
    if (!sim->plan.hosts && !job->told
        && (job->requeued || (power && rng_chance(&sim->site->rng, 0.5)))) {
        job_queue(sim, job);
    } else {
        job_over(sim, job);
    }
}

/* ---- what its program does ---- */

static void refuse(struct flight *flight, const char *text)
{
    flight->ok = false;
    flight->text = mem_strdup(text);
}

static void do_ask(struct sim *sim, struct flight *flight)
{
    uint32_t number = flight->call->jobs.ptr[0];
    if (sim->site->refuses || trouble(sim, 0.1)) {
        refuse(flight, "invalid partition");
        return;
    }
    if (trouble(sim, 0.15)) {
        flight->limited = true;
        refuse(flight, "QOSMaxSubmitJobPerUserLimit");
        return;
    }
    size_t host =
        sim->plan.hosts ? outage_choose(sim, flight->call->pool, unused_hosts(sim)) : 0;
    if (sim->plan.hosts && host == 0) {
        flight->limited = unused_hosts(sim) == 0;
        refuse(flight, flight->limited ? "all places are taken" : "no route to host");
        return;
    }
    SIM_CHECK(sim, job_numbered(sim, number) == NULL, "jobs: %u is there twice",
              number);
    struct sim_job *job = mem_alloc(sizeof *job);
    job->number = number;
    job->pool = flight->call->pool;
    pool_job_name(SIM_HOME_ID, number, job->name);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&sim->site->jobs, job);
    if (sim->plan.hosts) {
        job_start(sim, job, host);
    } else {
        job_queue(sim, job);
    }
    if (trouble(sim, 0.1)) { /* it has it all the same */
        refuse(flight, "timed out");
    } else {
        flight->text = mem_printf("%u\n", 1000 + number);
    }
}

static void put_line(struct sim *sim, struct sim_job *job, struct strbuf *out)
{
    static const char *const states[] = {
        [PLACE_QUEUE] = "waits", [PLACE_RUNS] = "runs", [PLACE_OVER] = "ended"
    };
    bool gone = job->place == PLACE_OVER
                && (job->purged || sim_now_ms(sim) - job->over_ms > REMEMBERED_MS);
    job->missing = !job->missing && trouble(sim, 0.1); /* never twice in a row */
    if (!gone && !job->missing) {
        strbuf_addf(out, "%s\t%s\t%u\tPriority\n", job->name, states[job->place],
                    1000 + job->number);
    }
}

static void put_host_line(struct sim *sim, struct sim_job *job, struct strbuf *out)
{
    job->is_unreachable = outage_cuts(sim, job->node) && !job->is_listed_as_over;
    job->is_listed_as_over = job->place == PLACE_OVER && !job->is_unreachable;
    strbuf_addf(out, "%s\t%s\t%u\t%s\n", job->name,
                job->is_listed_as_over ? "ended" : "runs", 1000 + job->number,
                job->is_unreachable      ? "unreachable: no route to host"
                : job->is_listed_as_over ? job->last_words
                                         : "");
}

static void do_look(struct sim *sim, struct flight *flight)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(65536);
    if (flight->life != coord_life(sim->coord) || trouble(sim, 0.1)
        || outage_hides_all(sim)) {
        refuse(flight, "the controller is away");
        return;
    }
    for (size_t i = 0; i < flight->call->jobs.len; i++) {
        struct sim_job *job = job_numbered(sim, flight->call->jobs.ptr[i]);
        if (job != NULL && sim->plan.hosts) {
            put_host_line(sim, job, &text);
        } else if (job != NULL) {
            put_line(sim, job, &text);
        }
    }
    flight->text = strbuf_take(&text);
}

static void do_back(struct sim *sim, struct flight *flight)
{
    bool deaf = trouble(sim, 0.1); /* it says that it did */
    if (trouble(sim, 0.1)) {
        refuse(flight, "the controller is away");
        return;
    }
    for (size_t i = 0; i < flight->call->jobs.len; i++) {
        struct sim_job *job = job_numbered(sim, flight->call->jobs.ptr[i]);
        if (job != NULL && outage_cuts(sim, job->node)) {
            flight->ok = false;
            continue;
        }
        if (job != NULL) {
            job->told = true;
        }
        if (job != NULL && !deaf && job->place == PLACE_RUNS) {
            job_term(sim, job);
        } else if (job != NULL && !deaf && job->place == PLACE_QUEUE) {
            job_over(sim, job);
        }
    }
    flight->text = mem_strdup(flight->ok ? "" : "no route to host");
}

/* ---- calls ---- */

static void flight_end(struct flight *flight)
{
    flight->over = true;
    pool_call_destroy(mem_take(&flight->call));
    mem_free(mem_take(&flight->text));
}

/* Those that the answer tells to be there. */
static void note_known(struct sim *sim, const struct flight *flight)
{
    for (size_t i = 0; flight->ok && i < flight->call->jobs.len; i++) {
        struct sim_job *job = job_numbered(sim, flight->call->jobs.ptr[i]);
        bool told = flight->call->call == POOL_ASK
                    || (job != NULL && strstr(flight->text, job->name) != NULL);
        if (job != NULL && told) {
            job->known = true;
        }
    }
}

static void note_hosts(struct sim *sim, const struct flight *flight)
{
    if (flight->call->call == POOL_ASK && flight->ok) {
        oracle_job_accepted(sim, flight->call->pool);
    }
    for (size_t i = 0; flight->call->call == POOL_LOOK && i < flight->call->jobs.len;
         i++) {
        const struct sim_job *job = job_numbered(sim, flight->call->jobs.ptr[i]);
        if (job != NULL && !job->is_listed_as_over) {
            oracle_host_polled(sim, job->node, flight->ok && !job->is_unreachable);
        } else if (job != NULL && flight->ok) {
            oracle_host_job_ended(sim, job->node, job->number, job->last_words);
        }
    }
}

static void on_answer(struct sim *sim, uint64_t index, uint64_t)
{
    struct flight *flight = sim->site->flights.ptr[index];
    if (flight->life == coord_life(sim->coord) && coord_is_up(sim->coord)) {
        struct pool_answer answer = { .pool = flight->call->pool,
                                      .call = flight->call->call,
                                      .jobs = flight->call->jobs.ptr,
                                      .jobs_len = flight->call->jobs.len,
                                      .ok = flight->ok,
                                      .limited = flight->limited,
                                      .text = flight->text };
        TRACE(sim, "the site answers call %llu, good %llu", index, flight->ok);
        note_known(sim, flight);
        if (sim->plan.hosts) {
            note_hosts(sim, flight);
        }
        coord_site_said(sim, &answer);
    }
    flight_end(flight);
}

static void on_reached(struct sim *sim, uint64_t index, uint64_t)
{
    struct flight *flight = sim->site->flights.ptr[index];
    if (flight->over) {
        return;
    }
    flight->reached = true;
    flight->ok = true;
    if (flight->call->call == POOL_ASK) {
        do_ask(sim, flight);
    } else if (flight->call->call == POOL_LOOK) {
        do_look(sim, flight);
    } else {
        do_back(sim, flight);
    }
    int64_t most_ms = flight->troubled ? 20000 : 1000;
    sim_in_ms(sim, rng_between(&sim->site->rng, 20, most_ms), on_answer, index, 0);
}

/* Jobs of the pool that the coordinator must know of, and count towards max_jobs. */
static uint32_t known_jobs(const struct sim_site *site, uint32_t pool)
{
    uint32_t known = 0;
    for (size_t i = 0; i < site->jobs.len; i++) {
        const struct sim_job *job = site->jobs.ptr[i];
        known += job->pool == pool && job->known && !job->told
                         && job->place != PLACE_OVER && !job->is_unreachable
                     ? 1
                     : 0;
    }
    return known;
}

/* Only the first call is a decision; the others repeat it. */
static void note_cancelled(struct sim *sim, const struct pool_call *call)
{
    for (size_t i = 0; i < call->jobs.len; i++) {
        struct sim_job *job = job_numbered(sim, call->jobs.ptr[i]);
        if (job != NULL && job->place == PLACE_RUNS && !job->is_cancelled) {
            job->is_cancelled = true;
            oracle_host_cancelled(sim, job->node);
        }
    }
}

void sim_site_call(struct sim *sim, struct pool_call *call_taken)
{
    struct sim_site *site = sim->site;
    struct flight *flight = mem_alloc(sizeof *flight);
    flight->call = call_taken;
    flight->life = coord_life(sim->coord);
    flight->troubled = trouble(sim, 0.1);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&site->flights, flight);
    TRACE(sim, "call %llu of the site: %llu, %llu jobs from %llu on",
          site->flights.len - 1, call_taken->call, call_taken->jobs.len,
          call_taken->jobs.ptr[0]);
    if (call_taken->call == POOL_ASK) {
        struct asked now = { .life = flight->life,
                             .known = known_jobs(site, call_taken->pool),
                             .refuses = site->refuses };
        oracle_asked(sim, call_taken, &now);
    } else if (call_taken->call == POOL_BACK && sim->plan.hosts) {
        note_cancelled(sim, call_taken);
    }
    sim_in_ms(sim, rng_between(&site->rng, 20, flight->troubled ? 30000 : 500),
              on_reached, site->flights.len - 1, 0);
}

void sim_site_coord_died(struct sim *sim)
{
    struct sim_site *site = sim->site;
    for (size_t i = 0; site != NULL && i < site->flights.len; i++) {
        struct flight *flight = site->flights.ptr[i];
        if (!flight->over && !flight->reached && rng_chance(&site->rng, 0.5)) {
            flight_end(flight);
        }
    }
}

/* ---- the end ---- */

/* What a job's agent could not deliver is still there: somebody starts one by hand. */
static void start_left(struct sim *sim)
{
    for (size_t node = 1; node < sim->nodes.len; node++) {
        bool is_for_pool = sim->plan.hosts
                           && (oracle_owing_pool(sim, node) != 0
                               || (unused_hosts(sim) >> node & 1) == 0);
        if (!is_for_pool && node_boot(sim, node) == 0 && job_at(sim, node) == NULL
            && node_has_left(sim, node)) {
            node_start(sim, node);
        } else if (sim->plan.hosts && job_at(sim, node) == NULL
                   && node_is_idle(sim, node) && !node_has_left(sim, node)) {
            node_leave(sim, node, false); /* a pool may be waiting for the host */
        }
    }
}

bool sim_site_at_rest(struct sim *sim)
{
    struct sim_site *site = sim->site;
    if (site == NULL || !sim->calm) {
        return sim->calm;
    }
    int64_t now_ms = sim_now_ms(sim);
    bool rest = true;
    start_left(sim);
    for (size_t i = 0; i < site->flights.len; i++) {
        bool old = site->flights.ptr[i]->troubled && !site->flights.ptr[i]->over;
        site->busy_ms = old ? now_ms : site->busy_ms;
    }
    if (site->busy_ms == 0 || !workload_at_rest(sim) || !coord_is_up(sim->coord)) {
        site->busy_ms = now_ms;
    }
    for (size_t i = 0; i < site->jobs.len; i++) {
        const struct sim_job *job = site->jobs.ptr[i];
        rest = rest && job->place == PLACE_OVER;
        SIM_CHECK(sim,
                  job->place != PLACE_QUEUE || !job->known || job->told
                      || now_ms - site->busy_ms < SURPLUS_MS_MAX,
                  "jobs: %u waits and nobody needs it", job->number);
    }
    return rest && oracle_jobs_at_rest(sim);
}
