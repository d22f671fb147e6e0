/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_pool.c – what sweeps, agents and people mean for pools of jobs. */
#include <stdio.h>
#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "core/spec/pool_spec.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/explain_rig.h"

#define HEAD                                                                           \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\n"
#define SWEEP HEAD "budget: {trials: 8}\n"

static void
pool(struct rig *rig, enum pool_verb verb, const char *name, const char *text)
{
    rig_step(rig, (struct event){ .kind = EV_POOL,
                                  .token = 7,
                                  .as.pool = { .verb = verb,
                                               .name = name,
                                               .text = text,
                                               .cause = "by user" } });
}

static void begin(struct rig *rig, const char *pool_text, const char *sweep)
{
    rig_init(rig);
    if (pool_text != NULL) {
        pool(rig, POOL_VERB_ADD, NULL, pool_text);
        assert_int_equal(rig->reply_code, ERR_OK);
    }
    rig_submit(rig, sweep);
    assert_int_equal(rig->reply_code, ERR_OK);
    rig_advance(rig, POOL_TICK_MS);
}

static void edit(struct rig *rig, const char *text)
{
    rig_step(rig, (struct event){
                      .kind = EV_STEER,
                      .token = 1,
                      .as.steer = { .verb = STEER_EDIT,
                                    .sweep = "s",
                                    .cause = "edited",
                                    .edit = { .text = text, .source = "new.yaml" } } });
    if (rig->reply_code != ERR_OK) {
        fail_msg("%s", rig->reply);
    }
}

/* ---- the site ---- */

static size_t count_calls(const struct rig *rig, enum pool_act_kind kind)
{
    size_t n = 0;
    for (size_t i = 0; i < rig->calls.len; i++) {
        n += rig->calls.ptr[i]->call == kind ? 1u : 0u;
    }
    return n;
}

/* The newest call of that kind. */
static const struct pool_call *last_call(const struct rig *rig, enum pool_act_kind kind)
{
    size_t at = rig->calls.len;
    while (at > 0 && rig->calls.ptr[at - 1]->call != kind) {
        at--;
    }
    assert_true(at > 0);
    return rig->calls.ptr[at - 1];
}

static void
say(struct rig *rig, const struct pool_call *call, bool ok, const char *text)
{
    rig_step(rig, (struct event){ .kind = EV_POOL_SAID,
                                  .as.pool_said = { .pool = call->pool,
                                                    .call = call->call,
                                                    .jobs = call->jobs.ptr,
                                                    .jobs_len = call->jobs.len,
                                                    .ok = ok,
                                                    .text = text } });
}

/* Answers everything for so long: it takes all jobs, and all of them wait. */
static void serve(struct rig *rig, size_t *answered, int64_t ms)
{
    for (int64_t passed = 0; passed <= ms; passed += POOL_TICK_MS) {
        for (; *answered < rig->calls.len; (*answered)++) {
            const struct pool_call *call = rig->calls.ptr[*answered];
            AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
            for (size_t i = 1; call->call == POOL_LOOK && i < call->words.len; i++) {
                strbuf_addf(&text, "%s\twaits\t17\tPriority\n", call->words.ptr[i]);
            }
            strbuf_adds(&text, call->call == POOL_ASK ? "17\n" : "");
            say(rig, call, true, strbuf_cstr(&text));
        }
        rig_advance(rig, POOL_TICK_MS);
    }
}

/* An agent with one slot, in a job. */
static void hello(struct rig *rig, uint64_t peer, const char *id, const char *job)
{
    rig_step(rig, (struct event){ .kind = EV_HELLO,
                                  .peer = peer,
                                  .as.hello = { .agent_id = id,
                                                .host = "node",
                                                .boot = peer,
                                                .job = job,
                                                .slots = 1,
                                                .cpus = 1 } });
}

