/* SPDX-License-Identifier: Apache-2.0 */
/* artifacts.c – files of an attempt, from its folders to the depot and the core.
 *
 *   winnow log artifact ─┐
 *   MLflow's clients ────┤
 *   end of the program ──┴▶ taken on the thread pool ─▶ depot ─▶ AGENT_EV_FILES
 *                                     │
 *                                     └▶ answer; once all are done, the attempt is over
 *
 * Owns: the order of it: bytes are in the depot before the core hears of them, and an
 * attempt ends after everything it left was taken.
 * Knows: who waits. Does not know: what becomes of the files. */
#include "agent/agent_internal.h"

#include <unistd.h>

#include "agent/capture.h"
#include "agent/internal.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "core/work_files.h"

/* Files being taken. */
struct taking {
    uv_work_t work;
    struct trial *trial;
    struct taking_waiter waiter;
    int fd;     /* of what `winnow log artifact` named, or -1 */
    char *body; /* file of the agent's own that a client sent, or NULL */
    char *run;  /* whose it is; NULL: the trial's */
    char *as;   /* its name; NULL: it is all that the attempt left */
    struct attempt_files *left; /* … which is this */
    struct capture capture;
};

/* ---- taking, on the pool ----------------------------------------------------------
 */

static void taking_run(uv_work_t *work)
{
    struct taking *taking = container_of(work, struct taking, work);
    if (taking->body != NULL) {
        capture_own(&taking->capture, taking->body, taking->as);
    } else if (taking->fd >= 0) {
        capture_open(&taking->capture, taking->fd, taking->as);
    } else {
        attempt_files_take(taking->left, &taking->capture);
    }
}

/* ---- handing over -----------------------------------------------------------------
 */

/* What was said of files goes where people look for it: into the attempt's log. A
 * client that waits prints the first line itself. */
void artifacts_warn(struct trial *trial, struct str lines)
{
    struct str rest = lines;
    struct str line;
    if (lines.len == 0) {
        return;
    }
    log_info("artifacts.left_out", "attempt=%s first=\"%.*s\"", trial->name,
             (int)str_chr(lines, '\n'), lines.ptr);
    while (rest.len > 0 && str_split_next(&rest, '\n', &line)) {
        AUTO_FREE char *text = mem_printf("winnow: %.*s\n", STR_ARG(line));
        trial_log_append(&trial->log, text, strlen(text), trial->agent->peer == 0);
    }
    struct agent_event event = { .kind = AGENT_EV_LOG_GREW, .serial = trial->serial };
    event.as.log_size = trial->log.size;
    if (!trial->agent->stepping) { /* else it is starting, and its output will follow */
        agent_feed(trial->agent, &event);
    }
}

/* The program may read it back. */
static void remember(const struct taking *taking, const struct captured *file)
{
    struct trial *trial = taking->trial;
    struct run_file known = { file->hash, file->size };
    if (taking->as == NULL) {
        return; /* it has ended */
    }
    if (trial->files == NULL) {
        trial->files = run_files_create();
    }
    run_files_put(trial->files, taking->run != NULL ? taking->run : trial->run_id.hex,
                  file->path, &known);
}

size_t artifacts_deposit(struct agent *agent,
                         struct capture *capture,
                         struct agent_file *files)
{
    struct err err = {};
    size_t len = 0;
    for (size_t i = 0; i < capture->files.len; i++) {
        struct captured *file = &capture->files.ptr[i];
        if (depot_add(agent->depot, &file->hash, file->kept, &err) != ERR_OK) {
            capture_fail(capture, file->path, &err);
            continue;
        }
        mem_free(mem_take(&file->kept));
        files[len++] = (struct agent_file){ .blob = { file->hash.hex, file->size },
                                            .path = file->path,
                                            .time_ms = file->time_ms };
    }
    return len;
}

/* Puts the files into the depot and tells the core. */
static void hand_over(struct taking *taking)
{
    struct trial *trial = taking->trial;
    struct capture *capture = &taking->capture;
    AUTO_FREE struct agent_file *files =
        mem_alloc_array(capture->files.len, sizeof *files);
    size_t len = artifacts_deposit(trial->agent, capture, files);
    for (size_t i = 0; i < capture->files.len; i++) {
        if (capture->files.ptr[i].kept == NULL) {
            remember(taking, &capture->files.ptr[i]);
        }
    }
    if (len > 0) {
        struct agent_event event = { .kind = AGENT_EV_FILES, .serial = trial->serial };
        event.as.files =
            (struct agent_ev_files){ .files = files, .len = len, .run = taking->run };
        agent_feed(trial->agent, &event);
    }
    if (capture->no_space.code != ERR_OK) {
        AUTO_FREE char *text =
            mem_printf("trial %u: artifact %s", run_of_number(trial->key.trial).trial,
                       capture->no_space.msg);
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    }
    struct str said = strbuf_str(&capture->said);
    bool told = taking->waiter.taken != NULL && capture->left_out > 0;
    artifacts_warn(trial,
                   told ? str_sub(said, str_chr(said, '\n') + 1, said.len) : said);
}

