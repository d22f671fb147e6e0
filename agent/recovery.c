/* SPDX-License-Identifier: Apache-2.0 */
/* recovery.c – writes the markers in attempts/, and captures the files that an earlier
 * agent process left there. */
#include "agent/internal.h"

#include <fcntl.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/capture.h"
#include "agent/helper/stale_copies.h"
#include "base/json_reader.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/remove_later.h"

struct recovery {
    struct agent *agent;
    VEC(char *) markers;   /* paths; the last one is being worked on */
    VEC(char *) leftovers; /* paths of everything else in attempts/ */
    uv_work_t work;
    bool working;
    json_t *marker; /* NULL: it is unreadable */
    struct capture capture;
    bool complete; /* all that the attempt left was captured */
};

/* ---- markers ---- */

static char *marker_path(const struct trial *trial)
{
    return mem_printf("%s/attempts/%s" RECOVERY_MARKER_SUFFIX, trial->agent->work_dir,
                      trial->name);
}

void recovery_mark(struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    AUTO_JSON json_t *marker = json_object();
    json_t *patterns = json_array();
    for (size_t i = 0; i < spec->artifacts_len; i++) {
        json_push(patterns, json_string(spec->artifacts[i].path));
    }
    json_put(marker, "patterns", patterns);
    json_put_str(marker, "run_id", trial->run_id.hex);
    json_put_i64(marker, "sweep", trial->key.sweep);
    json_put_i64(marker, "trial", trial->key.trial);
    json_put_i64(marker, "attempt", trial->key.attempt);
    json_put_i64(marker, "boot", (int64_t)trial->agent->boot);
    json_put_str(marker, "artifacts_dir", trial->scratch->artifacts_dir);
    json_put_str(marker, "work_dir", trial->launch.work_dir);
    json_put_i64(marker, "since_s", trial->since.tv_sec);
    json_put_i64(marker, "since_ns", trial->since.tv_nsec);
    AUTO_FREE char *text = json_dump_line(marker);
    AUTO_FREE char *path = marker_path(trial);
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    trial->marked = fd >= 0;
    if (fd >= 0) {
        IGNORE_ERR(fsx_write_all(fd, text, strlen(text), NULL),
                   "then the coordinator reports the files as lost");
    }
}

void recovery_unmark(struct trial *trial)
{
    if (trial->marked) {
        AUTO_FREE char *path = marker_path(trial);
        unlink(path);
        trial->marked = false;
    }
}

static json_t *marker_read(const char *path)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_JSON json_t *marker = NULL;
    bool valid = fsx_read_file(path, &text, NULL) == ERR_OK
                 && json_parse(text.ptr, text.len, &marker, NULL) == ERR_OK
                 && run_id_is_valid(json_text(marker, "run_id"));
    return valid ? json_incref(marker) : NULL;
}

/* ---- one attempt ---- */

static void capture_run(uv_work_t *work)
{
    struct recovery *recovery = container_of(work, struct recovery, work);
    recovery->marker = marker_read(recovery->markers.ptr[recovery->markers.len - 1]);
    const json_t *marker = recovery->marker;
    if (marker == NULL) {
        return;
    }
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = { .workdir = NULL };
    const json_t *patterns = json_object_get(marker, "patterns");
    const char *artifacts_dir = json_text(marker, "artifacts_dir");
    const char *work_dir = json_text(marker, "work_dir");
    for (size_t i = 0; i < json_array_size(patterns); i++) {
        vec_push(&manifest.patterns,
                 text_or(json_string_value(json_array_get(patterns, i)), ""));
    }
    /* Not as temporary files, which are moved: this process may be interrupted too. */
    manifest_add_tree(&manifest, (struct file_search){ PLACE_ARTIFACTS, FILE_CREATED,
                                                       .dir = artifacts_dir });
    manifest_add_matches(
        &manifest, work_dir,
        (struct timespec){ json_int(marker, "since_s"), json_int(marker, "since_ns") });
    capture_manifest(&recovery->capture, &manifest, NULL);
    recovery->complete = fsx_is_dir(artifacts_dir) && recovery->capture.left_out == 0
                         && (manifest.patterns.len == 0 || fsx_is_dir(work_dir));
}