static struct attempt_key running_at(const struct rig *rig, const char *id)
{
    const struct agent *agent = map_str_get(&rig->engine->agents_by_id, str_from(id));
    LIST_FOREACH (node, &agent->attempts) {
        return attempt_key_of(container_of(node, struct attempt, agent_node));
    }
    return (struct attempt_key){};
}

static const struct pool_job *job(const struct rig *rig, uint32_t number)
{
    return pools_job(&rig->engine->pools, number, NULL);
}

/* ---- tests ---- */

static void test_jobs_for_what_agents_have_no_room_for(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(&rig, "{kind: slurm}", HEAD "budget: {trials: 40}\nrun: {parallel: 4}\n");
    assert_int_equal(count_calls(&rig, POOL_ASK), 1);
    assert_int_equal(rig_records(&rig, REC_JOB), 1);
    serve(&rig, &answered, 60000);
    assert_int_equal(count_calls(&rig, POOL_ASK), 1); /* the first goes alone */
    hello(&rig, 1, "a", "winnow-00000000-1");
    assert_true(job(&rig, 1)->spoke);
    rig_advance(&rig, POOL_TICK_MS);
    assert_true(job(&rig, 1)->worked);
    serve(&rig, &answered, 60000);
    assert_int_equal(count_calls(&rig, POOL_ASK), 4); /* parallel */
    rig_hello(&rig, 9, "mine", 1, 2);                 /* somebody brings two slots */
    serve(&rig, &answered, 60000);
    assert_int_equal(last_call(&rig, POOL_BACK)->jobs.len, 2);
    rig_fini(&rig);
}

/* Without a budget of trials a small space is the end. */
static void test_jobs_for_as_many_points_as_there_are(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(
        &rig, "{kind: slurm}",
        "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: min}\n"
        "space:\n  n: {int: [0, 1]}\n  m: [a, b, c]\nbudget: {time: 1h}\n");
    serve(&rig, &answered, 1000);
    hello(&rig, 1, "a", "winnow-00000000-1");
    serve(&rig, &answered, 10000);
    assert_int_equal(count_calls(&rig, POOL_ASK), 6);
    rig_fini(&rig);
}

/* Points of `winnow ask-tell` are evaluated by whoever asks for them. */
static void test_no_jobs_for_points_that_are_asked_for(void **)
{
    static const char text[] =
        "sweep: 1\nname: s\nobjective: {metric: acc, goal: min}\n"
        "space:\n  n: {int: [0, 100000]}\n";
    struct rig rig;
    const uint8_t bytes[16] = { 7 };
    rig_init(&rig);
    pool(&rig, POOL_VERB_ADD, NULL, "{kind: slurm}");
    rig_step(&rig, (struct event){ .kind = EV_SUBMIT,
                                   .token = 1,
                                   .as.submit = { .run_id = run_id_from_bytes(bytes),
                                                  .text = text,
                                                  .text_len = strlen(text),
                                                  .source = "sweep.yaml",
                                                  .directory = "/",
                                                  .command_optional = true } });
    assert_int_equal(rig.reply_code, ERR_OK);
    rig_advance(&rig, 10000);
    assert_int_equal(rig.calls.len, 0);
    rig_fini(&rig);
}

static void test_enough_agents_need_no_jobs(void **)
{
    struct rig rig;
    size_t answered = 0;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 8);
    pool(&rig, POOL_VERB_ADD, NULL, "{kind: slurm}");
    rig_submit(&rig, SWEEP);
    serve(&rig, &answered, 10000);
    assert_int_equal(rig.calls.len, 0);
    rig_fini(&rig);
}

/* Killed while it asked: the job is on disk, and the site may have it. */
static void test_a_restart_neither_loses_nor_doubles(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(&rig, "{kind: slurm}", SWEEP);
    rig_restart(&rig);
    assert_string_equal(last_call(&rig, POOL_LOOK)->words.ptr[1], "winnow-00000000-1");
    serve(&rig, &answered, 120000);
    assert_int_equal(count_calls(&rig, POOL_ASK), 0);
    hello(&rig, 1, "a", "winnow-00000000-1");
    assert_string_equal(last_call(&rig, POOL_ASK)->words.ptr[0], "ask");
    assert_int_equal(last_call(&rig, POOL_ASK)->jobs.ptr[0], 2);
    rig_fini(&rig);
}

