/* SPDX-License-Identifier: Apache-2.0 */
/* workers.c – writes, submits and monitors the sweep of a model's workers.
 *
 * A worker exits with status 0 on BYE, or after some time without a dispatcher, so
 * the sweep finishes even if the process that submitted it was killed. Tags
 * identify such sweeps and that process. */
#include "serving/deploy/deploy.h"

#include <inttypes.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/process.h"
#include "client/project/project_send.h"
#include "client/project/project_source.h"
#include "core/internal_sweep.h"
#include "serving/registry/registry.h"

#define CAUSE_STOPPED "not served any more"
/* Finished sweeps that are kept for their logs: of one model and command, and of all
 * directories with the same name. docs/reference/serving.md states both. */
#define KEPT_PER_MODEL 10u
#define KEPT_PER_NAME  100u
/* The end of a worker's log that is searched for its key. */
#define LOG_TAIL_BYTES 8192
/* Waiting times for a coordinator that is being replaced. Both can delay Ctrl-C. */
#define SUBMIT_MS 10000
#define STOP_MS   2000
#define RETRY_MS  100
/* Lost machines are retried practically forever. A worker that exits cannot work, so it
 * is retried only a few times. */
#define RETRIES_LOST   1000
#define RETRIES_FAILED 2
#define FILE_BYTES_MAX ((size_t)64 * 1024)

enum err_code workers_listen(struct dispatcher_config *config,
                             bool is_remote,
                             char **scratch_out,
                             struct dispatcher **out,
                             struct err *err)
{
    enum err_code code = project_make_scratch(scratch_out, err);
    config->listen = is_remote ? "tcp://*:*" : "tcp://127.0.0.1:*";
    config->dir = *scratch_out;
    return code == ERR_OK ? dispatcher_create(config, out, err) : code;
}

size_t workers_connected(const struct dispatcher *dispatcher, uint32_t number)
{
    struct model_stats stats;
    return dispatcher_stats(dispatcher, number, &stats) ? stats.workers + stats.loading
                                                        : 0;
}

/* ---- the owning process ---------------------------------------------------------- */

/* "MACHINE PID TICKS" of this process. */
static char *owner_name(void)
{
    struct utsname machine = { .nodename = "" };
    uint64_t ticks = 0;
    IGNORE_ERR(uname(&machine), "cannot fail with room for it");
    IGNORE_ERR(process_start_time(getpid(), &ticks), "0 is nobody's");
    return mem_printf("%s %d %" PRIu64, machine.nodename, (int)getpid(), ticks);
}

/* True only for a process of this machine that has exited. */
static bool owner_is_gone(const char *name)
{
    struct utsname machine = { .nodename = "" };
    struct str rest = str_from(name);
    struct str host = {};
    struct str number = {};
    uint64_t pid = 0;
    uint64_t reported = 0;
    uint64_t ticks = 0;
    IGNORE_ERR(uname(&machine), "cannot fail with room for it");
    if (!str_split_next(&rest, ' ', &host) || !str_split_next(&rest, ' ', &number)
        || !str_eq(host, str_from(machine.nodename))
        || num_parse_u64(number, &pid) != ERR_OK || pid == 0 || pid > INT32_MAX
        || num_parse_u64(rest, &reported) != ERR_OK) {
        return false;
    }
    return !process_start_time((pid_t)pid, &ticks) || ticks != reported;
}

/* ---- the file -------------------------------------------------------------------- */

/* "serve-digits": of the model, else of its directory. */
static char *sweep_name(const struct model_folder *folder)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "0123456789._-";
    const char *name =
        folder->name != NULL ? folder->name : text_base_name(folder->origin);
    AUTO_FREE char *text = mem_printf(INTERNAL_SERVE_PREFIX "%s", name);
    size_t len = strlen(text);
    for (size_t i = strspn(text, plain); i < len; i += strspn(text + i, plain)) {
        text[i] = '-';
    }
    return mem_strndup(text, MIN_OF(len, NAME_BYTES_MAX));
}

static void add_text(struct strbuf *out, const char *before, const char *text)
{
    strbuf_adds(out, before);
    json_emit_str(str_from(text), out);
}

