/* SPDX-License-Identifier: Apache-2.0 */
/* events_stop.c – stops and rungs as rows of the event table. Part of events.c. */
#include "store/events_internal.h"

/* Bits 32, 16 and 0: rule, bracket, number. */
static uint64_t pack_rung(struct rung_key key)
{
    return (uint64_t)key.leaf << 32 | (uint64_t)key.bracket << 16 | key.number;
}

static struct rung_key unpack_rung(uint64_t packed)
{
    return (struct rung_key){ .leaf = (uint16_t)(packed >> 32),
                              .bracket = (uint16_t)(packed >> 16),
                              .number = (uint16_t)packed };
}

void event_put_stop(const struct rec_stop_requested *stop,
                    struct event_row *row,
                    struct strbuf *blob)
{
    row->reason = (int64_t)stop->reason;
    row->flags =
        flag(stop->by_agent, EVENT_BY_AGENT) | flag(stop->judged, EVENT_JUDGED);
    if (stop->verdict.rule == NULL) {
        return;
    }
    row->number = (uint64_t)stop->verdict.step;
    row->number2 = stop->verdict.compared;
    row->value = stop->verdict.value;
    blob_put_str(blob, stop->verdict.rule);
    blob_put_i64(blob, stop->verdict.rung);
    blob_put_f64s(blob, &stop->verdict.threshold, 1);
    if (stop->verdict.has_forecast) {
        blob_put_f64s(blob, &stop->verdict.forecast, 1);
    }
}

void event_put_rung(const struct rec_rung *rung, struct event_row *row)
{
    row->number = (uint64_t)rung->step;
    row->number2 = pack_rung(rung->key);
    row->value = rung->value;
    row->flags = flag(rung->by_agent, EVENT_BY_AGENT);
}

void event_get_stop(struct stmt *row,
                    struct blob_reader *in,
                    struct rec_stop_requested *out)
{
    out->reason = (enum stop_reason)col_u32(row, COL_REASON);
    out->by_agent = has_flag(row, EVENT_BY_AGENT);
    out->judged = has_flag(row, EVENT_JUDGED);
    if (in->len == 0) {
        return; /* no rule */
    }
    out->verdict.step = col_i64(row, COL_NUMBER);
    out->verdict.compared = (uint32_t)col_u64(row, COL_NUMBER2);
    out->verdict.value = col_f64(row, COL_VALUE);
    out->verdict.rule = blob_get_str(in);
    out->verdict.rung = (int32_t)blob_get_i64(in);
    out->verdict.threshold = blob_get_f64(in);
    out->verdict.has_forecast = in->at < in->len;
    out->verdict.forecast = out->verdict.has_forecast ? blob_get_f64(in) : 0;
}

void event_get_rung(struct stmt *row, struct rec_rung *out)
{
    out->step = col_i64(row, COL_NUMBER);
    out->key = unpack_rung(col_u64(row, COL_NUMBER2));
    out->value = col_f64(row, COL_VALUE);
    out->by_agent = has_flag(row, EVENT_BY_AGENT);
}
