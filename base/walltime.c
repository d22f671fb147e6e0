/* SPDX-License-Identifier: Apache-2.0 */
/* walltime.c – parses [DAYS-]HOURS:MINUTES:SECONDS. */
#include "base/walltime.h"

#include "base/base.h"
#include "base/times.h"

/* Of each field, so that the sum cannot overflow. */
#define FIELD_MAX 1000000000u

static bool add_field(struct str text, int64_t unit_s, int64_t *seconds)
{
    uint64_t value = 0;
    if (num_parse_u64(text, &value) != ERR_OK || value > FIELD_MAX) {
        return false;
    }
    *seconds += (int64_t)value * unit_s;
    return true;
}

int64_t walltime_ms(struct str text)
{
    static const int64_t units_s[] = { 3600, 60, 1 };
    int64_t seconds = 0;
    size_t fields = 0;
    struct str field;
    size_t dash = str_chr(text, '-');
    bool has_days = dash < text.len;
    if (has_days && !add_field(str_sub(text, 0, dash), 86400, &seconds)) {
        return 0;
    }
    struct str rest = has_days ? str_sub(text, dash + 1, text.len) : text;
    while (str_split_next(&rest, ':', &field)) {
        if (fields == ARRAY_LEN(units_s)
            || !add_field(field, units_s[fields], &seconds)) {
            return 0;
        }
        fields++;
    }
    return fields >= (has_days ? 1 : ARRAY_LEN(units_s)) ? seconds * MS_PER_S : 0;
}