/* "digits/7", or a path. */
static char *model_label(const struct model_folder *folder)
{
    return folder->name != NULL
               ? mem_printf("%s/%lld", folder->name, (long long)folder->version)
               : mem_strdup(folder->origin);
}

/* `experiment` is set in a home with users, whose agents may be other Unix accounts
 * that cannot read the model's directory. */
static void write_file(const struct workers *workers,
                       const char *env,
                       const char *experiment,
                       struct strbuf *out)
{
    const struct workers_config *config = &workers->config;
    AUTO_FREE char *name = sweep_name(config->folder);
    AUTO_FREE char *owner = owner_name();
    AUTO_FREE char *served = model_label(config->folder);
    AUTO_FREE char *address = admission_address(config->token);
    strbuf_addf(out, "# Workers of a model that is served, written by winnow.\n"
                     "sweep: 1\n");
    add_text(out, "name: ", name);
    add_text(out, INTERNAL_SERVE_COMMAND, address);
    strbuf_addf(out,
                ", \"%" PRIu32 "\"]\n"
                "project: {package: %s, copy: false, env: %s}\n"
                "objective: {metric: answered, goal: max}\n",
                config->model,
                config->is_remote || experiment != NULL ? "true" : "false", env);
    if (experiment != NULL) {
        add_text(out, "experiment: ", experiment);
        strbuf_addc(out, '\n');
    }
    strbuf_addf(out, "space:\n  replica: {int: [1, %" PRIu32 "]}\n", config->replicas);
    strbuf_addf(out,
                "search: {sampler: grid}\n"
                "budget: {failures: {max: 100%%, first: 1}}\n"
                "run:\n"
                "  resources: {cpus: 0}\n"
                "  retry: {failed: %d, lost: %d, preempted: %d, oom: %d}\n",
                RETRIES_FAILED, RETRIES_LOST, RETRIES_LOST, RETRIES_FAILED);
    add_text(out, "tags: {" WORKERS_TAG_MODEL ": ", served);
    add_text(out, ", " INTERNAL_TAG_OWNER ": ", owner);
    strbuf_adds(out,
                config->is_batch ? ", " INTERNAL_TAG_BATCH ": \"true\"}\n" : "}\n");
}

/* ---- earlier sweeps -------------------------------------------------------------- */

static enum err_code
show(const struct where *where, const char *sweep, json_t **out, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("ref", sweep);
    return where_request(where, "show", args, out, err);
}

/* The tags of a row of `ls`; NULL unless it is a sweep of workers. */
static json_t *read_tags(const struct where *where, const json_t *sweep)
{
    AUTO_JSON json_t *found = NULL;
    if (!str_starts(str_from(json_text(sweep, "name")), STR_LIT(INTERNAL_SERVE_PREFIX))
        || show(where, json_text(sweep, "id"), &found, NULL) != ERR_OK) {
        return NULL;
    }
    json_t *tags = json_object_get(found, "tags");
    return json_str(tags, INTERNAL_TAG_OWNER) != NULL ? json_incref(tags) : NULL;
}

static bool is_over(const json_t *sweep)
{
    return json_object_get(sweep, "end_time") != NULL;
}

bool workers_belong_to_server(const struct where *where, const json_t *sweep)
{
    bool runs = strcmp(json_text(sweep, "state"), "running") == 0;
    AUTO_JSON json_t *tags = runs ? read_tags(where, sweep) : NULL;
    return tags != NULL && json_str(tags, INTERNAL_TAG_BATCH) == NULL
           && !owner_is_gone(json_text(tags, INTERNAL_TAG_OWNER));
}

/* Also without a coordinator, or the next one would start the workers again. */
void workers_stop_sweep(const struct where *where, const char *sweep, const char *cause)
{
    AUTO_JSON json_t *response = NULL;
    struct err err = {};
    const struct ev_steer stop = { .verb = STEER_STOP, .sweep = sweep, .cause = cause };
    struct mono deadline = mono_add_ms(clock_mono(), STOP_MS);
    /* After other errors it is over already, or its workers exit by themselves. */
    enum err_code code = where_steer(where, &stop, NULL, &response, &err);
    while ((code == ERR_LOCKED || code == ERR_CLOSED) && where->connect == NULL
           && mono_before(clock_mono(), deadline)) {
        clock_sleep_ms(RETRY_MS);
        code = where_steer(where, &stop, NULL, &response, &err);
    }
}

