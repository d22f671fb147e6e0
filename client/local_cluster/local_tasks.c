/* SPDX-License-Identifier: Apache-2.0 */
/* local_tasks.c – runs the pool programs and sends the notifications of a command's
 * sweeps. coordinator/hold_tasks.h describes the messages. */
#include "client/local_cluster/local_cluster.h"

#include "base/json_reader.h"
#include "base/sys/log.h"
#include "coordinator/batch_system.h"
#include "coordinator/notify/notify.h"

static void on_answer(void *ctx, const struct pool_answer *answer)
{
    struct local_workers *self = ctx;
    json_t *row = json_object_with("text", answer->text);
    json_put_i64(row, "pool", answer->pool);
    json_put_bool(row, "ok", answer->ok);
    json_put_bool(row, "limited", answer->limited);
    json_put_bool(row, "terminated", answer->terminated);
    json_put_i64(row, "features", answer->features);
    json_push(self->tasks.answers, row);
    self->tasks.calls--;
    local_workers_poll_now(self);
}

static void on_delivery_error(void *ctx, const char *target, const char *words)
{
    const struct local_workers *self = ctx;
    AUTO_FREE char *fields = notice_failure_fields(target, words);
    if (self->config.before_output != NULL) {
        self->config.before_output(self->config.ctx);
    }
    log_warn("not_notified", "%s", fields);
}

static void on_closed(void *ctx)
{
    (void)ctx; /* the loop ends with their handles */
}

static void open_batch_system(struct local_workers *self)
{
    self->tasks.batch_system =
        batch_system_create(&(struct batch_system_config){ .loop = &self->loop,
                                                           .on_response = on_answer,
                                                           .ctx = self,
                                                           .own_session = true });
}

void local_tasks_open(struct local_workers *self)
{
    open_batch_system(self);
    self->tasks.notifier =
        notifier_create(&(struct notifier_config){ .loop = &self->loop,
                                                   .home = self->config.attachment.home,
                                                   .on_error = on_delivery_error,
                                                   .ctx = self });
    self->tasks.failures = json_incref(notifier_failures(self->tasks.notifier));
    self->tasks.answers = json_array();
}

json_t *local_tasks_report(struct local_workers *self)
{
    json_t *report = json_object();
    json_put_i64(report, "taken", self->tasks.taken);
    json_put(report, "answers", self->tasks.answers);
    json_put(report, "failures", json_deep_copy(self->tasks.failures));
    self->tasks.answers = json_array();
    return report;
}

static void start_call(struct local_workers *self, const json_t *task)
{
    const struct pool_setting setting =
        pool_setting_read(json_object_get(task, "setting"));
    const json_t *words = json_object_get(task, "words");
    const json_t *env = json_object_get(task, "env");
    struct pool_call *call = mem_alloc(sizeof *call);
    call->pool = (uint32_t)json_int(task, "pool");
    call->program = mem_strdup(json_text(task, "program"));
    for (size_t i = 0; i < json_array_size(words); i++) {
        vec_push(&call->words, mem_strdup(json_string_value(json_array_get(words, i))));
    }
    for (size_t i = 0; i < json_array_size(env); i++) {
        vec_push(&call->env, mem_strdup(json_string_value(json_array_get(env, i))));
    }
    self->tasks.calls++;
    batch_system_call(self->tasks.batch_system, &setting, call);
}

static void take_tasks(struct local_workers *self, const json_t *response)
{
    const json_t *tasks = json_object_get(response, "tasks");
    for (size_t i = 0; i < json_array_size(tasks); i++) {
        const json_t *task = json_array_get(tasks, i);
        const json_t *notice = json_object_get(task, "notice");
        if (notice != NULL) {
            notifier_add_json(self->tasks.notifier, notice, STR_LIT(""));
        } else if (!self->is_closed) {
            start_call(self, task);
        }
        self->tasks.taken++;
    }
}

void local_tasks_take(struct local_workers *self, bool is_new_connection)
{
    if (is_new_connection) { /* nobody waits for the answers of the last one */
        batch_system_close(self->tasks.batch_system, on_closed, NULL);
        open_batch_system(self);
        json_array_clear(self->tasks.answers);
        self->tasks.taken = self->tasks.calls = 0;
    }
    take_tasks(self, self->status);
}

/* NULL: the coordinator does not respond, or is not the one that gave the tasks. */
static json_t *send_report(struct local_workers *self)
{
    struct attachment_state state = attachment_state(self->attachment);
    AUTO_JSON json_t *args = json_object_with("do", "report");
    json_t *response = NULL;
    json_put(args, "report", local_tasks_report(self));
    if (state.connections == self->connections) {
        IGNORE_ERR(attachment_send_last(self->attachment, args, &response),
                   "the coordinator takes its tasks back");
    }
    return response;
}

static void on_notifier_closed(void *ctx)
{
    struct local_workers *self = ctx;
    if (self->tasks.owes_report) {
        json_decref(send_report(self));
    }
    json_cleanup(&self->tasks.answers);
    json_cleanup(&self->tasks.failures);
}

/* The response that showed a sweep's end may have been made before its notification. */
void local_tasks_close(struct local_workers *self)
{
    AUTO_JSON json_t *response = send_report(self);
    take_tasks(self, response);
    self->tasks.owes_report = response != NULL && self->tasks.taken > 0;
    batch_system_close(self->tasks.batch_system, on_closed, NULL);
    notifier_close(self->tasks.notifier, on_notifier_closed, self);
}
