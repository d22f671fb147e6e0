/* SPDX-License-Identifier: Apache-2.0 */
/* events_taken.c – the parameters that a trial asked for, as a row of the event table.
 * Part of events.c. */
#include "store/events_internal.h"

void event_put_taken(const struct rec_taken *taken,
                     struct event_row *row,
                     struct strbuf *blob)
{
    row->number2 = taken->len;
    for (size_t i = 0; i < taken->len; i++) {
        blob_put_str(blob, taken->notes[i].name);
        blob_put_str(blob, taken->notes[i].value);
    }
}

void event_get_taken(struct stmt *row,
                     struct blob_reader *in,
                     struct event_scratch *scratch,
                     struct rec_taken *out)
{
    uint64_t len = col_u64(row, COL_NUMBER2);
    vec_reset(&scratch->tags);
    for (uint64_t i = 0; i < len && !in->bad; i++) {
        struct rec_note note = { .kind = NOTE_TAKEN };
        note.name = blob_get_str(in);
        note.value = blob_get_str(in);
        in->bad = in->bad || note.name == NULL || note.value == NULL;
        vec_push(&scratch->tags, note);
    }
    out->notes = scratch->tags.ptr;
    out->len = scratch->tags.len;
}
