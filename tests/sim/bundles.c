/* SPDX-License-Identifier: Apache-2.0 */
/* bundles.c – see bundles.h. Owns the shared directory, which survives every failure,
 * and the collector, which dies with its coordinator. Does not know what the engine
 * makes of the reports. */
#include "tests/sim/bundles.h"

#include "base/mem.h"
#include "tests/sim/coord.h"
#include "tests/sim/node.h"
#include "tests/sim/oracle.h"

#define SCAN_MS 1000
/* Reading a directory or a file; now and then the file server is slow. */
#define READ_MS_MAX      50
#define SLOW_READ_MS_MAX 5000

struct bundle {
    size_t node;
    VEC(struct shared_report *) reports;
};

struct bundles {
    struct rng rng;
    VEC(struct bundle) list;
    /* Of each agent: up to which spool id which of its processes has published. */
    uint64_t boots[SIM_AGENTS_MAX], marks[SIM_AGENTS_MAX];
    /* The collector: */
    size_t at, listed;
    size_t acks_due;
    bool postponed, holding;
};

struct bundles *bundles_create(struct sim *sim)
{
    struct rng rng = sim_stream(sim, "bundles", 0);
    if (!rng_chance(&rng, 0.4) || sim->plan.hosts) {
        return NULL;
    }
    struct bundles *bundles = mem_alloc(sizeof *bundles);
    bundles->rng = rng;
    return bundles;
}

static void bundle_fini(struct bundle *bundle)
{
    while (bundle->reports.len > 0) {
        shared_report_unref(vec_pop(&bundle->reports));
    }
    vec_fini(&bundle->reports);
}

void bundles_destroy(struct bundles *bundles)
{
    for (size_t i = 0; bundles != NULL && i < bundles->list.len; i++) {
        bundle_fini(&bundles->list.ptr[i]);
    }
    if (bundles != NULL) {
        vec_fini(&bundles->list);
        mem_free(bundles);
    }
}

bool bundles_at_rest(const struct sim *sim)
{
    return sim->bundles == NULL || sim->bundles->list.len == 0;
}

/* ---- agents ---- */

void bundles_publish(struct sim *sim,
                     size_t node,
                     const struct sim_spool *spool,
                     bool exits)
{
    struct bundles *bundles = sim->bundles;
    if (bundles == NULL) {
        return;
    }
    if (bundles->boots[node] != node_boot(sim, node)) {
        bundles->boots[node] = node_boot(sim, node);
        bundles->marks[node] = 0;
    }
    uint64_t newest = sim_spool_newest(spool);
    if (newest <= bundles->marks[node]
        || !(exits || sim_spool_get(spool, newest)->report->said.has_ended
             || rng_chance(&bundles->rng, 0.05))) {
        return;
    }
    struct bundle bundle = { .node = node };
    for (uint64_t id = bundles->marks[node] + 1; id <= newest; id++) {
        struct shared_report *shared = sim_spool_get(spool, id);
        if (shared != NULL) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&bundle.reports, shared_report_ref(shared));
        }
    }
    bundles->marks[node] = newest;
    TRACE(sim, "agent %llu publishes %llu reports", node, bundle.reports.len);
    vec_push(&bundles->list, bundle);
}

/* ---- the collector ---- */

static bool is_alive(const struct sim *sim, uint64_t life)
{
    return coord_is_up(sim->coord) && coord_life(sim->coord) == life;
}

static void later(struct sim *sim, int64_t ms, sim_fn fn)
{
    struct rng *rng = &sim->bundles->rng;
    int64_t most_ms = rng_chance(rng, 0.02) ? SLOW_READ_MS_MAX : READ_MS_MAX;
    sim_in_ms(sim, ms + rng_between(rng, 0, most_ms), fn, coord_life(sim->coord), 0);
}

static void hold(struct sim *sim, bool holding)
{
    struct event event = coord_event(sim, EV_COLLECTING);
    event.peer = SIM_COLLECTOR_PEER;
    event.as.collecting = holding;
    if (sim->bundles->holding != holding) {
        sim->bundles->holding = holding;
        coord_take(sim, &event);
    }
}

/* With no record on its way, the oracle knows all that has been decided. */
static void show_oracle(struct sim *sim)
{
    for (size_t i = 0; i < sim->bundles->list.len; i++) {
        const struct bundle *bundle = &sim->bundles->list.ptr[i];
        for (size_t k = 0; k < bundle->reports.len; k++) {
            oracle_left(sim, &bundle->reports.ptr[k]->report->said);
        }
    }
}

static void on_scan(struct sim *sim, uint64_t life, uint64_t unused);

static void on_read(struct sim *sim, uint64_t life, uint64_t)
{
    struct bundles *bundles = sim->bundles;
    if (!is_alive(sim, life)) {
        return;
    }
    if (bundles->at == bundles->listed) {
        later(sim, SCAN_MS, on_scan);
        hold(sim, false);
        return;
    }
    struct bundle bundle = bundles->list.ptr[bundles->at];
    TRACE(sim, "%llu reports of agent %llu are collected", bundle.reports.len,
          bundle.node);
    bundles->acks_due = bundle.reports.len;
    bundles->postponed = false;
    for (size_t i = 0; i < bundle.reports.len && is_alive(sim, life); i++) {
        struct packet packet = { .kind = PACKET_REPORT,
                                 .as.report = bundle.reports.ptr[i] };
        coord_receive(sim, SIM_COLLECTOR_PEER, bundle.node, &packet);
    }
}

static void on_committed(struct sim *sim, uint64_t life, uint64_t)
{
    struct bundles *bundles = sim->bundles;
    if (!is_alive(sim, life)) {
        return;
    }
    if (bundles->postponed) {
        bundles->at++;
    } else {
        bundle_fini(&bundles->list.ptr[bundles->at]);
        vec_remove_at(&bundles->list, bundles->at);
        bundles->listed--;
    }
    later(sim, 0, on_read);
}

void bundles_ack(struct sim *sim, const struct message *message)
{
    struct bundles *bundles = sim->bundles;
    if (message->kind == TO_AGENT_DROP) {
        struct attempt_key key = { .sweep = message->as.drop.sweep,
                                   .trial = message->as.drop.trials[0] };
        oracle_dropped(sim, 0, key);
        folder_remove(&sim->shared, key);
        return;
    }
    SIM_CHECK(sim, message->kind == TO_AGENT_ACK && bundles->acks_due > 0,
              "bundles: the collector gets message %u", message->kind);
    oracle_sent(sim, message);
    bundles->postponed = bundles->postponed || message->as.ack.resend;
    if (--bundles->acks_due == 0) {
        later(sim, 0, on_committed);
    }
}

static void on_scan(struct sim *sim, uint64_t life, uint64_t)
{
    struct bundles *bundles = sim->bundles;
    if (!is_alive(sim, life)) {
        return;
    }
    bundles->at = 0;
    bundles->listed = bundles->list.len;
    if (coord_at_rest(sim->coord)) {
        show_oracle(sim);
    }
    later(sim, 0, on_read);
    hold(sim, bundles->listed > 0);
}

void bundles_collect(struct sim *sim)
{
    if (sim->bundles != NULL && coord_is_up(sim->coord)) {
        sim->bundles->holding = false;
        show_oracle(sim);
        /* The first listing may take longer than the agents' leases. */
        later(sim, rng_chance(&sim->bundles->rng, 0.3) ? SIM_LEASE_MS * 3 / 2 : 0,
              on_scan);
        hold(sim, true);
    }
}
