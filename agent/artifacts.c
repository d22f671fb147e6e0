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

#include <string.h>
#include <time.h>
#include <unistd.h>

#include "agent/capture.h"
#include "agent/helper/protocol.h"
#include "agent/internal.h"
#include "agent/observer.h"
#include "base/limits.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/times.h"
#include "core/output_names.h"
#include "core/work_files.h"

/* The longest wait for the clock that dates files: it may have been set back. */
#define SETTLE_MS_MAX 100

/* Files being taken. */
struct taking {
    uv_work_t work;
    struct trial *trial;
    struct taking_waiter waiter;
    int fd;     /* of what `winnow log artifact` named, or -1 */
    char *body; /* file of the agent's own that a client sent, or NULL */
    char *run;  /* whose it is; NULL: the trial's */
    char *as;   /* its name; NULL: it is all that the attempt left */
    struct capture capture;
    json_t *pins; /* of the declared outputs; NULL: they were not taken */
    struct err outputs_err;

    bool keeps_checkpoint;
    struct work_files work_files;
    struct trial_writes writes;
};

/* ---- taking, on the pool ----------------------------------------------------------
 */

/* An MLmodel that the trial did not write is the user's, and says how to load the files
 * that the trial wrote beside it. A pattern for all of that directory, such as the one
 * that `model` implies, then takes the unchanged files too. */
static void take_rest_of_model(const struct trial *trial,
                               struct capture *capture,
                               const char *pattern)
{
    const char *slash = strrchr(pattern, '/');
    if (slash == NULL || slash[1 + strspn(slash + 1, "*")] != '\0') {
        return;
    }
    struct str prefix = { pattern, (size_t)(slash + 1 - pattern) };
    AUTO_FREE char *mlmodel = mem_printf("%.*sMLmodel", STR_ARG(prefix));
    bool wrote = false;
    for (size_t i = 0; i < capture->files.len; i++) {
        const char *path = capture->files.ptr[i].path;
        if (strcmp(path, mlmodel) == 0) {
            return;
        }
        wrote |= str_starts(str_from(path), prefix);
    }
    AUTO_FREE char *file = fsx_path_join(trial->launch.work_dir, mlmodel);
    if (wrote && fsx_exists(file)) {
        struct capture_filter filter = { &pattern, 1, trial->since, .older = true };
        capture_matching(capture, trial->launch.work_dir, &filter);
    }
}

/* Its own folder, and what the sweep's file names in its working directory. */
static void take_what_is_left(const struct trial *trial, struct capture *capture)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    AUTO_FREE const char **patterns =
        mem_alloc_array(spec->artifacts_len, sizeof *patterns);
    struct capture_filter filter = { .patterns = patterns,
                                     .patterns_len = spec->artifacts_len,
                                     .since = trial->since,
                                     .may_move = trial->project != NULL };
    for (size_t i = 0; i < spec->artifacts_len; i++) {
        patterns[i] = spec->artifacts[i].path;
    }
    if (scratch_has_artifacts(trial->scratch)) {
        /* Every trial keeps these, and a hash saves the upload of equal ones. */
        capture->is_deduplicated = true;
        capture_folder(capture, trial->scratch->artifacts_dir);
        capture->is_deduplicated = false;
    }
    if (filter.patterns_len > 0) {
        capture_matching(capture, trial->launch.work_dir, &filter);
    }
    for (size_t i = 0; i < filter.patterns_len; i++) {
        take_rest_of_model(trial, capture, patterns[i]);
    }
}

/* They come first, so that other files cannot use up the space that they need. */
static void take_outputs(struct taking *taking)
{
    const struct trial *trial = taking->trial;
    if (trial->sweep->spec->outputs_len > 0 && trial->end.exit_code == 0
        && trial->end.outcome == HELPER_OUTCOME_ENDED) {
        taking->pins = json_array();
        IGNORE_ERR(declared_outputs_take(trial, &taking->capture, taking->pins,
                                         &taking->outputs_err),
                   "it fails the attempt on the loop's thread");
    }
}

/* An observed trial is a test run, whose home is discarded. */
static bool keeps_work_files(const struct trial *trial)
{
    return trial->project != NULL && trial->sweep->keeps_work_files
           && trial->agent->observer == NULL;
}