static void deliver(struct recovery *recovery)
{
    struct capture *capture = &recovery->capture;
    const json_t *marker = recovery->marker;
    AUTO_FREE struct agent_file *files =
        mem_alloc_array(capture->files.len, sizeof *files);
    size_t len = artifacts_deposit(recovery->agent, capture, files);
    struct agent_recovered of = {
        .key = { .sweep = (uint32_t)json_int(marker, "sweep"),
                 .trial = (uint32_t)json_int(marker, "trial"),
                 .attempt = (uint32_t)json_int(marker, "attempt") },
        .boot = (uint64_t)json_int(marker, "boot"),
        .complete = recovery->complete && len == capture->files.len,
    };
    memcpy(of.run_id.hex, json_text(marker, "run_id"), sizeof of.run_id.hex);
    log_info("artifacts.recovered", "run=%s attempt=%u files=%zu complete=%s",
             of.run_id.hex, of.key.attempt, len, of.complete ? "yes" : "no");
    struct agent_event event = { .kind = AGENT_EV_FILES };
    event.as.files = (struct agent_ev_files){ .files = files, .len = len, .of = &of };
    agent_feed(recovery->agent, &event);
}

static void capture_done(uv_work_t *work, int)
{
    struct recovery *recovery = container_of(work, struct recovery, work);
    struct agent *agent = recovery->agent;
    bool cancelled = agent->closing || atomic_load(&agent->hurry);
    if (!cancelled) {
        AUTO_FREE char *path = vec_pop(&recovery->markers);
        if (recovery->marker != NULL) {
            deliver(recovery);
        }
        unlink(path);
    }
    json_decref(recovery->marker);
    recovery->marker = NULL;
    capture_fini(&recovery->capture);
    recovery->working = false;
    if (agent->closing) {
        recovery_close(agent);
        agent_part_closed(agent);
    } else {
        recovery_poll(agent);
    }
}

/* ---- all of them ---- */

static void recovery_free(struct recovery *recovery)
{
    vec_destroy_all(&recovery->markers, mem_free);
    vec_destroy_all(&recovery->leftovers, mem_free);
    mem_free(recovery);
}

struct recovery *recovery_open(struct agent *agent)
{
    AUTO_FREE char *attempts = fsx_path_join(agent->work_dir, "attempts");
    AUTO_DIR struct dir dir = dir_open(attempts);
    if (dir.error != 0) {
        return NULL;
    }
    struct recovery *recovery = mem_alloc(sizeof *recovery);
    recovery->agent = agent;
    while (dir_next(&dir)) {
        if (str_ends(str_from(dir.name), STR_LIT(RECOVERY_MARKER_SUFFIX))) {
            vec_push(&recovery->markers, fsx_path_join(attempts, dir.name));
        } else if (dir.name[0] != '.') {
            vec_push(&recovery->leftovers, fsx_path_join(attempts, dir.name));
        }
    }
    if (recovery->markers.len == 0) {
        recovery_free(recovery);
        return NULL;
    }
    return recovery;
}

void recovery_poll(struct agent *agent)
{
    struct recovery *recovery = agent->recovery;
    if (recovery == NULL || recovery->working || agent->predecessor.fd >= 0
        || atomic_load(&agent->hurry) || !agent_core_is_ready(agent->core)) {
        return;
    }
    if (recovery->markers.len > 0) {
        capture_init(&recovery->capture, depot_new_dir(agent->depot), ++agent->takings,
                     depot_room(agent->depot), &agent->hurry);
        recovery->working = true;
        int rc = uv_queue_work(agent->loop, &recovery->work, capture_run, capture_done);
        ASSERT(rc == 0);
        return;
    }
    while (recovery->leftovers.len > 0) {
        tree_remove_later(agent->loop, vec_pop(&recovery->leftovers));
    }
    recovery_free(recovery);
    agent->recovery = NULL;
    trials_go_on(agent);
}

void recovery_close(struct agent *agent)
{
    if (agent->recovery != NULL && agent->recovery->working) {
        agent->closing_parts++;
    } else if (agent->recovery != NULL) {
        recovery_free(agent->recovery);
        agent->recovery = NULL;
    }
}
