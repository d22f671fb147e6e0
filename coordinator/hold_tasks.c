/* SPDX-License-Identifier: Apache-2.0 */
/* hold_tasks.c – queues tasks for a command, and passes its answers to the engine. */
#include "coordinator/hold_tasks.h"

#include "base/json_reader.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/notify/notify.h"
#include "coordinator/pool_jobs.h"

static bool takes_tasks(const struct coordinator *c, const struct hold *hold)
{
    return hold->tasks != NULL && c->phase == PHASE_RUN;
}

static void add_task(struct coordinator *c, struct hold *hold, json_t *task)
{
    json_push(hold->tasks, task);
    holds_respond(c, &hold->holder);
}

static json_t *words_json(char *const *words, size_t len)
{
    json_t *list = json_array();
    for (size_t i = 0; i < len; i++) {
        json_push(list, json_utf8(words[i]));
    }
    return list;
}

void hold_tasks_call(struct coordinator *c, uint64_t holder, struct pool_call *call)
{
    struct hold *hold = holds_acting_for(c, holder);
    if (!takes_tasks(c, hold)) {
        batch_system_call(c->batch_system, &hold->setting, call);
        return;
    }
    json_t *task = json_object_with("program", call->program);
    json_put_i64(task, "pool", call->pool);
    json_put(task, "words", words_json(call->words.ptr, call->words.len));
    json_put(task, "env", words_json(call->env.ptr, call->env.len));
    json_put(task, "setting", json_incref(hold->strings));
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&hold->calls, call);
    add_task(c, hold, task);
}

void hold_tasks_notify(struct coordinator *c, uint64_t holder, json_t *notice)
{
    struct hold *hold = holds_acting_for(c, holder);
    if (takes_tasks(c, hold)) {
        add_task(c, hold, json_pack("{s:o}", "notice", notice));
    } else {
        notifier_add_json(c->notifier, notice, hold->setting.shell);
        json_decref(notice);
    }
}

/* An answer to a call that was not given to this connection is dropped. */
static void
end_call(struct coordinator *c, struct hold *hold, struct pool_answer answer)
{
    for (size_t i = 0; i < hold->calls.len; i++) {
        struct pool_call *call = hold->calls.ptr[i];
        if (call->pool == answer.pool) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_remove_at(&hold->calls, i);
            answer.call = call->call;
            answer.jobs = call->jobs.ptr;
            answer.jobs_len = call->jobs.len;
            pool_jobs_step(c, &answer);
            pool_call_destroy(call);
            return;
        }
    }
}

void hold_tasks_report(struct coordinator *c, struct hold *hold, const json_t *report)
{
    const json_t *answers = json_object_get(report, "answers");
    hold->tasks = hold->tasks != NULL ? hold->tasks : json_array();
    while (hold->tasks_taken < json_int(report, "taken")
           && json_array_remove(hold->tasks, 0) == 0) {
        hold->tasks_taken++;
    }
    json_object_update(notifier_failures(c->notifier),
                       json_object_get(report, "failures"));
    for (size_t i = 0; i < json_array_size(answers); i++) {
        const json_t *row = json_array_get(answers, i);
        end_call(c, hold,
                 (struct pool_answer){ .pool = (uint32_t)json_int(row, "pool"),
                                       .ok = json_flag(row, "ok"),
                                       .features = (unsigned)json_int(row, "features"),
                                       .limited = json_flag(row, "limited"),
                                       .terminated = json_flag(row, "terminated"),
                                       .text = json_text(row, "text") });
    }
}

void hold_tasks_end_calls(struct coordinator *c, struct hold *hold)
{
    while (hold->calls.len > 0) {
        end_call(c, hold,
                 (struct pool_answer){ .pool = hold->calls.ptr[0]->pool,
                                       .terminated = true,
                                       .text = "the command was interrupted" });
    }
}

void hold_tasks_take_back(struct coordinator *c, struct hold *hold)
{
    for (size_t i = 0; i < json_array_size(hold->tasks); i++) {
        const json_t *notice =
            json_object_get(json_array_get(hold->tasks, i), "notice");
        if (notice != NULL) {
            notifier_add_json(c->notifier, notice, hold->setting.shell);
        }
    }
    json_array_clear(hold->tasks);
}