static void test_nothing_stays_when_sweeps_are_over(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(&rig, "{kind: slurm}", HEAD "budget: {trials: 3}\n");
    serve(&rig, &answered, 0);
    hello(&rig, 1, "a", "winnow-00000000-1");
    serve(&rig, &answered, 5000);
    assert_int_equal(count_calls(&rig, POOL_ASK), 3);
    for (int i = 0; i < 3; i++) {
        rig_whole(&rig, 1, running_at(&rig, "a"), "acc", 1);
    }
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_FINISHED);
    serve(&rig, &answered, 10000);
    assert_int_equal(last_call(&rig, POOL_BACK)->jobs.len, 2);
    rig_fini(&rig);
}

static void refuse(struct rig *rig)
{
    while (count_calls(rig, POOL_ASK) == 0) {
        if (count_calls(rig, POOL_LOOK) > 0) {
            say(rig, last_call(rig, POOL_LOOK), true, "");
            rig_clear(rig);
        }
        rig_advance(rig, POOL_TICK_MS);
    }
    say(rig, last_call(rig, POOL_ASK), false, "invalid partition");
    rig_clear(rig);
}

static void test_refusals_are_told(void **)
{
    struct rig rig;
    begin(&rig, "{kind: slurm}", SWEEP);
    refuse(&rig);
    refuse(&rig);
    EXPECT(&rig, "s", OF_SWEEP, { EXPLAIN_JOBS, "invalid partition", NULL });
    refuse(&rig);
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_JOBS, "3 jobs in a row failed: invalid partition",
             "winnow pool start slurm" });
    rig_fini(&rig);
}

static void test_why_a_trial_waits(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(&rig, "{kind: slurm}", SWEEP);
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_JOBS, "1 job of pool 'slurm' is pending", NULL });
    serve(&rig, &answered, 5000);
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_JOBS, "1 job of pool 'slurm' is pending, latest id 17: Priority",
             NULL });
    hello(&rig, 1, "a", "winnow-00000000-1");
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = 1 });
    /* The first is ending, and its agent has made the pool submit a second. */
    EXPECT(&rig, "s", 0, { EXPLAIN_JOBS, "1 job of pool 'slurm' is pending", NULL });
    rig_fini(&rig);
}

static void test_waiting_before_the_first_job(void **)
{
    struct rig rig;
    rig_init(&rig);
    pool(&rig, POOL_VERB_ADD, NULL, "{kind: slurm}");
    rig_submit(&rig, SWEEP);
    EXPECT(&rig, "s", OF_SWEEP, { EXPLAIN_JOBS, "will submit a job soon", NULL });
    rig_fini(&rig);
}

static void test_changed_setup_replaces_pending_jobs(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(&rig, "{kind: slurm, before: a}", SWEEP);
    serve(&rig, &answered, 5000);
    pool(&rig, POOL_VERB_ADD, NULL, "{kind: slurm, before: a, max_jobs: 99}");
    serve(&rig, &answered, 5000);
    assert_int_equal(count_calls(&rig, POOL_BACK), 0);
    pool(&rig, POOL_VERB_ADD, NULL, "{kind: slurm, before: b, max_jobs: 99}");
    serve(&rig, &answered, 5000);
    assert_int_equal(count_calls(&rig, POOL_BACK), 1);
    rig_fini(&rig);
}