void trial_set_tag(struct trial *trial, const char *name, const char *value)
{
    struct agent_event event = { .kind = AGENT_EV_NOTE,
                                 .serial = trial->serial,
                                 .as.note = { NOTE_TAG, name, value } };
    agent_feed(trial->agent, &event);
}

/* If this agent disappears, the user can still find the files. */
static void report_staging(const struct taking *taking)
{
    const char *dir = taking->capture.staged_in;
    if (dir == NULL
        || (taking->capture.stages_in_home && dir == taking->capture.staging.ptr[0])) {
        return;
    }
    AUTO_FREE char *path = dir[0] == '/' ? mem_strdup(dir)
                                         : agent_path(taking->trial->agent, STAGING_DIR,
                                                      taking->trial->name);
    AUTO_FREE char *place = mem_printf(
        "%s:%s", agent_core_identity(taking->trial->agent->core)->host, path);
    trial_set_tag(taking->trial, TAG_FILES_STAGED, place);
}

static void answer(const struct taking *taking)
{
    const struct taking_waiter *waiter = &taking->waiter;
    struct str said = strbuf_str(&taking->capture.said);
    if (waiter->taken != NULL) {
        AUTO_FREE char *why = taking->capture.left_out > 0
                                  ? mem_strndup(said.ptr, str_chr(said, '\n'))
                                  : NULL;
        waiter->taken(waiter->ctx, waiter->ticket, why);
    }
}

static void taking_free(struct taking *taking)
{
    capture_fini(&taking->capture);
    fsx_fd_cleanup(&taking->fd);
    if (taking->body != NULL) {
        unlink(taking->body); /* it was not moved */
    }
    attempt_files_destroy(taking->left);
    mem_free(taking->body);
    mem_free(taking->run);
    mem_free(taking->as);
    mem_free(taking);
}

static void taking_done(uv_work_t *work, int)
{
    struct taking *taking = container_of(work, struct taking, work);
    struct trial *trial = taking->trial;
    bool at_end = taking->as == NULL;
    trial->files_cut = atomic_load(&trial->agent->hurry);
    if (!trial->abandoned) {
        hand_over(taking);
        report_staging(taking);
        if (at_end) {
            attempt_files_report(taking->left, &taking->capture);
        }
        answer(taking);
    }
    taking_free(taking);
    if (at_end && !trial->abandoned) {
        trial->takings--;
        trial_over(trial);
    } else {
        trial_job_done(trial);
    }
}

void trial_job_done(struct trial *trial)
{
    if (--trial->takings > 0) {
        return;
    }
    if (trial->abandoned) {
        trial_abandoned(trial);
    } else if (trial->gone && trial->gpus.on_sampled == NULL) {
        artifacts_end(trial);
    }
}

/* Paths from the depot stay valid when a home is moved or copied. */
static void choose_staging(struct taking *taking)
{
    const struct trial *trial = taking->trial;
    const struct agent *agent = trial->agent;
    const char *const roots[] = { agent->preparer.in_place ? "../../.."
                                                           : agent->shared_dir,
                                  "../..", trial->sweep->checkpoint_path };
    for (size_t i = 0; i < ARRAY_LEN(roots); i++) {
        if (roots[i] != NULL) {
            vec_push(&taking->capture.staging,
                     mem_printf("%s/" STAGING_DIR "/%s", roots[i], trial->name));
        }
    }
    taking->capture.stages_in_home = roots[0] != NULL;
}

static struct taking *taking_start(struct taking request)
{
    struct taking *taking = mem_dup(&request, sizeof request);
    struct agent *agent = taking->trial->agent;
    capture_init(&taking->capture, depot_new_dir(agent->depot), ++agent->takings,
                 depot_room(agent->depot), &agent->hurry);
    if (taking->left != NULL) {
        choose_staging(taking);
    }
    taking->trial->takings++;
    int rc = uv_queue_work(agent->loop, &taking->work, taking_run, taking_done);
    ASSERT(rc == 0);
    return taking;
}

/* ---- who asks ---------------------------------------------------------------------
 */

struct taking *artifacts_log(struct trial *trial,
                             const struct taking_waiter *waiter,
                             int fd,
                             struct str as)
{
    return taking_start((struct taking){ .trial = trial,
                                         .waiter = *waiter,
                                         .fd = fd,
                                         .as = mem_strndup(as.ptr, as.len) });
}

void artifacts_take(struct trial *trial,
                    const struct taking_waiter *waiter,
                    const struct client_file *file)
{
    bool is_own = strcmp(file->run, trial->run_id.hex) == 0;
    taking_start((struct taking){ .trial = trial,
                                  .waiter = *waiter,
                                  .fd = -1,
                                  .body = mem_strdup(file->body),
                                  .run = is_own ? NULL : mem_strdup(file->run),
                                  .as = mem_strdup(file->path) });
}

void artifacts_let_go(struct taking *taking)
{
    taking->waiter.taken = NULL;
}

void artifacts_end(struct trial *trial)
{
    if (trial->takings > 0) {
        return; /* comes again when they are done */
    }
    struct attempt_files *left = attempt_files_create(trial);
    if (left != NULL) {
        taking_start((struct taking){ .trial = trial, .fd = -1, .left = left });
    } else {
        trial_over(trial);
    }
}
