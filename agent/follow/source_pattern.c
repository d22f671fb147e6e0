/* SPDX-License-Identifier: Apache-2.0 */
/* source_pattern.c – expands the trial's variables in the path of a metric source. */
#include "agent/follow/internal.h"

#include "base/sys/log.h"

static void add_escaped(struct strbuf *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (strchr("*?[]\\", *text) != NULL) {
            strbuf_addc(out, '\\');
        }
        strbuf_addc(out, *text);
    }
}

char *source_pattern(const struct follow_config *config, const char *text)
{
    struct strbuf out = STRBUF_INIT(PATH_BYTES_MAX);
    bool fits = true;
    for (const char *at = text; *at != '\0' && fits;) {
        size_t len = at[0] == '$' ? 1 : 0;
        while (len > 0
               && ((at[len] >= 'A' && at[len] <= 'Z') || at[len] == '_'
                   || (at[len] >= '0' && at[len] <= '9'))) {
            len++;
        }
        const char *value =
            len > 0 ? config->variable(config->ctx, str_from_n(at + 1, len - 1)) : NULL;
        if (at == text && text_or(value, text)[0] != '/') {
            add_escaped(&out, config->work_dir);
            strbuf_addc(&out, '/');
        }
        if (len > 0) {
            fits = value != NULL && strstr(value, "..") == NULL;
            add_escaped(&out, value != NULL ? value : "");
            at += len;
        } else {
            strbuf_addc(&out, *at++);
        }
    }
    if (!fits || out.toobig) {
        log_warn("metrics.path_refused", "path=%s", text);
        strbuf_fini(&out);
        return NULL;
    }
    return strbuf_take(&out);
}
