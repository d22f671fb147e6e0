/* SPDX-License-Identifier: Apache-2.0 */
/* secrets.c – masks events before the core sees them, so that no value reaches the
 * spool or the coordinator. Each sweep has its own mask: otherwise one sweep could
 * corrupt the metrics of another by naming a variable. */
#include "agent/internal.h"

#include "agent/agent_internal.h"

/* Leaves room for held attempts in a hello. */
#define NAMES_BYTES_MAX ((size_t)256 * 1024)

char *secrets_available(const char *const *environment)
{
    struct strbuf names = STRBUF_INIT(NAMES_BYTES_MAX);
    strbuf_addc(&names, ',');
    for (size_t i = 0; environment[i] != NULL; i++) {
        const char *entry = environment[i];
        size_t len = strcspn(entry, "=,");
        if (entry[len] == '=' && entry[len + 1] != '\0'
            && names.len + len < NAMES_BYTES_MAX) {
            strbuf_addf(&names, "%.*s,", (int)len, entry);
        }
    }
    return strbuf_take(&names);
}

static const struct sweep_file *file_of(const struct agent *agent,
                                        const struct agent_event *event)
{
    if (event->kind == AGENT_EV_PREPARATION) {
        const struct agent_ev_preparation *of = &event->as.preparation;
        return map_u64_get(&agent->sweeps, sweep_file_key(of->sweep, of->revision));
    }
    const struct trial *trial = map_u64_get(&agent->trials, event->serial);
    return trial != NULL ? trial->sweep : NULL;
}

static void replace(const struct sweep_file *file, const char **text, char **copy)
{
    *copy = secret_mask_text(&file->secrets, *text);
    *text = *copy;
}

void secrets_mask_event(const struct agent *agent,
                        struct agent_event *event,
                        struct masked_texts *texts)
{
    const struct sweep_file *file = file_of(agent, event);
    if (file == NULL || file->secrets.patterns.len == 0) {
        return;
    }
    if (event->kind == AGENT_EV_NOTE) {
        replace(file, &event->as.note.name, &texts->first);
        replace(file, &event->as.note.value, &texts->second);
    } else if (event->kind == AGENT_EV_EXITED) {
        replace(file, &event->as.exited.failure, &texts->first);
    } else if (event->kind == AGENT_EV_EXEC_FAILED) {
        replace(file, &event->as.exec_failed.cause, &texts->first);
    } else if (event->kind == AGENT_EV_PREPARATION) {
        replace(file, &event->as.preparation.cause, &texts->first);
    }
}

void masked_texts_fini(struct masked_texts *texts)
{
    mem_free(texts->first);
    mem_free(texts->second);
}

enum err_code
secrets_mask_request(const struct secret_mask *mask, json_t **args, struct err *err)
{
    AUTO_FREE char *text = mask->patterns.len > 0 ? json_dump_line(*args) : NULL;
    AUTO_FREE char *masked = secret_mask_text(mask, text);
    if (text == NULL || strcmp(text, masked) == 0) {
        return ERR_OK;
    }
    json_decref(mem_take(args));
    return json_parse(masked, strlen(masked), args, NULL) == ERR_OK
               ? ERR_OK
               : err_set(err, ERR_INVALID,
                         "the request contains a secret that cannot be masked");
}
