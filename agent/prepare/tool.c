/* SPDX-License-Identifier: Apache-2.0 */
/* tool.c – runs a program for the agent itself.
 * Owns the attempt at the helper. Knows the helper's payload and news. Does not know
 * what the program does. */
#include "agent/prepare/tool.h"

#include <string.h>

#include "agent/helper/protocol.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "core/spec/environment.h"

static void on_news(struct helper_attempt *process, const struct helper_news *news)
{
    struct tool *tool = container_of(process, struct tool, process);
    struct err err = {};
    switch (news->outcome) {
    case HELPER_OUTCOME_STARTED:
    case HELPER_OUTCOME_USAGE:
        return;
    case HELPER_OUTCOME_EXEC_FAILED:
        (void)err_set_errno(&err, news->error, "cannot execute '%s'", tool->name);
        break;
    case HELPER_OUTCOME_ENDED:
        if (news->signal != 0) {
            (void)err_set(&err, ERR_IO, "'%s' was ended by signal %u", tool->name,
                          news->signal);
        } else if (news->exit_code != 0) {
            (void)err_set(&err, ERR_IO, "'%s' failed with exit status %d", tool->name,
                          (int)news->exit_code);
        }
        break;
    case HELPER_OUTCOME_UNKNOWN:
        (void)err_set(&err, ERR_IO, "'%s' was killed", tool->name);
        break;
    }
    mem_free(mem_take(&tool->name));
    tool->done(tool, err.code, &err);
}

void tool_init(struct tool *tool)
{
    *tool = (struct tool){};
    helper_attempt_init(&tool->process);
}

static void add_text(struct strbuf *payload, const char *text)
{
    strbuf_add(payload, text, strlen(text) + 1);
}

/* Of two entries with one name, C takes the first and shells the last. */
static bool is_replaced(const struct env_texts *own, struct str entry)
{
    struct str head = str_sub(entry, 0, str_chr(entry, '=') + 1);
    bool found = false;
    for (size_t i = 0; own != NULL && i < own->len && !found; i++) {
        found = str_starts(str_from(own->items[i]), head);
    }
    return found;
}

enum err_code tool_start(struct tool *tool,
                         const struct tool_host *host,
                         const struct tool_command *command,
                         tool_done_fn done,
                         struct err *err)
{
    ASSERT(!tool_is_running(tool));
    AUTO_STRBUF struct strbuf payload = STRBUF_INIT((size_t)HELPER_PAYLOAD_MAX);
    uint32_t envc = 0;
    add_text(&payload, command->dir);
    for (size_t i = 0; i < command->len; i++) {
        add_text(&payload, command->words[i]);
    }
    for (size_t i = 0; command->env != NULL && i < command->env->len; i++) {
        add_text(&payload, command->env->items[i]);
        envc++;
    }
    struct str rest = host->env;
    for (struct str entry; str_split_next(&rest, '\0', &entry);) {
        if (entry.len > 0 && !is_replaced(command->env, entry)) {
            add_text(&payload, entry.ptr);
            envc++;
        }
    }
    if (payload.toobig) {
        return err_set(err, ERR_TOOBIG, "the command of '%s' is too long",
                       command->name);
    }
    struct helper_request request = { .grace_ms = 0,
                                      .payload = payload.ptr,
                                      .payload_len = payload.len,
                                      .argc = (uint32_t)command->len,
                                      .envc = envc,
                                      .stdout_fd = command->stdout_fd,
                                      .stderr_fd = command->stderr_fd,
                                      .group_fd = -1 };
    tool->done = done;
    tool->name = mem_strdup(command->name);
    enum err_code code =
        helper_attempt_start(host->helper, &tool->process, &request, on_news, err);
    if (code != ERR_OK) {
        mem_free(mem_take(&tool->name));
    }
    return code;
}

bool tool_is_running(const struct tool *tool)
{
    return helper_attempt_is_open(&tool->process);
}

void tool_kill(struct tool *tool)
{
    helper_attempt_kill(&tool->process);
}

void tool_close(struct tool *tool)
{
    helper_attempt_close(&tool->process);
    mem_free(mem_take(&tool->name));
}
