/* SPDX-License-Identifier: Apache-2.0 */
/* progress.c – the progress of one sweep as a line of text.
 * Owns when a line is due and what it says. Knows terminals by their width. Does not
 * know where the numbers come from. */
#include "cli/term/progress.h"

#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "cli/term/term.h"

/* A terminal is redrawn at most so often. */
#define REDRAW_MS 200
/* Plain lines: one each time a tenth of the trials has ended. */
#define PLAIN_PARTS 10
/* Without a total: a plain line each so many trials. */
#define PLAIN_EVERY 100
#define LINE_SIZE   512
/* A reason to wait is printed after the first, and a changed one after the second. */
#define REASON_MS       3000
#define REASON_AGAIN_MS 30000
#define REASONS_QUICK   4
/* A rate from less than this says nothing. */
#define RATE_MS_MIN 500
/* An estimate reads all trials, so the next waits this many times as long as it took.
 */
#define ESTIMATE_PAUSE 100

bool progress_shares_terminal(void)
{
    return environ_nonempty("WINNOW_SHARES_TERMINAL") != NULL;
}

void progress_init(struct progress *progress, bool quiet)
{
    bool can_redraw = output_stderr_is_tty() && !progress_shares_terminal();
    *progress = (struct progress){ .quiet = quiet, .tty = can_redraw };
}

static uint64_t done_of(const struct progress_view *view)
{
    return view->is_population
               ? view->step
               : (uint64_t)view->counts[TRIAL_FINISHED] + view->counts[TRIAL_PRUNED];
}

/* Whole seconds, at least one. */
static void add_left(double left_s, struct strbuf *out)
{
    char span[NUM_TEXT_SIZE];
    if (left_s < 60) {
        strbuf_addf(out, ", %us left", (unsigned)left_s + 1);
        return;
    }
    times_format_span((int64_t)left_s * MS_PER_S, span);
    strbuf_addf(out, ", %s left", span);
}

static void add_rate(const struct progress *progress,
                     const struct progress_view *view,
                     struct mono now,
                     struct strbuf *out)
{
    uint64_t done = done_of(view);
    int64_t ms = mono_diff_ms(now, progress->start);
    if (done <= progress->done_start || ms < RATE_MS_MIN) {
        return;
    }
    double rate = (double)(done - progress->done_start) * 1000.0 / (double)ms;
    strbuf_addf(out, rate >= 0.1 ? ", %.1f/s" : ", %.2g/s", rate);
    if (view->total > done && view->waiting == NULL
        && mono_before(now, progress->ends_at)) {
        add_left((double)mono_diff_ms(progress->ends_at, now) / MS_PER_S, out);
    }
}

static void add_count(uint32_t count, const char *what, struct strbuf *out)
{
    if (count > 0) {
        strbuf_addf(out, ", %u %s", (unsigned)count, what);
    }
}

void progress_line(const struct progress *progress,
                   const struct progress_view *view,
                   struct mono now,
                   struct strbuf *out)
{
    output_clean(view->name, out);
    strbuf_addf(out, ": %llu", (unsigned long long)done_of(view));
    if (view->total > 0) {
        /* A trial that replaces an excluded one is beyond the budget. */
        uint64_t total = MAX_OF(view->total, done_of(view));
        strbuf_addf(out, "/%llu", (unsigned long long)total);
    }
    strbuf_adds(out, view->is_population ? " steps done" : " done");
    add_count(view->is_population ? 0 : view->counts[TRIAL_PRUNED], "of them pruned",
              out);
    if (view->waiting != NULL) {
        strbuf_adds(out, ", waiting");
    } else {
        strbuf_addf(out, ", %u running", (unsigned)view->counts[TRIAL_RUNNING]);
    }
    add_count(view->counts[TRIAL_FAILED], "failed", out);
    add_count(view->counts[TRIAL_CANCELLED], "cancelled", out);
    if (view->has_best) {
        strbuf_addf(out, ", best %.6g", view->best);
    }
    if (view->has_best && view->has_best_trial) {
        strbuf_addf(out, " (trial %u)", (unsigned)view->best_trial);
    }
    if (view->paused) {
        strbuf_adds(out, ", paused");
    } else {
        add_rate(progress, view, now, out);
    }
}

size_t progress_width(void)
{
    struct winsize size;
    bool known = ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1;
    return known ? size.ws_col : 80;
}

void progress_clear(struct progress *progress)
{
    if (progress->drawn > 0 || (progress->is_shared && progress->tty)) {
        output_chatter("\r\033[K");
        progress->drawn = 0;
    }
}

static void draw(struct progress *progress, struct strbuf *line, struct mono now)
{
    size_t width = progress_width();
    strbuf_truncate(line, display_head(strbuf_str(line), width - 1).len);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(LINE_SIZE + 16);
    strbuf_addf(&text, "\r%s\033[K", strbuf_cstr(line));
    output_chatter(strbuf_cstr(&text));
    progress->drawn = line->len;
    progress->drawn_at = now;
}

static bool is_early(const struct progress *progress, struct mono now)
{
    return progress->drawn > 0 && mono_diff_ms(now, progress->drawn_at) < REDRAW_MS;
}

void progress_draw(struct progress *progress, struct strbuf *line, struct mono now)
{
    if (!progress->quiet && progress->tty && !is_early(progress, now)) {
        draw(progress, line, now);
    }
}

/* Whether a plain line is due. Improvements are told too, but not one after another
 * in the first moments, where every trial is one. */