/* Job 1 is preempted and runs again at b, while job 2 starts at a. */
static void test_jobs_change_places(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(&rig, "{kind: slurm}", SWEEP);
    hello(&rig, 1, "a", "winnow-00000000-1");
    serve(&rig, &answered, 5000);
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = 1 });
    hello(&rig, 2, "b", "winnow-00000000-1");
    hello(&rig, 3, "a", "winnow-00000000-2");
    rig_advance(&rig, POOL_TICK_MS);
    assert_true(job(&rig, 1)->connected);
    assert_true(job(&rig, 2)->connected);
    hello(&rig, 4, "c", "winnow-99999999-2"); /* of another coordinator */
    rig_step(&rig, (struct event){ .kind = EV_PEER_LOST, .peer = 4 });
    rig_advance(&rig, POOL_TICK_MS);
    assert_true(job(&rig, 2)->connected);
    rig_fini(&rig);
}

/* ---- pools in a sweep's file ---- */

static void test_a_files_pool_follows_it(void **)
{
    struct rig rig;
    begin(&rig, NULL, SWEEP "pools: {kind: slurm, partition: short}\n");
    const struct pools *pools = &rig.engine->pools;
    assert_int_equal(pools->list.len, 1);
    assert_int_equal(pools->list.ptr[0]->sweep, 1);
    assert_non_null(last_call(&rig, POOL_ASK));
    edit(&rig,
         SWEEP "pools: [{kind: slurm, partition: long}, {kind: ssh, hosts: h}]\n");
    rig_advance(&rig, POOL_TICK_MS);
    assert_int_equal(pools->list.len, 2);
    assert_non_null(strstr(pools->list.ptr[0]->text, "long"));
    size_t records = rig_records(&rig, REC_POOL);
    rig_restart(&rig);
    rig_advance(&rig, 60000);
    assert_int_equal(rig_records(&rig, REC_POOL), records); /* nothing new */
    rig_fini(&rig);
}

/* Trials still wait, but not for that pool. */
static void test_a_pool_taken_out_of_the_file(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(&rig, NULL, SWEEP "pools: slurm\n");
    hello(&rig, 1, "a", "winnow-00000000-1");
    serve(&rig, &answered, 1000);
    assert_int_equal(count_calls(&rig, POOL_ASK), 8);
    edit(&rig, SWEEP);
    serve(&rig, &answered, 10000);
    assert_int_equal(last_call(&rig, POOL_BACK)->jobs.len, 7);
    assert_int_equal(count_calls(&rig, POOL_ASK), 8);
    rig_fini(&rig);
}

static void test_a_files_pool_goes_with_the_sweep(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(&rig, NULL, HEAD "budget: {trials: 1}\npools: slurm\n");
    serve(&rig, &answered, 0);
    hello(&rig, 1, "a", "winnow-00000000-1");
    rig_whole(&rig, 1, running_at(&rig, "a"), "acc", 1);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_FINISHED);
    rig_step(&rig, (struct event){ .kind = EV_PEER_LOST, .peer = 1 });
    rig_advance(&rig, POOL_TICK_MS);
    say(&rig, last_call(&rig, POOL_LOOK), true, "winnow-00000000-1\tended\t\t\n");
    rig_advance(&rig, POOL_TICK_MS);
    assert_int_equal(rig.engine->pools.list.len, 0);
    struct mono at;
    assert_false(engine_deadline(rig.engine, &at) && at.ns < INT64_MAX / 2
                 && mono_diff_ms(at, mono_from_ms(rig.now_ms)) <= POOL_TICK_MS);
    rig_fini(&rig);
}

/* Its last trials may take hours. */
static void test_a_sweep_that_drains_has_no_pool(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "mine", 1, 40);
    rig_submit(&rig, SWEEP "pools: slurm\n");
    rig_advance(&rig, POOL_TICK_MS);
    assert_int_equal(rig_records(&rig, REC_POOL), 1);
    rig_step(&rig, (struct event){ .kind = EV_STEER,
                                   .as.steer = { .verb = STEER_STOP,
                                                 .sweep = "s",
                                                 .drain = true,
                                                 .cause = "by user" } });
    for (int i = 0; i < 20; i++) {
        rig_advance(&rig, POOL_TICK_MS);
    }
    assert_true(rig_summary(&rig, "s").counts[TRIAL_RUNNING] > 0);
    assert_int_equal(rig.engine->pools.list.len, 0);
    assert_int_equal(rig_records(&rig, REC_POOL), 2);
    rig_fini(&rig);
}