static void end_orphans(const struct where *where, const json_t *sweeps)
{
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        AUTO_JSON json_t *tags = is_over(sweep) ? NULL : read_tags(where, sweep);
        if (tags != NULL && owner_is_gone(json_text(tags, INTERNAL_TAG_OWNER))) {
            workers_stop_sweep(where, json_text(sweep, "id"), CAUSE_STOPPED);
        }
    }
}

/* All versions of a registered model count as one model. */
static bool is_same_model(const struct model_folder *folder, const char *label)
{
    if (folder->name == NULL) {
        return strcmp(label, folder->origin) == 0;
    }
    return text_has_head(label, folder->name, '/');
}

/* Makes room for one more sweep of this model and command. `sweeps` is newest first. */
static void remove_oldest(const struct workers_config *config, const json_t *sweeps)
{
    AUTO_FREE char *name = sweep_name(config->folder);
    size_t of_model = 0;
    size_t of_name = 0;
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        bool is_candidate =
            is_over(sweep) && strcmp(json_text(sweep, "name"), name) == 0;
        AUTO_JSON json_t *tags = is_candidate ? read_tags(config->where, sweep) : NULL;
        if (tags == NULL
            || (json_str(tags, INTERNAL_TAG_BATCH) != NULL) != config->is_batch) {
            continue;
        }
        if ((is_same_model(config->folder, json_text(tags, WORKERS_TAG_MODEL))
             && ++of_model >= KEPT_PER_MODEL)
            || ++of_name >= KEPT_PER_NAME) {
            AUTO_JSON json_t *args = json_object_with("run", json_text(sweep, "id"));
            IGNORE_ERR(where_request(config->where, "remove", args, NULL, NULL),
                       "the next command tries again");
        }
    }
}

/* ---- starting -------------------------------------------------------------------- */

enum err_code workers_submit(const struct where *where,
                             const struct spec_file *file,
                             json_t **response_out,
                             struct err *err)
{
    struct mono deadline = mono_add_ms(clock_mono(), SUBMIT_MS);
    enum err_code code = project_submit(where, file, response_out, err);
    while (code == ERR_CLOSED && mono_before(clock_mono(), deadline)) {
        clock_sleep_ms(RETRY_MS);
        if (where_request(where, "ping", NULL, NULL, NULL) == ERR_OK) {
            code = project_submit(where, file, response_out, err);
        }
    }
    return code;
}

enum err_code workers_begin(struct workers *workers, struct err *err)
{
    const struct workers_config *config = &workers->config;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    AUTO_JSON json_t *sweeps = NULL;
    AUTO_JSON json_t *response = NULL;
    AUTO_PRIVATE_EXPERIMENT struct private_experiment experiment = { .name = NULL };
    const char *id = NULL;
    const char *env = NULL;
    if (model_folder_env(config->folder, config->env, &env, err) != ERR_OK
        || private_experiment_open(config->where, &experiment, err) != ERR_OK) {
        return err->code;
    }
    if (where_request(config->where, "ls", NULL, &sweeps, NULL) == ERR_OK) {
        end_orphans(config->where, sweeps);
        remove_oldest(config, sweeps);
    }
    write_file(workers, env, experiment.name, &text);
    if (spec_file_from_text(strbuf_cstr(&text), "workers of the model",
                            config->folder->path, &file, err)
        != ERR_OK) {
        return err->code;
    }
    file.is_model = true;
    if (workers_submit(config->where, &file, &response, err) != ERR_OK
        || json_get_str(response, "id", "", &id, err) != ERR_OK) {
        return err->code;
    }
    mem_free(workers->sweep);
    workers->sweep = mem_strdup(id);
    workers->seen = clock_mono();
    return ERR_OK;
}

