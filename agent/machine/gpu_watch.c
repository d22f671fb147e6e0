/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_watch.c – how busy the GPUs are.
 *
 *   resting ──asked──▶ running ──nobody asked for long──▶ ending ──exited──▶ resting
 *                         └──────ended by itself──────────────▶ failed: not tried again
 *
 * One process for all trials and all intervals: starting the tool wakes the driver and
 * takes up to a second of CPU. Owns that process. Knows its output. Does not know
 * trials.
 */
#include "agent/machine/gpu_watch.h"

#include <math.h>
#include <signal.h>
#include <string.h>

#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/strbuf.h"
#include "base/sys/clock.h"
#include "base/sys/log.h"
#include "base/sys/subprocess.h"

#define TOOL "nvidia-smi"
/* One line a device and interval. */
#define LINE_MAX_BYTES ((size_t)4096)
#define READ_BYTES     ((size_t)64 * 1024)
/* Intervals after which a value is old, and after which nobody is interested. */
#define INTERVALS_FRESH 3
#define INTERVALS_IDLE  6

struct gpu_row {
    char index[GPU_NAME_SIZE];
    char uuid[GPU_NAME_SIZE];
    struct gpu_usage usage;
    struct mono at;
};

struct gpu_watch {
    uv_loop_t *loop;
    int64_t interval_ms;
    struct gpu_row rows[GPUS_PER_AGENT_MAX];
    size_t rows_len;
    struct mono asked_at;
    struct subprocess *tool; /* NULL: not running */
    bool ending;
    bool failed;
    struct strbuf partial;
    bool closing;
    void (*closed)(void *);
    void *closed_ctx;
};

/* ---- its output -------------------------------------------------------------------
 */

/* "[N/A]" and its like are NaN. */
static double number_of(struct str text)
{
    double value = 0;
    return num_parse_f64(str_trim(text), &value) == ERR_OK ? value : (double)NAN;
}

bool gpu_line_parse(struct str line, struct gpu_line *out)
{
    struct str part[6];
    for (size_t i = 0; i < ARRAY_LEN(part); i++) {
        if (!str_split_next(&line, ',', &part[i])) {
            return false;
        }
    }
    out->index = str_trim(part[0]);
    out->uuid = str_trim(part[1]);
    out->usage = (struct gpu_usage){ .busy_percent = number_of(part[2]),
                                     .memory_mib = number_of(part[3]),
                                     .memory_all_mib = number_of(part[4]),
                                     .power_w = number_of(part[5]) };
    return line.ptr == NULL && out->index.len > 0 && out->index.len < GPU_NAME_SIZE
           && out->uuid.len > 0 && out->uuid.len < GPU_NAME_SIZE;
}

static void name_copy(char to[GPU_NAME_SIZE], struct str name)
{
    memcpy(to, name.ptr, name.len);
    to[name.len] = '\0';
}

static void line_take(struct gpu_watch *watch, struct str text)
{
    struct gpu_line line;
    size_t at = 0;
    if (!gpu_line_parse(text, &line)) {
        return;
    }
    while (at < watch->rows_len && !str_eq_c(line.uuid, watch->rows[at].uuid)) {
        at++;
    }
    if (at == GPUS_PER_AGENT_MAX) {
        return;
    }
    watch->rows_len = at == watch->rows_len ? at + 1 : watch->rows_len;
    name_copy(watch->rows[at].index, line.index);
    name_copy(watch->rows[at].uuid, line.uuid);
    watch->rows[at].usage = line.usage;
    watch->rows[at].at = clock_mono();
}

static void bytes_take(struct gpu_watch *watch, struct str bytes)
{
    strbuf_add_str(&watch->partial, bytes);
    if (watch->partial.toobig) {
        strbuf_reset(&watch->partial); /* not the tool we know */
    }
    for (;;) {
        struct str all = strbuf_str(&watch->partial);
        size_t end = str_chr(all, '\n');
        if (end == all.len) {
            return;
        }
        line_take(watch, str_sub(all, 0, end));
        strbuf_consume(&watch->partial, end + 1);
    }
}