static void taking_run(uv_work_t *work)
{
    struct taking *taking = container_of(work, struct taking, work);
    if (taking->body != NULL) {
        capture_own(&taking->capture, taking->body, taking->as);
    } else if (taking->fd >= 0) {
        capture_open(&taking->capture, taking->fd, taking->as);
    } else {
        shared_files_read(taking->trial, &taking->writes);
        take_outputs(taking);
        take_what_is_left(taking->trial, &taking->capture);
        if (taking->keeps_checkpoint) {
            work_files_take_checkpoint(taking->trial, &taking->capture,
                                       &taking->work_files);
        }
        if (keeps_work_files(taking->trial)
            && !work_copy_is_unchanged(taking->trial->project)) {
            work_files_take(taking->trial, &taking->capture, &taking->work_files);
        }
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
    struct err err = { 0 };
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
    trial->files_taken += len;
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

static void report_work_files(struct trial *trial, const struct work_files *files)
{
    if (files->written > 0) {
        AUTO_FREE char *count = mem_printf("%zu", files->written);
        trial_set_tag(trial, TAG_FILES_WRITTEN, count);
    }
    if (files->discarded != NULL) {
        trial_set_tag(trial, TAG_FILES_DISCARDED, files->discarded);
    }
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

/* Reports the outputs' pins after their files, or else fails the attempt. */
static void report_outputs(struct taking *taking)
{
    struct trial *trial = taking->trial;
    struct err *err = &taking->outputs_err;
    for (size_t i = 0; i < taking->capture.files.len; i++) {
        const struct captured *file = &taking->capture.files.ptr[i];
        if (file->kept != NULL && err->code == ERR_OK
            && str_starts(str_from(file->path), STR_LIT(OUTPUTS_DIR "/"))) {
            err_set(err, ERR_FULL,
                    "the agent could not store '%s': the attempt's log has the reason",
                    file->path);
        }
    }
    if (err->code != ERR_OK) {
        if (trial->failure == NULL) {
            trial->failure = mem_strdup(err->msg);
        }
        return;
    }
    for (size_t i = 0; i < json_array_size(taking->pins); i++) {
        AUTO_JSON json_t *entry = json_object();
        json_put(entry, trial->sweep->spec->outputs[i].path,
                 json_incref(json_array_get(taking->pins, i)));
        AUTO_FREE char *name = mem_printf(TAG_OUTPUT_PREFIX "%zu", i);
        AUTO_FREE char *value = json_dump_line(entry);
        trial_set_tag(trial, name, value);
    }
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
    json_decref(taking->pins);
    trial_writes_fini(&taking->writes);
    mem_free(taking->work_files.discarded);
    mem_free(taking->body);
    mem_free(taking->run);
    mem_free(taking->as);
    mem_free(taking);
}

static void taking_done(uv_work_t *work, int status)
{
    UNUSED(status);
    struct taking *taking = container_of(work, struct taking, work);
    struct trial *trial = taking->trial;
    bool at_end = taking->as == NULL;
    trial->takings--;
    trial->files_cut = atomic_load(&trial->agent->hurry);
    if (!trial->abandoned) {
        hand_over(taking);
        report_work_files(trial, &taking->work_files);
        report_staging(taking);
        if (at_end) {
            shared_files_report(trial, &taking->writes, &taking->capture);
        }
        if (taking->pins != NULL) {
            report_outputs(taking);
        }
        answer(taking);
    }
    taking_free(taking);
    if (trial->takings > 0) {
        return;
    }
    if (trial->abandoned) {
        trial_abandoned(trial);
    } else if (at_end) {
        trial_over(trial);
    } else if (trial->gone) {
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

static void taking_start(struct taking *taking)
{
    struct agent *agent = taking->trial->agent;
    capture_init(&taking->capture, depot_new_dir(agent->depot), ++agent->takings,
                 depot_room(agent->depot), &agent->hurry);
    size_t taken = taking->trial->files_taken;
    taking->capture.files_max =
        taken < ARTIFACTS_PER_ATTEMPT_MAX ? ARTIFACTS_PER_ATTEMPT_MAX - taken : 0;
    if (taking->as == NULL && taking->trial->sweep->stages_files) {
        choose_staging(taking);
    }
    taking->trial->takings++;
    int rc = uv_queue_work(agent->loop, &taking->work, taking_run, taking_done);
    ASSERT(rc == 0);
}

/* ---- who asks ---------------------------------------------------------------------
 */

struct taking *artifacts_log(struct trial *trial,
                             const struct taking_waiter *waiter,
                             int fd,
                             struct str as)
{
    struct taking *taking = mem_alloc(sizeof *taking);
    taking->trial = trial;
    taking->waiter = *waiter;
    taking->fd = fd;
    taking->as = mem_strndup(as.ptr, as.len);
    taking_start(taking);
    return taking;
}

void artifacts_take(struct trial *trial,
                    const struct taking_waiter *waiter,
                    const struct client_file *file)
{
    struct taking *taking = mem_alloc(sizeof *taking);
    taking->trial = trial;
    taking->waiter = *waiter;
    taking->fd = -1;
    taking->body = mem_strdup(file->body);
    taking->as = mem_strdup(file->path);
    if (strcmp(file->run, trial->run_id.hex) != 0) {
        taking->run = mem_strdup(file->run);
    }
    taking_start(taking);
}

void artifacts_let_go(struct taking *taking)
{
    taking->waiter.taken = NULL;
}

/* Files are dated by this clock, which lags behind the other up to some ticks, or by
 * the other one, if somebody had looked at their date. */
static struct timespec file_clock(void)
{
    struct timespec now = { 0 };
    IGNORE_ERR(clock_gettime(CLOCK_REALTIME_COARSE, &now), "the clock is there");
    return now;
}

void artifacts_settle(struct trial *trial)
{
    static const struct timespec pause = { .tv_nsec = NS_PER_MS };
    if (trial->copy_err.code == ERR_OK) {
        IGNORE_ERR(declared_outputs_clear(trial, &trial->copy_err),
                   "it fails the start on the loop's thread");
    }
    int rounds = trial->sweep->spec->artifacts_len > 0 ? SETTLE_MS_MAX : 0;
    struct timespec from = { 0 };
    struct timespec now = file_clock();
    IGNORE_ERR(clock_gettime(CLOCK_REALTIME, &from), "the clock is there");
    while (rounds-- > 0
           && (now.tv_sec < from.tv_sec
               || (now.tv_sec == from.tv_sec && now.tv_nsec <= from.tv_nsec))) {
        IGNORE_ERR(nanosleep(&pause, NULL), "asked again");
        now = file_clock();
    }
}

static void notify_observer(const struct trial *trial, bool exited)
{
    const struct trial_observer *observer = trial->agent->observer;
    if (observer != NULL && trial->scratch != NULL) {
        const struct work_copy *copy = trial->project;
        const struct trial_directories directories = {
            .work = trial->launch.work_dir,
            .scratch = trial->scratch->dir,
            .checkpoint = trial->checkpoint_dir,
            .top = copy != NULL ? work_copy_dir(copy) : trial->prepared->root,
            .original = trial->prepared->root,
            .above = copy != NULL ? work_copy_ancestors(copy)->top : NULL,
            .run_id = trial->run_id.hex,
        };
        (exited ? observer->exited : observer->starting)(observer->ctx, &directories);
    }
}

void artifacts_from_now(struct trial *trial)
{
    notify_observer(trial, false);
    trial->since = file_clock();
    shared_files_begin(trial);
    if (trial->checkpoint_dir != NULL) {
        recovery_mark(trial);
    }
}

void artifacts_end(struct trial *trial)
{
    if (trial->takings > 0) {
        return; /* comes again when they are done */
    }
    notify_observer(trial, true);
    if (trial->scratch != NULL && work_copy_original(trial->project) != NULL) {
        shared_files_check_copy(trial);
    }
    struct trial_writes writes = { 0 };
    bool keeps_checkpoint = work_files_need_checkpoint(trial);
    if (trial->scratch == NULL || trial->no_space /* its files may be truncated */
        || (!shared_files_end(trial, &writes) && !keeps_checkpoint
            && !scratch_has_artifacts(trial->scratch)
            && trial->sweep->spec->artifacts_len == 0
            && (!keeps_work_files(trial)
                || work_copy_is_plainly_unchanged(trial->project)))) {
        trial_over(trial);
        return;
    }
    struct taking *taking = mem_alloc(sizeof *taking);
    taking->trial = trial;
    taking->fd = -1;
    taking->writes = writes;
    taking->keeps_checkpoint = keeps_checkpoint;
    taking_start(taking);
}
