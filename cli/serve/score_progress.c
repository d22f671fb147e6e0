/* SPDX-License-Identifier: Apache-2.0 */
/* score_progress.c – formats rows, rate and remaining time. The total number of
 * rows is unknown, so the estimate uses the bytes read. */
#include "cli/serve/internal.h"

#include "base/minmax.h"
#include "base/sys/clock.h"
#include "cli/io/output.h"

#define LINE_SIZE 512
/* Without a terminal: lines per file or, if its size is unknown, rows per line. */
#define PLAIN_PARTS 10
#define PLAIN_ROWS  1000000
/* Minimum elapsed time for a meaningful rate. */
#define RATE_MS_MIN 500

void score_progress_init(struct score_progress *progress,
                         const char *name,
                         uint64_t size,
                         bool quiet,
                         struct pipeline_stats first)
{
    *progress = (struct score_progress){
        .name = name, .size = size, .start = clock_mono(), .first = first
    };
    progress_init(&progress->line, quiet);
}

static void add_rate(const struct score_progress *progress,
                     struct pipeline_stats done,
                     struct mono now,
                     struct strbuf *out)
{
    char span[NUM_TEXT_SIZE];
    int64_t ms = mono_diff_ms(now, progress->start);
    if (ms < RATE_MS_MIN || done.rows <= progress->first.rows) {
        return;
    }
    double seconds = (double)ms / 1000.0;
    double rate = (double)(done.rows - progress->first.rows) / seconds;
    strbuf_addf(out, rate >= 10 ? ", %.0f/s" : ", %.2g/s", rate);
    if (progress->size > done.bytes) {
        double bytes_ms = (double)(done.bytes - progress->first.bytes) / (double)ms;
        times_format_span((int64_t)((double)(progress->size - done.bytes) / bytes_ms),
                          span);
        strbuf_addf(out, ", %s left", span);
    }
}

void score_progress_line(const struct score_progress *progress,
                         struct pipeline_stats done,
                         struct mono now,
                         struct strbuf *out)
{
    output_clean(progress->name, out);
    strbuf_addf(out, ": %llu rows", (unsigned long long)done.rows);
    if (progress->size > 0) {
        unsigned percent =
            (unsigned)(100.0 * (double)done.bytes / (double)progress->size);
        strbuf_addf(out, ", %u%%", MIN_OF(percent, 100));
    }
    if (done.refused > 0) {
        strbuf_addf(out, ", %llu rejected", (unsigned long long)done.refused);
    }
    add_rate(progress, done, now, out);
}

static bool plain_due(struct score_progress *progress, struct pipeline_stats done)
{
    uint64_t part = progress->size > 0 ? done.bytes * PLAIN_PARTS / progress->size
                                       : done.rows / PLAIN_ROWS;
    bool due = part > progress->said;
    progress->said = part;
    return due;
}

void score_progress_show(struct score_progress *progress, struct pipeline_stats done)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(LINE_SIZE);
    struct mono now = clock_mono();
    score_progress_line(progress, done, now, &line);
    if (progress->line.tty) {
        progress_draw(&progress->line, &line, now);
    } else if (!progress->line.quiet && plain_due(progress, done)) {
        strbuf_addc(&line, '\n');
        output_chatter(strbuf_cstr(&line));
    }
}
