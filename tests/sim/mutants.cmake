# SPDX-License-Identifier: Apache-2.0
# Deliberately broken builds: each changes one place of one file, and the simulation must
# notice within 1,000 seeds. `from` must stand in the file exactly once; when the code
# there changes, adapt it here. Behind `to` there may be options of winnow-sim; mutants that
# few seeds catch start at such a seed, to save time.
set(mutants "")
macro(mutant name file from to)
  list(APPEND mutants ${name})
  set(mutant_${name}_file ${file})
  set(mutant_${name}_from "${from}")
  set(mutant_${name}_to "${to}")
  set(mutant_${name}_options ${ARGN})
endmacro()

mutant(ack_before_commit coordinator/engine/trials/engine_trial.c
  [==[    engine_send(effects, peer, message);
}

/* ---- recording it]==]
  [==[    engine_send(effects, peer, message);
    effects->list.ptr[effects->list.len - 1].after_commit = false;
}

/* ---- recording it]==])

mutant(tell_before_commit coordinator/engine/outbox.c
  [==[if (effect->after_commit) {]==]
  [==[if (effect->after_commit && effect->kind != FX_SEND) {]==])

mutant(commit_after_takeover store/journal/lease.c
  [==[    if (fsx_exists(new_path)) {]==]
  [==[    if (true) {]==] --store)

mutant(files_taken_again coordinator/engine/engine_model.c
  [==[    return receipt;]==]
  [==[    return 0;]==] --files)

mutant(receipts_ignored store/artifacts.c
  [==[    return db_changes(&store->db) > 0;]==]
  [==[    return true;]==] --files --store --seeds 30..1029)

mutant(audit_forgets_promotion store/query/audit.c
  [==[kind IN (6, 11, 12)]==]
  [==[kind IN (11, 12)]==] --files --store --populations)

mutant(no_dedupe coordinator/engine/trials/engine_trial.c
  [==[    if (last > live->seq) {]==]
  [==[    if (last <= live->seq) {
        live->seq = report->first_seq - 1;
    }
    if (last > live->seq) {]==])

mutant(no_fencing coordinator/engine/trials/engine_trial.c
  [==[return attempt != NULL && !attempt->suspect && attempt->number == key.attempt]==]
  [==[return attempt != NULL && (attempt->number == key.attempt || true)]==])

mutant(fence_not_marked coordinator/engine/trials/engine_trial.c
  [==[report->key.attempt != trial->newest),]==]
  [==[false),]==])

mutant(keep_superseded coordinator/engine/agents/engine_agent.c
  [==[verdict.verdict = VERDICT_STOP; /* superseded]==]
  [==[verdict.verdict = VERDICT_KEEP; /* superseded]==])

mutant(gap_acknowledged coordinator/engine/trials/engine_trial.c
  [==[        ack.seq = live->seq;
        ack.resend = true;]==]
  [==[]==])

mutant(skipped_requeue coordinator/engine/agents/engine_agent.c
  [==[                               agent->attempts.len));
    }
    requeue_all(engine, agent, effects);]==]
  [==[                               agent->attempts.len));
    }]==])

mutant(old_boots_live_on coordinator/engine/agents/engine_agent.c
  [==[if (attempt->boot < hello->boot &&]==]
  [==[if (attempt->boot < hello->boot && attempt->boot == 0 &&]==])

mutant(double_assignment coordinator/engine/schedule/sched.c
  [==[    engine_send_assign(trial->live, effects);]==]
  [==[    engine_send_assign(trial->live, effects);
    struct attempt copy = *trial->live;
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->peers, &pos, NULL, &item)) {
        if (item != trial->live->agent && trial->number % 8 == 5) {
            copy.agent = item;
            engine_send_assign(&copy, effects);
        }
    }]==])

mutant(double_start agent/engine/core_start.c
  [==[    if (map_u64_has(&core->by_key, packed) || map_u64_has(&core->done, packed)) {]==]
  [==[    if (map_u64_has(&core->by_key, packed)) {]==])

mutant(parallel_ignored coordinator/engine/schedule/demand.c
  [==[return parallel == 0 || sweep->occupying + sweep->promised < parallel;]==]
  [==[return parallel == 0 || sweep->occupying + sweep->promised < parallel + 1;]==])

mutant(user_slots_ignored coordinator/engine/schedule/demand.c
  [==[engine->user_slots > 0 ? engine->user_slots : UINT32_MAX;]==]
  [==[engine->user_slots > 0 ? engine->user_slots + 1 : UINT32_MAX;]==])

mutant(budget_overrun coordinator/engine/schedule/demand.c
  [==[uint64_t begun = sweep_begun(sweep);]==]
  [==[uint64_t begun = sweep_begun(sweep) - sweep->counts[TRIAL_RUNNING];]==])

mutant(cursor_forgotten coordinator/engine/apply/apply.c
  [==[sweep->cursor = created->cursor;]==]
  [==[sweep->cursor = engine->started ? created->cursor : 0;]==])

mutant(backoff_ignored coordinator/engine/schedule/backoff.c
  [==[if (base_ms == 0 || !backs_off(end)) {]==]
  [==[if (base_ms == 0 || !backs_off(end) || sweep->key == 1) {]==])

mutant(aside_ignored coordinator/engine/agents/quarantine.c
  [==[(((agent_is_avoided(agent) && !probe) || lacks != NULL)]==]
  [==[((lacks != NULL)]==])

mutant(points_not_replayed coordinator/engine/apply/apply_points.c
  [==[    for (size_t n = 0; n < points->names_len; n++) {
        if (strcmp(points->names[n], objective->metric) != 0) {]==]
  [==[    for (size_t n = points->first_seq % 3 == 0; n < points->names_len; n++) {
        if (strcmp(points->names[n], objective->metric) != 0) {]==])

mutant(grace_forgotten agent/engine/core_start.c
  [==[attempt->grace_ms = file->grace_ms;]==]
  [==[attempt->grace_ms = 0;]==])

mutant(slots_ignored agent/engine/core_start.c
  [==[while (core->occupied < core->config.slots && !list_is_empty(&core->queue)) {]==]
  [==[while (!list_is_empty(&core->queue)) {]==]
  --seeds 122..1121)

mutant(mark_without_seq store/query/replay.c
  [==[record.seq = stmt_u64(row);]==]
  [==[record.seq = stmt_u64(row) == 0;]==]
  --seeds 39..1038)

# With synchronous = OFF a reply leaves before the fsync: a loss of power shows it.
mutant(reply_before_fsync store/store.c
  [==[PRAGMA synchronous = FULL;]==]
  [==[PRAGMA synchronous = OFF;]==]
  --seeds 39..1038)

mutant(full_is_done store/apply.c
  [==[    enum err_code code = db_end(&store->db, err);]==]
  [==[    enum err_code code = db_end(&store->db, err);
    code = code == ERR_FULL ? ERR_OK : code;]==]
  --seeds 171..1170)

# In runs whose messages cross the network as bytes.
mutant(ack_read_wrongly proto/wire/attempt.c
  [==[    WIRE_READ(ACK_FIELDS, out, from);]==]
  [==[    WIRE_READ(ACK_FIELDS, out, from); out->seq += from->seq % 7 == 6;]==]
  --seeds 43..1042)

# Found by deriving every decision again at the end.
mutant(sampler_remembers samplers/fresh.c
  [==[        streams[i] = rng_stream(seed, trial, str_from(space->params[i].name), purpose);]==]
  [==[        static uint64_t calls;
        streams[i] = rng_stream(seed + calls++ / 64, trial,
                                str_from(space->params[i].name), purpose);]==])

mutant(edited_space_ignored coordinator/engine/engine_sweep.c
  [==[    if (sweep->queue_outside > 0) { /* an edited]==]
  [==[    if (sweep->queue_outside > UINT32_MAX - 1) { /* an edited]==])

mutant(lowered_budget_ignored coordinator/engine/schedule/sched.c
  [==[begun < budget || trial->retried]==]
  [==[begun < budget + 100 || trial->retried]==])

# What the simulation found once; it must find it again.
mutant(place_kept agent/engine/core_attempt.c
  [==[        place_shut(core, attempt); /* the coordinator]==]
  [==[        /* the coordinator]==]
  --seeds 137..1136)

mutant(superseded_hands_over agent/engine/core_attempt.c
  [==[if (!attempt->forgotten && !attempt->superseded) {]==]
  [==[if (!attempt->forgotten) {]==]
  --seeds 270..1269)

mutant(devices_ignored agent/engine/core_start.c
  [==[attempt->gpu_mask == 0 || devices_have_room(core, attempt);]==]
  [==[attempt->gpu_mask != 1 || devices_have_room(core, attempt);]==]
  --seeds 423..1422)

# All attempts that waited for a project fail, not one.
mutant(everybody_tells agent/engine/core_prepare.c
  [==[return told != NULL && !list_is_empty(&told->reports);]==]
  [==[return told != NULL && list_is_empty(&told->reports);]==])

# The history of several attempts.
mutant(joined_ignored coordinator/engine/curves/continuation.c
[==[if (joined != NULL && (joined->has_directory || trial->resumed)) {]==]
  [==[if (joined != NULL && trial->number % 2 == 9) {]==])

mutant(joined_beyond_first_step coordinator/engine/curves/joined.c
  [==[size_t below = walk->limited ? best_at(part, walk->limit) : part->best.len;]==]
  [==[size_t below = part->best.len;]==]
  --seeds 49..1048)

mutant(joined_over_fresh_start coordinator/engine/curves/joined.c
  [==[    if (!resumed) {]==]
  [==[    if (!resumed && attempt == 0) {]==]
  --seeds 28..1027)

mutant(joined_not_replayed store/query/replay.c
  [==[if (!live->over || live->joined) {]==]
  [==[if (!live->over) {]==]
  --seeds 49..1048)

mutant(late_points_not_joined coordinator/engine/apply/apply_attempt.c
  [==[if (record->kind == REC_POINTS && trial != NULL && trial->joined != NULL) {]==]
  [==[if (record->kind == REC_POINTS && trial != NULL && trial->joined == NULL) {]==])

mutant(checkpoint_gap_ignored coordinator/engine/curves/joined.c
  [==[    return distance(before->top_step, after->first_step) <= stride;]==]
  [==[    return distance(before->top_step, after->first_step) <= stride + 100;]==]
  --seeds 169..1168)

mutant(fresh_not_said coordinator/engine/schedule/sched.c
  [==[bool fresh = holder != NULL && holder != agent;]==]
  [==[bool fresh = holder != NULL && holder == agent;]==])

mutant(checkpoint_dropped_early coordinator/engine/trials/engine_trial.c
  [==[(trial_state_is_final(trial->state) && !may_continue)]==]
  [==[(!may_continue)]==])

# Trials that go on after a stop.
mutant(standby_files_dropped coordinator/engine/trials/engine_trial.c
  [==[(over && !stands_by)]==]
  [==[over]==])

mutant(promotion_unranked core/promote.c
  [==[if (entry->loss <= pass->now) {]==]
  [==[if (entry->loss <= pass->now || entry->trial % 5 == 4) {]==])

mutant(sweep_ends_too_soon coordinator/engine/trials/engine_promote.c
  [==[sweep_promotions(sweep)->now.len == 0]==]
  [==[sweep_promotions(sweep)->now.len <= 1]==])

# Early stopping.
mutant(stop_ignored coordinator/engine/trials/engine_stop.c
  [==[if (verdict_requests_stop(attempt, &verdict)) {]==]
  [==[if (verdict_requests_stop(attempt, &verdict) && trial->number % 4 != 3) {]==])

mutant(rung_not_recorded coordinator/engine/trials/engine_stop.c
  [==[i < verdict->reached_len; i++) {
        double loss]==]
  [==[i + (verdict->stop ? 1 : 0) < verdict->reached_len; i++) {
        double loss]==])

mutant(rung_forgotten coordinator/engine/trials/engine_stop.c
  [==[    rung_table_add(&trial->sweep->stopping.rungs, rung->key, entry);]==]
  [==[    if (rung->key.number != 1) {
        rung_table_add(&trial->sweep->stopping.rungs, rung->key, entry);
    }]==])

mutant(exit_loses_to_stop coordinator/engine/trials/engine_trial.c
  [==[        if (!was_stopped(attempt)) {]==]
  [==[        if (!was_stopped(attempt) && attempt->stop != STOP_PRUNED) {]==])

mutant(stop_loses_to_exit agent/engine/core_attempt.c
  [==[        && (ev->term_sent || ev->kill_sent || ev->signalled || ev->unknown)) {]==]
  [==[        && (ev->kill_sent || ev->signalled || ev->unknown)) {]==])

mutant(curves_not_brought_back coordinator/engine/trials/engine_stop.c
  [==[    for (size_t k = 0; k < stopping->all_finished.len; k++) {]==]
  [==[    for (size_t k = 1; k < stopping->all_finished.len; k++) {]==])

mutant(earlier_curves_not_brought_back coordinator/engine/trials/engine_stop.c
  [==[        for (size_t k = 0; k < parts; k++) {]==]
  [==[        for (size_t k = parts > 1 ? 1 : 0; k < parts; k++) {]==])

mutant(finished_parts_forgotten coordinator/engine/trials/engine_stop.c
  [==[    keep_parts(stopping, trial);]==]
  [==[    (void)keep_parts;]==])

mutant(late_points_judged coordinator/engine/apply/apply_points.c
  [==[return known ? record->seq - (is_made_up ? 1 : 0) : INT64_MAX;]==]
  [==[return known ? INT64_MAX : INT64_MAX;]==])

mutant(agents_stop_misdated agent/engine/core_limits.c
  [==[                                            .step = step,]==]
  [==[                                            .step = step + 1,]==])

mutant(agents_let_pass_ignored core/pruner.c
  [==[if (view->judged && rule->ops->limits != NULL && rule->children_len == 0) {]==]
  [==[if (view->judged && rule->ops->limits != NULL && rule->leaf > 9) {]==])

mutant(excluded_gets_work coordinator/engine/agents/quarantine.c
  [==[|| (lacks != NULL && lacks->excluded)]==]
  [==[|| (lacks != NULL && lacks->excluded && false)]==])

mutant(old_curve_judged coordinator/engine/trials/engine_stop.c
  [==[|| trial->curve_old || trial->curve == NULL) {]==]
  [==[|| trial->curve == NULL) {]==]
  --seeds 53..1052)

mutant(posted_answered_early coordinator/engine/trials/engine_posted.c
  [==[    vec_push(&engine->posted, posted);]==]
  [==[    vec_push(&engine->posted, posted);
    engine_reply(effects, event->token, ERR_OK, mem_strdup("{}"));]==])

# A batch system signals all processes of a job.
mutant(job_signal_ignored agent/engine/core_exit_grace.c
  [==[(ev->signalled || ev->unknown)]==]
  [==[(ev->unknown)]==])

mutant(killed_job_believed agent/engine/core_exit_grace.c
  [==[return killed]==]
  [==[return false]==])

mutant(copy_takes_over coordinator/engine/agents/engine_agent.c
  [==[return hello->boot == known->boot && known->pid != 0 && hello->pid != 0]==]
  [==[return hello->boot == known->boot && known->pid != 0 && hello->pid == 0]==])

mutant(neighbor_not_blamed coordinator/engine/agents/blame.c
  [==[SEEN_BUSY_GPU, BLAME_NEIGHBOR]==]
  [==[SEEN_BUSY_GPU, BLAME_POINT]==] --seeds 101..1100)

mutant(level_ignored coordinator/engine/schedule/gpus.c
  [==[return level - MIN_OF(level, crowd_on(agent, device));]==]
  [==[return level + 1 - MIN_OF(level + 1, crowd_on(agent, device));]==])

mutant(packed_failure_counts coordinator/engine/agents/blame.c
  [==[{ SEEN_SHARED_GPU, BLAME_NEIGHBOR }]==]
  [==[{ SEEN_SHARED_GPU, BLAME_POINT }]==])

mutant(due_pause_starts_trials coordinator/engine/schedule/demand.c
  [==[ && sweep->pause != PAUSE_AWAITS_RESULTS]==]
  [==[ && true]==] --seeds 141..1140)

# Failures cost no try at an agent that is quarantined, and only there.
mutant(failures_forgiven coordinator/engine/trials/engine_trial.c
  [==[(failed && attempt->agent->quarantined)]==]
  [==[(failed && attempt->agent->node->failures.len > 2)]==])

mutant(failures_aside_cost_tries coordinator/engine/trials/engine_trial.c
  [==[(failed && attempt->agent->quarantined)]==]
  [==[(failed && attempt->agent->quarantined && attempt->stop == STOP_CANCELLED)]==]
  --seeds 47..1046)

# Nor do they pause the sweep, while another agent can still tell whose fault they are.
mutant(doubted_failures_pause coordinator/engine/engine_sweep.c
  [==[        || !fails_too_often(sweep, failed - moving, ended - moving)
        || (]==]
  [==[        || (false && ]==]
  --seeds 2022..3021)

# Who is drained gets nothing new, also as a new process.
mutant(drained_gets_work coordinator/engine/schedule/placement.c
  [==[    return agent->leaving || agent->drained;]==]
  [==[    return agent->leaving;]==])

mutant(drain_ends_with_process coordinator/engine/apply/apply.c
  [==[    agent->boot = said->boot;]==]
  [==[    agent->boot = said->boot;
    agent->drained = false;]==])

# Jobs of a batch system.
mutant(job_asked_before_record coordinator/engine/schedule/engine_pool.c
  [==[.kind = FX_POOL, .after_commit = true,]==]
  [==[.kind = FX_POOL, .after_commit = false,]==] --jobs)

mutant(job_missed_once coordinator/pool/pool_response.c
  [==[#define MISSED_MAX 2u]==]
  [==[#define MISSED_MAX 1u]==] --jobs)

mutant(job_named_again coordinator/pool/pool.c
  [==[    note_numbers(pools, said->pool, said->job);]==]
  [==[    note_numbers(pools, said->pool, said->state == JOB_ENDED ? 0 : said->job);
    pools->next_job -= said->state == JOB_ENDED && said->job + 1 == pools->next_job;]==]
  --jobs)

mutant(job_not_given_back coordinator/pool/pool.c
  [==[        job->leaving = true;
        job = surplus_job(pool, now);]==]
  [==[        job = NULL;]==] --jobs)

mutant(job_refused_for_ever coordinator/pool/pool.c
  [==[(pool->proven ? POOL_FAILS_MAX : POOL_FAILS_FIRST);]==]
  [==[1000;]==] --jobs)

mutant(runs_judged_early coordinator/engine/trials/repeats.c
  [==[    if (tale.open > 0]==]
  [==[    if (tale.open > 1]==])

mutant(runs_judged_by_first coordinator/engine/trials/repeats.c
  [==[            values[len++] = run->value;]==]
  [==[            values[len++] = values[0];]==])

mutant(assigned_while_collecting coordinator/engine/engine.c
  [==[engine->collecting = event->as.collecting;]==]
  [==[engine->collecting = false;]==]
  --seeds 762..1761)

mutant(collected_not_adopted coordinator/engine/agents/engine_agent.c
  [==[    if (attempt->suspect) {
        engine_adopt(]==]
  [==[    if (false) {
        engine_adopt(]==]
  --seeds 30..1029)

mutant(held_twice coordinator/engine/schedule/holds.c
  [==[other->command != hold->command]==]
  [==[false]==] --commands)

mutant(agents_of_any_holder coordinator/engine/schedule/holds.c
  [==[return holder == engine->primary ? 0 : holder;]==]
  [==[return 0;]==] --commands)

mutant(adopter_keeps_sweep coordinator/engine/schedule/holds.c
  [==[sweep->holder != 0 && !sweep->is_adopted &&]==]
  [==[sweep->holder != 0 &&]==] --commands)

mutant(confirm_not_reserved coordinator/engine/commands/engine_confirm.c
  [==[steer->reserve &&]==]
  [==[false &&]==] --commands)

mutant(cell_keeps_labels coordinator/engine/cells.c
  [==[cell_is_current(cell) && strcmp(cell->cell, values) == 0]==]
  [==[cell_is_current(cell)]==] --matrix)

mutant(replaced_cell_runs_again core/spec/cell_match.c
  [==[if (stored != NULL && stored->same == NULL)]==]
  [==[if (stored != NULL && stored->same == NULL && stored->is_current)]==] --matrix)

# Hosts with outages.
mutant(first_agent_takes_all coordinator/engine/agents/returns.c
  [==[if (!may_end_outage || ]==]
  [==[if (may_end_outage || !may_end_outage || ]==] --hosts)

mutant(no_successor coordinator/pool/pool_response.c
  [==[if (needs_successor(pool, job, str_from(words))) {]==]
  [==[if (false) {]==] --hosts)

# A trial's saves, for winnow-sim-saves. The first six are rules that 0.6.0 had.
mutant(open_file_empties_the_trial agent/saves/engine/rollback.c
  [==[cut.scope = rewrites ? ROLLBACK_SAVE : cut.scope;]==]
  [==[cut.scope = rewrites || cut.scope != ROLLBACK_NOTHING ? ROLLBACK_SAVE : cut.scope;]==])

mutant(buffer_delays_snapshots agent/saves/engine/timing.c
  [==[has_paused && watch->seen.model_ns > file->model_ns;]==]
  [==[false;]==])

mutant(failed_link_is_ignored agent/saves/engine/saves.c
  [==[action->is_running && code != ERR_AGAIN]==]
  [==[false]==])

mutant(logs_do_not_follow agent/saves/engine/snapshots.c
  [==[newest.listing.files.len == 0]==]
  [==[save_summary_of(newest.listing.files).digest == 0]==])

mutant(unlisted_means_removed agent/saves/engine/rollback.c
  [==[(returns || live.is_incomplete)]==]
  [==[returns]==])

mutant(snapshots_fill_the_disk agent/saves/engine/running.c
  [==[event->free_bytes >= needed]==]
  [==[true]==])

mutant(cut_save_is_stored agent/saves/engine/settling.c
  [==[.files = rollback->restored]==]
  [==[.files = { 0 }]==])

mutant(outdated_snapshot_replaces_saves agent/saves/engine/settling.c
  [==[saves->marks.gap != GAP_AFTER_NEWEST || !cut.has_new_model]==]
  [==[true]==])

mutant(fallback_drops_snapshots agent/saves/engine/settling.c
  [==[snapshots_drop_between(saves, saves->inherited, UINT64_MAX);]==]
  [==[snapshots_go_back(saves, saves->start.snapshot);]==])

mutant(failed_start_discards_progress agent/saves/engine/settling.c
  [==[is_last && had_error &&]==]
  [==[is_last && !had_error &&]==])

mutant(best_save_is_any_save agent/saves/engine/best_save.c
  [==[choice.report == best]==]
  [==[choice.file != nullptr]==])

mutant(records_are_no_progress agent/saves/engine/running.c
  [==[now->work_bytes > first->work_bytes]==]
  [==[false]==])

mutant(rewind_is_not_marked agent/saves/engine/settling.c
  [==[saves->marks.is_rewinding = true;]==]
  [==[]==])

mutant(source_does_not_wait coordinator/engine/trials/population.c
  [==[found = is_new_copy(copy, trial) &&]==]
  [==[found = false &&]==] --populations)

mutant(best_members_are_replaced coordinator/engine/trials/ranking.c
  [==[return loss_of(x) < loss_of(y) ? -1 : 1;]==]
  [==[return loss_of(x) < loss_of(y) ? 1 : -1;]==] --populations)

# Returns and prefetching.
mutant(newest_attempt_wins coordinator/engine/agents/returns.c
  [==[return held->ended || own >= common + theirs + theirs / 10;]==]
  [==[return false && held->ended && own >= common + theirs;]==])

mutant(no_recall_for_idle_agents coordinator/engine/schedule/prefetch.c
  [==[i < waiting.len && i < idle]==]
  [==[i < waiting.len && false]==] --without all)
