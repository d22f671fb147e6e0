/* SPDX-License-Identifier: Apache-2.0 */
/* query_events.c – the `events` query: the events of a home, in order, after a given
 * id. Ids ascend and are committed in order, so a client can continue without gaps. */
#include "store/query/query.h"

#include "store/events_internal.h"
#include "store/track/audit/audit.h"

#define EVENTS_LIMIT_DEFAULT 1000

static void put_place(json_t *event, struct stmt *row, const struct record *record)
{
    enum {
        COL_SWEEP_NAME = 19
    };
    json_put_i64(event, "id", col_i64(row, 0));
    put_col_text(event, "sweep", row, COL_SWEEP_NAME);
    if (record->run_key != 0 && record->kind != REC_SWEEP_CREATED
        && record->kind != REC_SWEEP_STATE && record->kind != REC_SWEEP_EDITED) {
        json_put_i64(event, "trial", record->key.trial);
    }
}

/* The entry of the audit log, whose own id becomes `entry`. */
static json_t *registry_event(struct stmt *row)
{
    json_t *event = audit_get(row->db, col_i64(row, COL_NUMBER));
    event = event != NULL ? event : json_object();
    json_put_i64(event, "entry", col_i64(row, COL_NUMBER));
    json_put_i64(event, "id", col_i64(row, COL_ID));
    json_put_str(event, "kind", "registry");
    return event;
}

/* Gives the last one's number, or what it was. */
static int64_t push_events(struct stmt *row, json_t *events, int64_t last)
{
    struct event_scratch scratch = {};
    struct record record;
    while (events_next(row, &scratch, &record)) {
        if (col_i64(row, COL_KIND) == EVENT_REGISTRY) {
            json_push(events, registry_event(row));
        } else {
            json_t *event = history_event(row, &record);
            put_place(event, row, &record);
            json_push(events, event);
        }
        last = col_i64(row, 0);
    }
    event_scratch_fini(&scratch);
    return last;
}

json_t *query_events(struct store_reader *reader, struct json_reader *args)
{
    const char *sweep = NULL;
    const char *name = NULL;
    int64_t limit = EVENTS_LIMIT_DEFAULT;
    int64_t last = -1;
    json_read_opt_i64(args, "after", &last);
    json_read_opt_str(args, "sweep", &sweep);
    json_read_opt_str(args, "name", &name);
    json_read_opt_i64(args, "limit", &limit);
    AUTO_REF struct ref ref = ref_find_sweep(reader, sweep);
    json_t *result = json_object();
    json_t *events = put_array(result, "events");
    if (last < 0) {
        last = stmt_i64(stmt_use(&reader->db, SQL_EVENT_LAST_VISIBLE), 0);
    } else {
        struct stmt *row = stmt_use(&reader->db, SQL_EVENTS_AFTER);
        bind_i64(row, last);
        bind_u64(row, ref.run);
        bind_i64(row, limit);
        bind_text(row, name);
        last = push_events(row, events, last);
    }
    json_put_i64(result, "last", last);
    return result;
}