/* ---- people ---- */

static void test_what_people_say(void **)
{
    struct rig rig;
    begin(&rig, "{kind: slurm, max_jobs: 3}", SWEEP);
    const struct pools *pools = &rig.engine->pools;
    pool(&rig, POOL_VERB_ADD, NULL, "{kind: slurm, max_jobs: 5}");
    assert_int_equal(pools->list.len, 1);
    assert_int_equal(pools->list.ptr[0]->spec->max_jobs, 5);
    pool(&rig, POOL_VERB_ADD, NULL, "{kind: slrum}");
    assert_int_equal(rig.reply_code, ERR_INVALID);
    assert_non_null(strstr(rig.reply, "slurm"));
    pool(&rig, POOL_VERB_STOP, "slumr", NULL);
    assert_string_equal(rig.reply, "no pool 'slumr', did you mean 'slurm'?");
    pool(&rig, POOL_VERB_STOP, "slurm", NULL);
    assert_string_equal(pools->list.ptr[0]->stopped, "by user");
    pool(&rig, POOL_VERB_START, "slurm", NULL);
    assert_null(pools->list.ptr[0]->stopped);
    pool(&rig, POOL_VERB_REMOVE, "slurm", NULL);
    assert_true(pools->list.ptr[0]->leaving);
    rig_fini(&rig);
}

/* It would only come back. */
static void test_a_files_pool_is_removed_there(void **)
{
    struct rig rig;
    begin(&rig, NULL, SWEEP "pools: slurm\n");
    pool(&rig, POOL_VERB_REMOVE, "slurm", NULL);
    assert_int_equal(rig.reply_code, ERR_STATE);
    assert_non_null(strstr(rig.reply, "in the file of sweep 's'"));
    pool(&rig, POOL_VERB_ADD, NULL, "{kind: slurm}");
    assert_int_equal(rig.reply_code, ERR_STATE);
    pool(&rig, POOL_VERB_STOP, "slurm", NULL);
    assert_int_equal(rig.reply_code, ERR_OK);
    assert_non_null(rig.engine->pools.list.ptr[0]->stopped);
    rig_fini(&rig);
}

static const struct trial *first_trial(const struct rig *rig)
{
    return engine_trial(rig->engine, (struct attempt_key){ .sweep = 1 });
}

/* The only trial has started at the agent of the pool's job. */
static void start_in_job(struct rig *rig, size_t *answered)
{
    begin(rig, "{kind: slurm, max_jobs: 1}", HEAD "budget: {trials: 1}\n");
    serve(rig, answered, 0);
    hello(rig, 1, "a", "winnow-00000000-1");
    rig_started(rig, 1, running_at(rig, "a"), 1);
    rig_advance(rig, POOL_TICK_MS);
}

static void test_a_whole_job_without_a_checkpoint(void **)
{
    static const struct {
        bool whole_job, saved, has_other_agent;
        enum attempt_end end;
    } cases[] = { { true, false, false, END_TIMEOUT },
                  { false, false, false, END_PREEMPTED },
                  { true, true, false, END_PREEMPTED },
                  { true, false, true, END_PREEMPTED } };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rig rig;
        size_t answered = 0;
        start_in_job(&rig, &answered);
        if (cases[i].has_other_agent) {
            rig_hello(&rig, 2, "mine", 1, 1);
        }
        struct report report = { .key = running_at(&rig, "a"),
                                 .first_seq = 2,
                                 .has_ended = true,
                                 .ended = { .end = END_PREEMPTED,
                                            .whole_job = cases[i].whole_job,
                                            .checkpoint_changed = cases[i].saved } };
        rig_step(&rig,
                 (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = report });
        rig_restart(&rig);
        assert_int_equal(first_trial(&rig)->last_end, cases[i].end);
        assert_int_equal(first_trial(&rig)->state == TRIAL_FAILED,
                         cases[i].end == END_TIMEOUT);
        rig_fini(&rig);
    }
}