/* ---- its process ------------------------------------------------------------------
 */

static void tool_end(struct gpu_watch *watch)
{
    if (watch->tool != NULL && !watch->ending) {
        watch->ending = true;
        subprocess_kill(watch->tool, SIGKILL);
    }
}

static void watch_free(struct gpu_watch *watch)
{
    void (*closed)(void *) = watch->closed;
    void *ctx = watch->closed_ctx;
    strbuf_fini(&watch->partial);
    mem_free(watch);
    if (closed != NULL) {
        closed(ctx);
    }
}

static void on_end(void *ctx, const struct subprocess_result *result)
{
    struct gpu_watch *watch = ctx;
    if (result->start_error == NULL && !watch->ending) {
        log_info("gpu_watch.ended", "tool=" TOOL " status=%d signal=%d", result->status,
                 result->signal);
        watch->failed = true;
    }
    watch->tool = NULL;
    watch->ending = false;
    if (watch->closing) {
        watch_free(watch);
    }
}

static void on_stdout(void *ctx, struct str bytes)
{
    struct gpu_watch *watch = ctx;
    bytes_take(watch, bytes);
    int64_t idle_ms = mono_diff_ms(clock_mono(), watch->asked_at);
    if (idle_ms > INTERVALS_IDLE * watch->interval_ms) {
        tool_end(watch);
    }
}

static void tool_start(struct gpu_watch *watch)
{
    AUTO_FREE char *loop_ms =
        mem_printf("--loop-ms=%lld", (long long)watch->interval_ms);
    char tool[] = TOOL;
    char query[] = "--query-gpu=index,uuid,utilization.gpu,memory.used,memory.total,"
                   "power.draw";
    char format[] = "--format=csv,noheader,nounits";
    char *args[] = { tool, query, format, loop_ms, NULL };
    struct subprocess_config config = { .loop = watch->loop,
                                        .argv = args,
                                        .on_stdout = on_stdout,
                                        .on_end = on_end,
                                        .ctx = watch };
    const char *error = subprocess_start(&config, &watch->tool);
    if (error != NULL) {
        log_info("gpu_watch.none", "tool=" TOOL " reason=\"%s\"", error);
        watch->failed = true;
    }
}

/* ---- asking -----------------------------------------------------------------------
 */

struct gpu_watch *gpu_watch_create(uv_loop_t *loop, int64_t interval_ms)
{
    ASSERT(interval_ms > 0);
    struct gpu_watch *watch = mem_alloc(sizeof *watch);
    watch->loop = loop;
    watch->interval_ms = interval_ms;
    strbuf_init(&watch->partial, LINE_MAX_BYTES + READ_BYTES);
    return watch;
}

/* UUIDs may be shortened as long as they are unambiguous. */
static bool is_named(const struct gpu_row *row, const char *name)
{
    return strcmp(row->index, name) == 0
           || (name[0] == 'G' && str_starts(str_from(row->uuid), str_from(name)));
}

bool gpu_watch_get(struct gpu_watch *watch, const char *name, struct gpu_usage *out)
{
    struct mono now = clock_mono();
    watch->asked_at = now;
    if (watch->tool == NULL && !watch->failed && !watch->closing) {
        tool_start(watch);
    }
    for (size_t i = 0; i < watch->rows_len; i++) {
        const struct gpu_row *row = &watch->rows[i];
        if (is_named(row, name)
            && mono_diff_ms(now, row->at) < INTERVALS_FRESH * watch->interval_ms) {
            *out = row->usage;
            return true;
        }
    }
    return false;
}

void gpu_watch_close(struct gpu_watch *watch, void (*closed)(void *), void *closed_ctx)
{
    watch->closing = true;
    watch->closed = closed;
    watch->closed_ctx = closed_ctx;
    if (watch->tool != NULL) {
        tool_end(watch);
    } else {
        watch_free(watch);
    }
}