/* ---- monitoring ------------------------------------------------------------------ */

/* Admits the workers that wait. */
static void admit_workers(const struct workers *workers)
{
    const struct where *where = workers->config.where;
    AUTO_JSON json_t *args = json_object_with("sweep", workers->sweep);
    AUTO_JSON json_t *logs = NULL;
    struct err err = {};
    json_put_i64(args, "bytes", LOG_TAIL_BYTES);
    json_put_bool(args, "end", true);
    IGNORE_ERR(where_request(where, "logs", args, &logs, NULL), "the next check tries");
    for (size_t i = 0; i < json_array_size(logs); i++) {
        const json_t *log = json_array_get(logs, i);
        if (!json_flag(log, "ended")
            && admission_grant(json_text(log, "data"), workers->config.keys_dir, &err)
                   != ERR_OK) {
            where->warn("cannot admit a worker: %s", err.msg);
        }
    }
}

enum err_code workers_check(struct workers *workers, size_t connected, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    struct err cause = {};
    enum err_code code = show(workers->config.where, workers->sweep, &found, &cause);
    if (code == ERR_NOTFOUND) {
        return err_set(err, code, "the sweep of the workers was deleted");
    }
    if (code == ERR_OK && connected == 0) {
        stall_probe(&workers->stall, workers->config.where, workers->sweep);
    } else {
        workers->stall = (struct stall){ .kind = STALL_NONE };
    }
    if (code == ERR_OK || connected > 0) {
        workers->seen = clock_mono();
    }
    if (code != ERR_OK) {
        return mono_diff_ms(clock_mono(), workers->seen) < WORKERS_OUTAGE_MS
                   ? ERR_OK
                   : err_set(err, ERR_CLOSED,
                             "no worker is left, and the coordinator has been "
                             "unreachable for %d s (%s): restart it",
                             (int)(WORKERS_OUTAGE_MS / MS_PER_S), cause.msg);
    }
    if (connected < workers->config.replicas) {
        admit_workers(workers);
    }
    if (strcmp(json_text(found, "state"), "running") == 0) {
        return ERR_OK;
    }
    const json_t *failure = json_object_get(found, "failure");
    if (failure == NULL) {
        return err_set(err, ERR_STATE, "%s", json_text(found, "cause"));
    }
    return err_set(err, ERR_STATE, "%s; see winnow logs %.8s%s",
                   json_text(failure, "reason"), workers->sweep,
                   workers->config.where_options);
}

void workers_recover(const struct workers *workers)
{
    const struct where *where = workers->config.where;
    AUTO_JSON json_t *found = NULL;
    AUTO_JSON json_t *args = json_object_with("sweep", workers->sweep);
    json_put_str(args, "cause", "the model is served");
    IGNORE_ERR(show(where, workers->sweep, &found, NULL), "workers_check reports it");
    if (json_int(json_object_get(found, "trials"), "failed") > 0) {
        IGNORE_ERR(where_request(where, "retry", args, NULL, NULL), "as above");
    }
    if (strcmp(json_text(found, "state"), "paused") == 0) {
        IGNORE_ERR(where_request(where, "resume", args, NULL, NULL), "as above");
    }
}

bool workers_should_move(const struct workers *workers)
{
    AUTO_JSON json_t *explanation = NULL;
    bool is_drained = false;
    bool has_target = false;
    IGNORE_ERR(
        where_explain(workers->config.where, workers->sweep, NULL, &explanation, NULL),
        "the next check tries");
    const json_t *agents = json_object_get(explanation, "agents");
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *agent = json_array_get(agents, i);
        if (json_flag(agent, "drained")) {
            is_drained = is_drained || json_int(agent, "of_sweep") > 0;
        } else {
            has_target = has_target || !json_flag(agent, "leaving");
        }
    }
    return is_drained && has_target;
}

void workers_end(struct workers *workers)
{
    if (workers->sweep != NULL) {
        workers_stop_sweep(workers->config.where, workers->sweep, CAUSE_STOPPED);
    }
    mem_free(mem_take(&workers->sweep));
}