/* Time passes; the batch system reports this state, and an idle agent stays connected.
 */
static void
wait_beside_idle_agent(struct rig *rig, size_t *answered, const char *line, int64_t ms)
{
    for (int64_t passed = 0; passed < ms; passed += 1000) {
        for (; *answered < rig->calls.len; (*answered)++) {
            say(rig, rig->calls.ptr[*answered], true, line);
        }
        rig_step(rig, (struct event){ .kind = EV_HEARTBEAT, .peer = 2 });
        rig_advance(rig, 1000);
    }
}

static void test_a_suspended_job_keeps_its_trial(void **)
{
    static const struct {
        const char *line;
        int leases;
        bool keeps;
    } cases[] = { { "winnow-00000000-1\truns\t17\t\n", 9, true },
                  { "winnow-00000000-1\truns\t17\t\n", 11, false },
                  { "winnow-00000000-1\tended\t17\tNODE_FAIL\n", 2, false } };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rig rig;
        size_t answered = 0;
        start_in_job(&rig, &answered);
        rig_hello(&rig, 2, "idle", 1, 1);
        wait_beside_idle_agent(&rig, &answered, cases[i].line,
                               (int64_t)cases[i].leases * RIG_LEASE_MS);
        assert_int_equal(first_trial(&rig)->attempts, cases[i].keeps ? 1 : 2);
        rig_fini(&rig);
    }
}

static void test_jobs_for_fractions_of_a_gpu(void **)
{
    struct rig rig;
    bool found = false;
    begin(&rig, "{kind: slurm, slots: 7}", SWEEP "run: {resources: {gpus: 0.3}}\n");
    const struct pool_call *ask = last_call(&rig, POOL_ASK);
    for (size_t i = 0; i < ask->env.len && ask->env.ptr[i] != NULL; i++) {
        found = found || strcmp(ask->env.ptr[i], "WINNOW_GPUS=3") == 0;
    }
    assert_true(found);
    rig_fini(&rig);
}

/* ---- time limits of jobs ---- */

#define MINUTE_MS ((int64_t)60 * MS_PER_S)

/* An agent with one slot that has so many minutes left of a job of 100. */
static void hello_late(struct rig *rig, uint64_t peer, const char *id, int64_t left)
{
    rig_step(rig, (struct event){ .kind = EV_HELLO,
                                  .peer = peer,
                                  .as.hello = { .agent_id = id,
                                                .host = "node",
                                                .boot = peer,
                                                .left_ms = left * MINUTE_MS,
                                                .job_ms = 100 * MINUTE_MS,
                                                .slots = 1,
                                                .cpus = 1 } });
}

/* The attempt at that agent reports that it ran for so many minutes. */
static void end_after(struct rig *rig,
                      uint64_t peer,
                      const char *id,
                      int64_t minutes,
                      enum attempt_end end)
{
    struct attempt_key key = running_at(rig, id);
    rig_started(rig, peer, key, 1);
    rig_point(rig, peer, key, 2, "acc", 1);
    rig_step(rig, (struct event){
                      .kind = EV_REPORT,
                      .peer = peer,
                      .as.report = {
                          .key = key,
                          .first_seq = 3,
                          .has_ended = true,
                          .ended = { .end = end,
                                     .end_ms = rig->now_ms + minutes * MINUTE_MS } } });
}

