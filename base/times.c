/* SPDX-License-Identifier: Apache-2.0 */
/* times.c – text of times and spans.
 * Owns nothing. Knows the Gregorian calendar (so that the pure core needs no <time.h>).
 * Does not know time zones: all text is UTC. */
#include "base/times.h"

#include "base/assert.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    MS_PER_DAY = 86400000,
    DAYS_PER_400_YEARS = 146097
};

/* 0000-01-01 and 9999-12-31T23:59:59.999 in ms since 1970. */
#define WALL_MS_MIN (INT64_C(-719528) * MS_PER_DAY)
#define WALL_MS_MAX (INT64_C(2932897) * MS_PER_DAY - 1)

struct date {
    int64_t year;
    int64_t month; /* 1 to 12 */
    int64_t day;   /* 1 to 31 */
};

/* Days since 0000-03-01: with the year starting in March the leap day comes last, and
 * the month follows from the day of the year by a linear formula. */
static struct date date_of_days(int64_t days)
{
    int64_t era = days / DAYS_PER_400_YEARS;
    int64_t day_of_era = days % DAYS_PER_400_YEARS;
    int64_t year_of_era =
        (day_of_era - day_of_era / 1460 + day_of_era / 36524 - day_of_era / 146096)
        / 365;
    int64_t day_of_year =
        day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    int64_t march_month = (5 * day_of_year + 2) / 153;
    int64_t month = march_month < 10 ? march_month + 3 : march_month - 9;
    return (struct date){
        .year = era * 400 + year_of_era + (month <= 2 ? 1 : 0),
        .month = month,
        .day = day_of_year - (153 * march_month + 2) / 5 + 1,
    };
}

size_t wall_format_iso(struct wall t, char text[NUM_TEXT_SIZE])
{
    int64_t ms = MAX_OF(WALL_MS_MIN, t.ms);
    ms = MIN_OF(WALL_MS_MAX, ms);
    /* Shifted by whole 400-year eras so that all divisions are of positive numbers. */
    int64_t shifted = ms + (INT64_C(719468) + DAYS_PER_400_YEARS) * MS_PER_DAY;
    struct date date = date_of_days(shifted / MS_PER_DAY);
    int64_t of_day = shifted % MS_PER_DAY;
    int n = snprintf(text, NUM_TEXT_SIZE,
                     "%04" PRId64 "-%02" PRId64 "-%02" PRId64 "T%02" PRId64
                     ":%02" PRId64 ":%02" PRId64 ".%03" PRId64 "Z",
                     date.year - 400, date.month, date.day, of_day / 3600000,
                     of_day / 60000 % 60, of_day / 1000 % 60, of_day % 1000);
    ASSERT(n == 24);
    return (size_t)n;
}

/* Days since 1970-01-01; the inverse of date_of_days. */
static int64_t days_of_date(struct date date)
{
    int64_t year = date.year + 400 - (date.month <= 2 ? 1 : 0);
    int64_t march_month = (date.month + 9) % 12;
    return 365 * year + year / 4 - year / 100 + year / 400 + (153 * march_month + 2) / 5
           + date.day - 1 - 719468 - DAYS_PER_400_YEARS;
}

static bool skip_char(struct str *rest, char c)
{
    bool found = rest->len > 0 && rest->ptr[0] == c;
    *rest = str_sub(*rest, found ? 1 : 0, rest->len);
    return found;
}

/* Takes exactly `len` digits whose value is at most `max`. */
static bool take_digits(struct str *rest, size_t len, int64_t max, int64_t *out)
{
    int64_t value = 0;
    for (size_t i = 0; i < len; i++) {
        if (i >= rest->len || rest->ptr[i] < '0' || rest->ptr[i] > '9') {
            return false;
        }
        value = value * 10 + (rest->ptr[i] - '0');
    }
    *rest = str_sub(*rest, len, rest->len);
    *out = value;
    return value <= max;
}

static bool parse_zone(struct str text, int64_t *minutes_out)
{
    int64_t hours = 0;
    int64_t minutes = 0;
    bool west = skip_char(&text, '-');
    if (!west && !skip_char(&text, '+')) {
        *minutes_out = 0;
        return text.len == 0 || str_eq_c(text, "Z") || str_eq_c(text, "UTC");
    }
    bool valid = take_digits(&text, 2, 23, &hours);
    if (skip_char(&text, ':') || text.len > 0) {
        valid = valid && take_digits(&text, 2, 59, &minutes);
    }
    *minutes_out = (west ? -1 : 1) * (hours * 60 + minutes);
    return valid && text.len == 0;
}

bool wall_parse_iso(struct str text, struct wall *out)
{
    static const struct {
        size_t len;
        int64_t min, max;
        char before;
    } fields[] = { { 4, 0, 9999, '\0' }, { 2, 1, 12, '-' }, { 2, 1, 31, '-' },
                   { 2, 0, 23, 'T' },    { 2, 0, 59, ':' }, { 2, 0, 60, ':' } };
    int64_t values[ARRAY_LEN(fields)] = {};
    int64_t digit = 0;
    int64_t zone_minutes = 0;
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        bool separated = i == 0 || skip_char(&text, fields[i].before)
                         || (fields[i].before == 'T' && skip_char(&text, ' '));
        if (!separated || !take_digits(&text, fields[i].len, fields[i].max, &values[i])
            || values[i] < fields[i].min) {
            return false;
        }
    }
    bool in_fraction = skip_char(&text, '.');
    while (in_fraction) {
        in_fraction = take_digits(&text, 1, 9, &digit);
    }
    if (!parse_zone(str_trim(text), &zone_minutes)) {
        return false;
    }
    int64_t days = days_of_date((struct date){ values[0], values[1], values[2] });
    int64_t minutes = (days * 24 + values[3]) * 60 + values[4] - zone_minutes;
    out->ms = (minutes * 60 + values[5]) * MS_PER_S;
    return true;
}

size_t times_format_span(int64_t ms, char text[NUM_TEXT_SIZE])
{
    int64_t s = ms / MS_PER_S;
    int n = 0;
    if (ms < MS_PER_S) {
        n = snprintf(text, NUM_TEXT_SIZE, "%" PRId64 "ms", ms);
    } else if (s < 60) {
        int64_t tenths = ms % MS_PER_S / 100;
        n = snprintf(text, NUM_TEXT_SIZE, "%" PRId64 ".%" PRId64 "s", s, tenths);
    } else if (s < 3600) {
        n = snprintf(text, NUM_TEXT_SIZE, "%" PRId64 "m%02" PRId64 "s", s / 60, s % 60);
    } else if (s < 86400) {
        n = snprintf(text, NUM_TEXT_SIZE, "%" PRId64 "h%02" PRId64 "m", s / 3600,
                     s / 60 % 60);
    } else {
        n = snprintf(text, NUM_TEXT_SIZE, "%" PRId64 "d%02" PRId64 "h", s / 86400,
                     s / 3600 % 24);
    }
    ASSERT(n > 0);
    ASSERT(n < NUM_TEXT_SIZE);
    return (size_t)n;
}
