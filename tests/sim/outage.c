/* SPDX-License-Identifier: Apache-2.0 */
/* outage.c – when hosts are cut off or restart, and what their agents leave behind.
 * Owns `sim->hosts`. Does not know about jobs. */
#include "tests/sim/outage.h"

#include "tests/sim/node.h"
#include "tests/sim/oracle.h"

/* Hosts do not all return at the same moment. */
#define SPREAD_MS 10000
/* Until all have reconnected. */
#define RETURN_MS 60000

bool outage_cuts(const struct sim *sim, size_t node)
{
    return !sim->calm && sim_now_ms(sim) < sim->hosts.cut_until_ms[node];
}

bool outage_hides_all(const struct sim *sim)
{
    return !sim->calm && sim_now_ms(sim) < sim->hosts.hidden_until_ms;
}

static void cut(struct sim *sim, size_t node, int64_t ms)
{
    if (sim_now_ms(sim) + ms > sim->hosts.cut_until_ms[node]) {
        sim->hosts.cut_until_ms[node] = sim_now_ms(sim) + ms;
        net_cut(sim, node, ms);
    }
}

static void cut_all(struct sim *sim, struct rng *rng, int64_t ms)
{
    bool ends_in_time = sim_now_ms(sim) + ms + RETURN_MS < sim->plan.faults_ms;
    /* Without the agent that is in no pool, only polls show that an outage is over. */
    bool first_is_late = rng_chance(rng, 0.5);
    for (size_t node = 0; node < sim->nodes.len; node++) {
        bool is_late = node == 0 && first_is_late;
        oracle_host_cut(sim, node,
                        sim->plan.only_outages && ends_in_time && !is_late
                            && !outage_cuts(sim, node));
        cut(sim, node, ms + (is_late ? RETURN_MS : rng_between(rng, 0, SPREAD_MS)));
    }
    sim->hosts.hidden_until_ms = sim->plan.look_fails ? sim_now_ms(sim) + ms : 0;
}

static void cut_one(struct sim *sim, struct rng *rng, int64_t ms)
{
    size_t node = 1 + (size_t)rng_below(rng, sim->nodes.len - 1);
    oracle_host_cut(sim, node, false);
    cut(sim, node, rng_chance(rng, 0.15) ? sim->plan.faults_ms : ms);
    if (rng_chance(rng, 0.5)) {
        node_power_loss(sim, node, 0);
    }
}

static void on_outage(struct sim *sim, uint64_t count, uint64_t)
{
    static const int64_t lengths_ms[] = { 10000, 120000, 720000 };
    if (sim->calm) {
        return;
    }
    struct rng rng = sim_stream(sim, "outage", count);
    int64_t ms = lengths_ms[rng_below(&rng, ARRAY_LEN(lengths_ms))];
    int64_t next_ms = rng_between(&rng, 60000, 120000);
    sim->totals.faults++;
    if (rng_chance(&rng, 0.5)) {
        cut_all(sim, &rng, ms);
        next_ms += ms;
    } else {
        cut_one(sim, &rng, ms);
    }
    sim_in_ms(sim, next_ms, on_outage, count + 1, 0);
}

void outages_start(struct sim *sim)
{
    if (sim->plan.hosts) {
        struct rng rng = sim_stream(sim, "outage", UINT32_MAX);
        sim_in_ms(sim, rng_between(&rng, 20000, 90000), on_outage, 0, 0);
    }
}

void outage_agent_ended(struct sim *sim, size_t node, bool exited, bool has_results)
{
    sim->hosts.left[node] = !exited       ? LEFT_INTERRUPTED
                            : has_results ? LEFT_UNDELIVERED
                                          : LEFT_NOTHING;
    oracle_host_agent_ended(sim, node, exited, has_results);
}

const char *outage_last_words(const struct sim *sim, size_t node)
{
    static const char *const words[] = {
        [LEFT_NOTHING] = "",
        [LEFT_UNDELIVERED] = "undelivered: its results stay on the host",
        [LEFT_INTERRUPTED] = "interrupted: its agent was killed",
    };
    return words[sim->hosts.left[node]];
}

size_t outage_choose(struct sim *sim, uint32_t pool, unsigned unused_machines)
{
    size_t best = 0;
    int best_order = -1;
    for (size_t node = 1; node < sim->nodes.len; node++) {
        int order = (int)sim->hosts.left[node] + (oracle_owing_pool(sim, node) == pool);
        if ((unused_machines >> node & 1) != 0 && !outage_cuts(sim, node)
            && order > best_order) {
            best = node;
            best_order = order;
        }
    }
    for (size_t node = 1; best != 0 && node < sim->nodes.len; node++) {
        if ((unused_machines >> node & 1) == 0 || outage_cuts(sim, node)) {
            oracle_host_passed_over(sim, pool, node);
        }
    }
    return best;
}