static void test_trials_start_where_they_can_finish(void **)
{
    static const struct {
        const char *run;
        int64_t took, left;
        enum attempt_end end;
        size_t attempts; /* with the prefetched one */
    } cases[] = {
        { "", 55, 45, END_EXITED, 0 },
        { "", 55, 60, END_EXITED, 1 },
        { "", 20, 45, END_EXITED, 2 },
        { "", 55, 45, END_PREEMPTED, 0 }, /* it takes at least so long */
        { "", 300, 95, END_EXITED, 1 },   /* no job would be better */
        { "", 300, 80, END_EXITED, 0 },
        { "run: {checkpoint: local}\n", 55, 45, END_EXITED, 0 },
        { "run: {checkpoint: {path: /c}}\n", 55, 45, END_EXITED, 2 },
    };
    for (size_t i = 0; i < 2 * ARRAY_LEN(cases); i++) {
        struct rig rig;
        AUTO_FREE char *text =
            mem_printf(SWEEP "search: {sampler: random}\n%s", cases[i / 2].run);
        begin(&rig, NULL, text);
        hello(&rig, 1, "first", NULL);
        end_after(&rig, 1, "first", cases[i / 2].took, cases[i / 2].end);
        if (i % 2 == 1) {
            rig_restart(&rig);
        }
        rig_clear(&rig);
        hello_late(&rig, 2, "late", cases[i / 2].left);
        assert_int_equal(rig_count(&rig, TO_AGENT_ASSIGN), cases[i / 2].attempts);
        assert_int_equal(rig_count(&rig, TO_AGENT_DRAIN), cases[i / 2].attempts == 0);
        rig_fini(&rig);
    }
}

static void test_a_late_job_takes_the_trials_of_a_quicker_sweep(void **)
{
    struct rig rig;
    begin(&rig, NULL, SWEEP);
    hello(&rig, 1, "first", NULL);
    end_after(&rig, 1, "first", 55, END_EXITED);
    rig_submit(&rig, "sweep: 1\nname: quick\ncommand: 'true {n}'\nobjective: {metric: "
                     "acc, goal: max}\n"
                     "space: {n: {int: [0, 100]}}\nbudget: {trials: 2}\n");
    hello_late(&rig, 2, "late", 45);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(rig_count(&rig, TO_AGENT_DRAIN), 0);
        assert_int_equal(running_at(&rig, "late").sweep, 2);
        end_after(&rig, 2, "late", 1, END_EXITED);
    }
    assert_int_equal(rig_count(&rig, TO_AGENT_DRAIN), 1);
    rig_fini(&rig);
}

/* ---- why nothing is running ---- */

/* NULL: there is no reason. */
static void expect_wait(const struct rig *rig, const char *part)
{
    AUTO_FREE char *reason = engine_wait_reason(rig->engine, NULL, 1);
    if (part == NULL ? reason != NULL
                     : reason == NULL || strstr(reason, part) == NULL) {
        fail_msg("expected '%s', got '%s'", text_or(part, ""), text_or(reason, ""));
    }
}

static void test_the_reason_to_wait(void **)
{
    struct rig rig;
    size_t answered = 0;
    begin(&rig, "{kind: slurm}", SWEEP);
    serve(&rig, &answered, POOL_LOOK_MS_MIN + POOL_TICK_MS);
    expect_wait(&rig, "1 job of pool 'slurm' is pending, latest id 17: Priority");
    rig_advance(&rig, POOL_LOOK_MS_MAX);
    say(&rig, last_call(&rig, POOL_LOOK), false, "squeue: error");
    expect_wait(&rig, "cannot poll its jobs: squeue: error");
    hello(&rig, 1, "a", NULL);
    expect_wait(&rig, NULL);
    rig_advance_heard(&rig, 1, 179999);
    expect_wait(&rig, NULL);
    rig_advance(&rig, 1);
    expect_wait(&rig, "an agent is preparing");
    rig_started(&rig, 1, running_at(&rig, "a"), 1);
    expect_wait(&rig, NULL);
    rig_fini(&rig);
}

