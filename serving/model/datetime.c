/* SPDX-License-Identifier: Apache-2.0 */
/* datetime.c – parses and formats dates; base/times.h handles the time of day. */
#include "serving/model/model.h"

#include "base/times.h"

#define S_PER_DAY     INT64_C(86400)
#define NS_PER_S      INT64_C(1000000000)
#define NS_DIGITS     9u
#define SECONDS_CHARS (sizeof "2026-01-02T03:04:05" - 1)

/* Takes `digits` digits off the text. */
static bool take_number(struct str *text, size_t digits, int64_t *out)
{
    int64_t value = 0;
    for (size_t i = 0; i < digits; i++) {
        char c = (char)(i < text->len ? text->ptr[i] : '\0');
        if (c < '0' || c > '9') {
            return false;
        }
        value = value * 10 + (c - '0');
    }
    *text = str_sub(*text, digits, text->len);
    *out = value;
    return true;
}

static bool take_char(struct str *text, const char *one_of)
{
    for (const char *c = one_of; *c != '\0' && text->len > 0; c++) {
        if (text->ptr[0] == *c) {
            *text = str_sub(*text, 1, text->len);
            return true;
        }
    }
    return false;
}

/* Since 1970-01-01; years begin in March, so that the leap day comes last. */
static int64_t days_of(int64_t year, int64_t month, int64_t day)
{
    int64_t y = year - (month <= 2 ? 1 : 0) + 400;
    int64_t day_of_year = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1;
    return y * 365 + y / 4 - y / 100 + y / 400 + day_of_year - 719468 - 146097;
}

static bool is_date(int64_t year, int64_t month, int64_t day)
{
    static const int64_t days[] = { 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31 };
    bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    return month >= 1 && month <= 12 && day >= 1
           && day <= days[month - 1] + (month == 2 && leap ? 1 : 0);
}

/* "03:04", "03:04:05", "03:04:05.678", "030405"; digits past nanoseconds are cut. */
static bool take_time(struct str *text, int64_t *seconds, int64_t *ns)
{
    int64_t hour = 0;
    int64_t minute = 0;
    int64_t second = 0;
    if (!take_number(text, 2, &hour)) {
        return false;
    }
    bool is_basic = !take_char(text, ":");
    if (!take_number(text, 2, &minute)) {
        return false;
    }
    if (is_basic) {
        (void)take_number(text, 2, &second);
    } else if (take_char(text, ":") && !take_number(text, 2, &second)) {
        return false;
    }
    if (take_char(text, ".,")) {
        int64_t digit = 0;
        int64_t unit = NS_PER_S / 10;
        bool any = false;
        for (; take_number(text, 1, &digit); unit /= 10) {
            *ns += digit * unit;
            any = true;
        }
        if (!any) {
            return false;
        }
    }
    *seconds += hour * 3600 + minute * 60 + second;
    return hour < 24 && minute < 60 && second < 60;
}

/* "Z", "+01", "+01:00", "+0100", or nothing. */
static bool take_zone(struct str *text, int64_t *offset)
{
    bool west = text->len > 0 && text->ptr[0] == '-';
    if (take_char(text, "zZ") || !take_char(text, "+-")) {
        return true;
    }
    int64_t hours = 0;
    int64_t minutes = 0;
    if (!take_number(text, 2, &hours)) {
        return false;
    }
    if ((take_char(text, ":") || text->len > 0) && !take_number(text, 2, &minutes)) {
        return false;
    }
    *offset = (hours * 3600 + minutes * 60) * (west ? -1 : 1);
    return hours < 24 && minutes < 60;
}

static void add(int64_t seconds, int64_t ns, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    wall_format_iso((struct wall){ seconds * MS_PER_S }, text);
    strbuf_add(out, text, SECONDS_CHARS);
    if (ns == 0) {
        return;
    }
    char digits[NS_DIGITS];
    size_t len = 0;
    for (int64_t unit = NS_PER_S / 10; ns > 0; unit /= 10) {
        digits[len++] = (char)('0' + ns / unit);
        ns %= unit;
    }
    strbuf_addc(out, '.');
    strbuf_add(out, digits, len);
}

static bool parse(struct str text, int64_t *seconds, int64_t *ns, int64_t *offset)
{
    int64_t year = 0;
    int64_t month = 0;
    int64_t day = 0;
    text = str_trim(text);
    if (!take_number(&text, 4, &year)) {
        return false;
    }
    bool has_hyphens = take_char(&text, "-");
    if (!take_number(&text, 2, &month) || take_char(&text, "-") != has_hyphens
        || !take_number(&text, 2, &day) || !is_date(year, month, day)) {
        return false;
    }
    *seconds = days_of(year, month, day) * S_PER_DAY;
    if (take_char(&text, "Tt ")
        && (!take_time(&text, seconds, ns) || !take_zone(&text, offset))) {
        return false;
    }
    return text.len == 0;
}

bool datetime_parse(struct str text, double *out)
{
    int64_t seconds = 0;
    int64_t ns = 0;
    int64_t offset = 0;
    bool is_time = parse(text, &seconds, &ns, &offset);
    *out = (double)(seconds - offset) + (double)ns / (double)NS_PER_S;
    return is_time;
}

bool datetime_add_text(struct str text, bool *shifted, struct strbuf *out)
{
    int64_t seconds = 0;
    int64_t ns = 0;
    int64_t offset = 0;
    if (!parse(text, &seconds, &ns, &offset)) {
        return false;
    }
    *shifted = *shifted || offset != 0;
    add(seconds - offset, ns, out);
    return true;
}

void datetime_add_ns(int64_t ns, struct strbuf *out)
{
    int64_t of_second = ns % NS_PER_S;
    int64_t below = of_second < 0 ? 1 : 0;
    add(ns / NS_PER_S - below, of_second + below * NS_PER_S, out);
}
