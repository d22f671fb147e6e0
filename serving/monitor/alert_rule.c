/* SPDX-License-Identifier: Apache-2.0 */
/* alert_rule.c – the state of each column between windows.
 *
 *   QUIET ─drift─► PENDING ─drift─► RAISED ─► ALERTING ─no drift─► QUIET
 *
 * Too few rows to tell are neither drift nor recovery. One change in the data often
 * moves several columns and begins within a window. So an alert takes in all columns
 * that drift in its window or in the next, although they would qualify only later. */
#include "serving/monitor/internal.h"

#include "base/base.h"
#include "base/json_reader.h"

enum {
    QUIET = '-',
    PENDING = 'p',
    RAISED = 'R',
    ALERTING = 'A'
};

static struct str flags_of(const char *state, const json_t *reference)
{
    const char *id = json_text(reference, "id");
    return str_from(text_has_head(state, id, ' ') ? state + strlen(id) + 1 : "");
}

/* Reports are sorted by gap, so states use the order of the reference. */
static json_t *positions_of(const json_t *reference)
{
    const json_t *columns = json_object_get(reference, "columns");
    json_t *positions = json_object();
    for (size_t i = 0; i < json_array_size(columns); i++) {
        json_put_i64(positions, json_text(json_array_get(columns, i), "name"),
                     (int64_t)i);
    }
    return positions;
}

static char next_flag(char flag, const json_t *column, bool follows_alert)
{
    const char *verdict = json_text(column, "verdict");
    if (strcmp(verdict, "no_drift") == 0 || strcmp(verdict, "partly_compared") == 0) {
        return QUIET;
    }
    if (flag == RAISED || flag == ALERTING) {
        return ALERTING;
    }
    if (strcmp(verdict, "drift") != 0) {
        return flag == PENDING ? PENDING : QUIET;
    }
    if (follows_alert) {
        return ALERTING;
    }
    bool is_large = json_num(column, "gap") > 2 * json_num(column, "limit");
    return flag == PENDING || is_large ? RAISED : PENDING;
}

char *alert_rule_step(const char *state, const json_t *reference, const json_t *report)
{
    if (strcmp(json_text(report, "reference"), json_text(reference, "id")) != 0) {
        return mem_strdup(state); /* without rows, only an older report may be left */
    }
    AUTO_JSON json_t *positions = positions_of(reference);
    const json_t *columns = json_object_get(report, "columns");
    const struct str before = flags_of(state, reference);
    const size_t len = json_array_size(json_object_get(reference, "columns"));
    AUTO_FREE char *flags = memset(mem_alloc(len + 1), QUIET, len);
    const bool follows_alert = str_chr(before, RAISED) < before.len;
    for (size_t i = 0; i < json_array_size(columns); i++) {
        const json_t *column = json_array_get(columns, i);
        size_t at = (size_t)json_int(positions, json_text(column, "name"));
        flags[at] = next_flag(str_at(before, at), column, follows_alert);
    }
    const bool is_raised = strchr(flags, RAISED) != NULL;
    for (size_t i = 0; is_raised && i < len; i++) {
        flags[i] = (char)(flags[i] == PENDING ? RAISED : flags[i]);
    }
    return mem_printf("%s %s", json_text(reference, "id"), flags);
}

void alert_rule_withdraw(char *state, const char *other, const json_t *reference)
{
    const struct str flags = flags_of(other, reference);
    const size_t len = flags_of(state, reference).len;
    char *own = state + strlen(state) - len;
    for (size_t i = 0; i < len; i++) {
        bool is_covered = str_at(flags, i) == RAISED || str_at(flags, i) == ALERTING;
        own[i] = (char)(own[i] == RAISED && is_covered ? ALERTING : own[i]);
    }
}

json_t *
alert_rule_raised(const char *state, const json_t *reference, const json_t *report)
{
    AUTO_JSON json_t *positions = positions_of(reference);
    const json_t *columns = json_object_get(report, "columns");
    const struct str flags = flags_of(state, reference);
    json_t *raised = json_array();
    for (size_t i = 0; i < json_array_size(columns); i++) {
        json_t *column = json_array_get(columns, i);
        size_t at = (size_t)json_int(positions, json_text(column, "name"));
        if (str_at(flags, at) == RAISED) {
            json_push(raised, json_incref(column));
        }
    }
    return raised;
}

size_t alert_rule_count(const char *state, const json_t *reference)
{
    const struct str flags = flags_of(state, reference);
    size_t count = 0;
    for (size_t i = 0; i < flags.len; i++) {
        count += flags.ptr[i] == RAISED || flags.ptr[i] == ALERTING;
    }
    return count;
}
