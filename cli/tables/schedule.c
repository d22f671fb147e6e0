/* SPDX-License-Identifier: Apache-2.0 */
/* schedule.c – lists a copy's ancestors by the step from which each trained. */
#include "cli/tables/schedule.h"

#include "base/json_reader.h"
#include "cli/io/output.h"

void schedule_print(const json_t *trial, struct strbuf *out)
{
    static const struct output_column columns[] = {
        { "first_step", "from step", OUTPUT_TEXT },
        { "trial", "trial", OUTPUT_TEXT },
        { "params.*", "", OUTPUT_TEXT },
    };
    const json_t *members = json_object_get(trial, "schedule");
    AUTO_JSON json_t *rows = json_array();
    long long until = INT64_MAX;
    /* A copy of an older save has repeated the steps of its source. */
    for (size_t i = json_array_size(members); i-- > 0;) {
        json_t *member = json_array_get(members, i);
        if (json_object_get(member, "first_step") != NULL
            && json_int(member, "first_step") < until) {
            until = json_int(member, "first_step");
            IGNORE_ERR(json_array_insert(rows, 0, member), "the index is valid");
        }
    }
    if (json_array_size(rows) > 0) {
        strbuf_adds(out, "\nschedule\n");
        output_rows(rows, columns, ARRAY_LEN(columns), OUTPUT_TABLE, output_width(),
                    out);
    }
}
