/* SPDX-License-Identifier: Apache-2.0 */
/* live_warnings.c – polls the query `warnings`. Most warnings arise early, so the
 * interval grows with the time that the sweep has run. */
#include "client/reports/live_warnings.h"

#include "client/connection/where.h"

#define INTERVAL_MS_MIN 500
#define INTERVAL_MS_MAX (60 * MS_PER_S)
#define INTERVALS       8

void live_warnings_skip(struct live_warnings *live, const char *kind)
{
    live->reported = live->reported != NULL ? live->reported : json_object();
    json_put_bool(live->reported, kind, true);
}

static bool is_due(struct live_warnings *live, struct mono now)
{
    if (live->first.ns == 0) {
        live->first = now;
        live->last = now;
    }
    int64_t waited_ms = mono_diff_ms(now, live->last);
    return waited_ms >= INTERVAL_MS_MAX
           || (waited_ms >= INTERVAL_MS_MIN
               && waited_ms >= mono_diff_ms(now, live->first) / INTERVALS);
}

json_t *live_warnings_poll(struct live_warnings *live,
                           const char *home,
                           const char *sweep_id,
                           struct mono now)
{
    if (!is_due(live, now)) {
        return NULL;
    }
    live->last = now;
    return live_warnings_read(live, home, sweep_id);
}

json_t *
live_warnings_read(struct live_warnings *live, const char *home, const char *sweep_id)
{
    AUTO_JSON json_t *warnings = NULL;
    const struct where where = { .home = home };
    struct err err = {};
    if (where_ask(&where, "warnings", "sweep", sweep_id, &warnings, &err) != ERR_OK) {
        return NULL; /* the final report has them too */
    }
    json_t *texts = json_object();
    const char *kind = NULL;
    json_t *text = NULL;
    json_object_foreach(warnings, kind, text)
    {
        if (json_object_get(live->reported, kind) == NULL) {
            live_warnings_skip(live, kind);
            json_put(texts, kind, json_incref(text));
        }
    }
    return texts;
}

void live_warnings_fini(struct live_warnings *live)
{
    json_decref(live->reported);
}