static bool plain_due(const struct progress *progress, const struct progress_view *view)
{
    uint64_t done = done_of(view);
    uint64_t part = view->total > 0 ? view->total / PLAIN_PARTS : PLAIN_EVERY;
    bool better = view->has_best
                  && (!progress->has_best_said || progress->best_said < view->best
                      || progress->best_said > view->best);
    return (view->counts[TRIAL_FAILED] > 0 && !progress->has_said_failure)
           || (done > progress->done_said
               && (better || done == view->total
                   || done - progress->done_said >= (part > 0 ? part : 1)));
}

static void say_plain(struct progress *progress,
                      const struct progress_view *view,
                      struct strbuf *line)
{
    strbuf_addc(line, '\n');
    output_chatter(strbuf_cstr(line));
    progress->has_said_failure = view->counts[TRIAL_FAILED] > 0;
    progress->done_said = done_of(view);
    progress->has_best_said = view->has_best;
    progress->best_said = view->best;
}

/* Whether it differs from the recent ones in more than numbers, such as a job's id. */
static bool remember_reason(struct progress *progress, const char *reason)
{
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(LINE_SIZE);
    for (const char *at = reason; *at != '\0'; at++) {
        strbuf_add(&words, at, *at < '0' || *at > '9');
    }
    uint64_t hash = str_hash64(strbuf_str(&words));
    for (size_t i = 0; i < ARRAY_LEN(progress->reasons_said); i++) {
        if (progress->reasons_said[i] == hash) {
            return false;
        }
    }
    progress->reasons_said[progress->reasons++ % ARRAY_LEN(progress->reasons_said)] =
        hash;
    return true;
}

static void
say_reason(struct progress *progress, const struct progress_view *view, struct mono now)
{
    if (view->waiting == NULL || progress->quiet) {
        progress->reason_at = (struct mono){};
        return;
    }
    if (progress->reason_at.ns == 0) {
        progress->reason_at = mono_add_ms(now, REASON_MS);
    } else if (!mono_before(now, progress->reason_at)
               && remember_reason(progress, view->waiting)) {
        /* The first changes tell how a job is starting, or why it cannot. */
        progress->reason_at = mono_add_ms(
            now, progress->reasons < REASONS_QUICK ? REASON_MS : REASON_AGAIN_MS);
        progress_clear(progress);
        output_say("%s is waiting: %s", view->name, view->waiting);
    }
}

/* Fetches the estimate that the page shows. */
static void estimate_end(struct progress *progress,
                         const struct progress_view *view,
                         struct mono now)
{
    if (view->left_ms == NULL || view->total <= done_of(view)
        || mono_before(now, progress->estimate_at)) {
        return;
    }
    progress->ends_at = mono_add_ms(now, view->left_ms(view->where, view->id));
    int64_t took_ms = mono_diff_ms(clock_mono(), now);
    progress->estimate_at = mono_add_ms(now, MS_PER_S + took_ms * ESTIMATE_PAUSE);
}

void progress_show(struct progress *progress,
                   const struct progress_view *view,
                   struct mono now)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(LINE_SIZE);
    if (!progress->begun) {
        progress->begun = true;
        progress->start = now;
        progress->estimate_at = mono_add_ms(now, RATE_MS_MIN);
        progress->has_said_failure = view->counts[TRIAL_FAILED] > 0;
        progress->done_start = done_of(view);
        progress->done_said = done_of(view);
        progress->has_best_said = view->has_best;
        progress->best_said = view->best;
    }
    say_reason(progress, view, now);
    bool due = progress->tty ? !is_early(progress, now) : plain_due(progress, view);
    if (progress->quiet || !due) {
        return;
    }
    estimate_end(progress, view, now);
    if (view->describe != NULL) {
        view->describe(view->where, view->id, &line);
    }
    if (line.len == 0) {
        progress_line(progress, view, now, &line);
    }
    if (progress->tty) {
        draw(progress, &line, now);
    } else {
        say_plain(progress, view, &line);
    }
}

void progress_from_status(const json_t *sweep, struct progress_view *out)
{
    const json_t *best = json_object_get(sweep, "best");
    *out = (struct progress_view){
        .name = json_text(sweep, "name"),
        .total = (uint64_t)json_int(sweep, "total"),
        .best_trial = (uint32_t)json_int(sweep, "best_trial"),
        .paused = strcmp(json_text(sweep, "state"), "paused") == 0,
        .waiting = json_str(sweep, "waiting"),
    };
    out->is_population = json_int(sweep, "last_step") > 0;
    if (out->is_population) {
        out->step = (uint64_t)json_int(sweep, "step");
        out->total = (uint64_t)json_int(sweep, "last_step");
    }
    out->has_best = best != NULL && json_f64_value(best, &out->best) == ERR_OK;
    out->has_best_trial = out->has_best;
    for (enum trial_state state = 0; state < TRIAL_STATE_NR; state++) {
        out->counts[state] = (uint32_t)json_int(sweep, trial_state_name(state));
    }
}

void progress_from_json(const json_t *response, struct progress_view *out)
{
    const char *state = json_str(response, "state");
    const char *name = json_str(response, "name");
    const json_t *trials = json_object_get(response, "trials");
    *out = (struct progress_view){
        .name = name != NULL ? name : "",
        .paused = state != NULL && strcmp(state, "paused") == 0,
        .waiting = json_str(response, "waiting"),
    };
    for (size_t i = 0; i < TRIAL_STATE_NR; i++) {
        const char *key = trial_state_name((enum trial_state)i);
        out->counts[i] = (uint32_t)json_int(trials, key);
    }
    const json_t *best = json_object_get(response, "best");
    out->has_best = best != NULL && json_f64_value(best, &out->best) == ERR_OK;
}
