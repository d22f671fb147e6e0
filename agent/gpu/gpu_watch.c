/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_watch.c – runs `nvidia-smi` twice for a sample: for devices, then for processes.
 *
 * Its loop mode would save the starts, but does not mark the end of a process list. The
 * exit status is ignored, since one broken device makes it nonzero. */
#include "agent/gpu/gpu_watch.h"

#include "agent/gpu/gpu_list.h"
#include "base/sys/subprocess.h"

#define OUTPUT_BYTES_MAX ((size_t)1024 * 1024)

static const char *const QUERIES[] = { "--query-gpu=" GPU_DEVICE_FIELDS,
                                       "--query-compute-apps=" GPU_PROCESS_FIELDS };

struct gpu_watch {
    struct uv_loop_s *loop;
    struct subprocess *tool; /* NULL: not running */
    size_t query;
    struct strbuf output;
    gpu_sampled_fn sampled;
    void (*closed)(void *); /* NULL: not closing */
    void *ctx;
};

static void start_query(struct gpu_watch *watch);

static void watch_free(struct gpu_watch *watch)
{
    watch->closed(watch->ctx);
    strbuf_fini(&watch->output);
    mem_free(watch);
}

static void on_stdout(void *ctx, struct str bytes)
{
    struct gpu_watch *watch = ctx;
    strbuf_add_str(&watch->output, bytes);
}

static void on_end(void *ctx, const struct subprocess_result *result)
{
    struct gpu_watch *watch = ctx;
    watch->tool = NULL;
    if (watch->closed != NULL) {
        watch_free(watch);
    } else if (result->start_error != NULL || result->timed_out) {
        watch->sampled(watch->ctx, STR_LIT(""));
    } else if (++watch->query < ARRAY_LEN(QUERIES)) {
        start_query(watch);
    } else {
        watch->sampled(watch->ctx, strbuf_str(&watch->output));
    }
}

static void start_query(struct gpu_watch *watch)
{
    AUTO_FREE char *tool = gpu_list_program("");
    AUTO_FREE char *query = mem_strdup(QUERIES[watch->query]);
    char format[] = GPU_FORMAT;
    char *args[] = { tool, query, format, NULL };
    struct subprocess_config config = { .loop = watch->loop,
                                        .argv = args,
                                        .timeout_ms = GPU_ANSWER_MS,
                                        .on_stdout = on_stdout,
                                        .on_end = on_end,
                                        .ctx = watch };
    IGNORE_ERR(subprocess_start(&config, &watch->tool) != NULL,
               "on_end gets the error");
}

struct gpu_watch *
gpu_watch_create(struct uv_loop_s *loop, gpu_sampled_fn sampled, void *ctx)
{
    struct gpu_watch *watch = mem_alloc(sizeof *watch);
    *watch = (struct gpu_watch){ .loop = loop, .sampled = sampled, .ctx = ctx };
    strbuf_init(&watch->output, OUTPUT_BYTES_MAX);
    return watch;
}

void gpu_watch_sample(struct gpu_watch *watch)
{
    ASSERT(watch->tool == NULL);
    watch->query = 0;
    strbuf_reset(&watch->output);
    start_query(watch);
}

bool gpu_watch_is_sampling(const struct gpu_watch *watch)
{
    return watch->tool != NULL;
}

void gpu_watch_close(struct gpu_watch *watch, void (*closed)(void *))
{
    watch->closed = closed;
    if (watch->tool != NULL) {
        subprocess_abandon(watch->tool);
    } else {
        watch_free(watch);
    }
}
