/* SPDX-License-Identifier: Apache-2.0 */
/* score_progress.c – formats rows, rate and remaining time. The total number of
 * rows is unknown, so the estimate uses the bytes read. */
#include "cli/serve/score_progress.h"

#include "base/num.h"
#include "base/sys/clock.h"
#include "cli/io/output.h"

#define LINE_SIZE 512
/* Without a terminal: lines per file or, if its size is unknown, rows per line. */
#define PLAIN_PARTS 10
#define PLAIN_ROWS  1000000
/* Minimum elapsed time for a meaningful rate. */
#define RATE_MS_MIN 500

void course_init(struct course *course,
                 const char *name,
                 uint64_t size,
                 bool quiet,
                 struct flow_figures first)
{
    *course = (struct course){
        .name = name, .size = size, .start = clock_mono(), .first = first
    };
    progress_init(&course->line, quiet);
}

static void add_rate(const struct course *course,
                     struct flow_figures done,
                     struct mono now,
                     struct strbuf *out)
{
    char span[NUM_TEXT_SIZE];
    int64_t ms = mono_diff_ms(now, course->start);
    if (ms < RATE_MS_MIN || done.rows <= course->first.rows) {
        return;
    }
    double seconds = (double)ms / 1000.0;
    double rate = (double)(done.rows - course->first.rows) / seconds;
    strbuf_addf(out, rate >= 10 ? ", %.0f/s" : ", %.2g/s", rate);
    if (course->size > done.bytes) {
        double bytes_ms = (double)(done.bytes - course->first.bytes) / (double)ms;
        times_format_span((int64_t)((double)(course->size - done.bytes) / bytes_ms),
                          span);
        strbuf_addf(out, ", %s left", span);
    }
}

void course_line(const struct course *course,
                 struct flow_figures done,
                 struct mono now,
                 struct strbuf *out)
{
    output_clean(course->name, out);
    strbuf_addf(out, ": %llu rows", (unsigned long long)done.rows);
    if (course->size > 0) {
        unsigned percent =
            (unsigned)(100.0 * (double)done.bytes / (double)course->size);
        strbuf_addf(out, ", %u%%", percent < 100 ? percent : 100);
    }
    if (done.refused > 0) {
        strbuf_addf(out, ", %llu rejected", (unsigned long long)done.refused);
    }
    add_rate(course, done, now, out);
}

static bool plain_due(struct course *course, struct flow_figures done)
{
    uint64_t part = course->size > 0 ? done.bytes * PLAIN_PARTS / course->size
                                     : done.rows / PLAIN_ROWS;
    bool due = part > course->said;
    course->said = part;
    return due;
}

void course_show(struct course *course, struct flow_figures done)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(LINE_SIZE);
    struct mono now = clock_mono();
    course_line(course, done, now, &line);
    if (course->line.tty) {
        progress_draw(&course->line, &line, now);
    } else if (!course->line.quiet && plain_due(course, done)) {
        strbuf_addc(&line, '\n');
        output_chatter(strbuf_cstr(&line));
    }
}