/* The earlier coordinator may have seen the job listed just before it crashed. */
static void test_a_refused_job_is_polled_twice_after_a_restart(void **)
{
    struct rig rig;
    size_t polls = 0;
    begin(&rig, "{kind: slurm, max_jobs: 1}", SWEEP);
    refuse(&rig);
    rig_restart(&rig);
    for (int i = 0; i < 100 && count_calls(&rig, POOL_ASK) == 0; i++) {
        if (count_calls(&rig, POOL_LOOK) > polls) {
            polls++;
            say(&rig, last_call(&rig, POOL_LOOK), true, "");
        }
        rig_advance(&rig, POOL_TICK_MS);
    }
    assert_int_equal(count_calls(&rig, POOL_ASK), 1);
    assert_int_equal(polls, 2);
    rig_fini(&rig);
}

static void test_the_first_agent_after_an_outage_takes_no_trial(void **)
{
    static const char *const pools[] = {
        "{kind: ssh, hosts: 'a,b', slots: 1}",
        "{kind: ssh, hosts: a, slots: 1}, {kind: ssh, name: b, hosts: b, slots: 1}"
    };
    for (size_t i = 0; i < ARRAY_LEN(pools); i++) {
        AUTO_FREE char *text =
            mem_printf(HEAD "budget: {trials: 2}\npools: [%s]\n", pools[i]);
        struct rig rig;
        size_t answered = 0;
        begin(&rig, NULL, text);
        serve(&rig, &answered, 0);
        hello(&rig, 3, "a", "winnow-00000000-1");
        serve(&rig, &answered, POOL_TICK_MS);
        hello(&rig, 4, "b", "winnow-00000000-2");
        struct attempt_key key = running_at(&rig, "b");
        rig_started(&rig, 4, key, 1);
        wait_beside_idle_agent(&rig, &answered,
                               "winnow-00000000-1\truns\t17\tunreachable\n"
                               "winnow-00000000-2\truns\t17\tunreachable\n",
                               (int64_t)24 * RIG_LEASE_MS);
        const struct trial *trial = engine_trial(rig.engine, key);
        assert_int_equal(trial->state, TRIAL_QUEUED);
        assert_true(pools_job(engine_pools(rig.engine), 2, NULL)->outage_warned);
        hello(&rig, 5, "a", "winnow-00000000-1");
        assert_int_equal(trial->state, TRIAL_RUNNING);
        assert_int_equal(trial->attempts, 1);
        wait_beside_idle_agent(&rig, &answered, "", RIG_LEASE_MS + 2000);
        assert_int_equal(trial->state, TRIAL_QUEUED);
        rig_fini(&rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_jobs_for_what_agents_have_no_room_for),
        TEST(test_jobs_for_as_many_points_as_there_are),
        TEST(test_no_jobs_for_points_that_are_asked_for),
        TEST(test_enough_agents_need_no_jobs),
        TEST(test_a_restart_neither_loses_nor_doubles),
        TEST(test_nothing_stays_when_sweeps_are_over),
        TEST(test_refusals_are_told),
        TEST(test_why_a_trial_waits),
        TEST(test_waiting_before_the_first_job),
        TEST(test_changed_setup_replaces_pending_jobs),
        TEST(test_jobs_change_places),
        TEST(test_a_files_pool_follows_it),
        TEST(test_a_pool_taken_out_of_the_file),
        TEST(test_a_files_pool_goes_with_the_sweep),
        TEST(test_a_sweep_that_drains_has_no_pool),
        TEST(test_what_people_say),
        TEST(test_a_files_pool_is_removed_there),
        TEST(test_a_whole_job_without_a_checkpoint),
        TEST(test_a_suspended_job_keeps_its_trial),
        TEST(test_jobs_for_fractions_of_a_gpu),
        TEST(test_trials_start_where_they_can_finish),
        TEST(test_a_late_job_takes_the_trials_of_a_quicker_sweep),
        TEST(test_the_reason_to_wait),
        TEST(test_a_refused_job_is_polled_twice_after_a_restart),
        TEST(test_the_first_agent_after_an_outage_takes_no_trial),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
