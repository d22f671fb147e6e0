/* SPDX-License-Identifier: Apache-2.0 */
/* workers.c – writes, submits and monitors the sweep of a model's workers.
 *
 * A worker exits with status 0 on BYE, or after some time without a dispatcher, so
 * the sweep finishes even if the process that submitted it was killed. Tags
 * identify such sweeps and that process. */
#include "serving/deploy/workers.h"

#include <inttypes.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/process.h"
#include "core/internal_sweep.h"
#include "project/project_send.h"
#include "project/project_source.h"
#include "project/spec_file.h"

#define TAG_OWNER "winnow.serve.asker"
/* Finished worker sweeps that are kept for troubleshooting. */
#define OVER_MAX 8u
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

/* Known to be gone: it was a process of this machine. */
static bool owner_is_gone(const char *name)
{
    struct utsname machine = { .nodename = "" };
    struct str rest = str_from(name);
    struct str host = { 0 };
    struct str number = { 0 };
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
    const char *slash = strrchr(folder->path, '/');
    const char *name = folder->name != NULL ? folder->name
                       : slash != NULL      ? slash + 1
                                            : folder->path;
    AUTO_FREE char *text = mem_printf(INTERNAL_SERVE_PREFIX "%s", name);
    size_t len = strlen(text);
    for (size_t i = strspn(text, plain); i < len; i += strspn(text + i, plain)) {
        text[i] = '-';
    }
    return mem_strndup(text, len < NAME_BYTES_MAX ? len : NAME_BYTES_MAX);
}

static void add_text(struct strbuf *out, const char *before, const char *text)
{
    strbuf_adds(out, before);
    json_emit_str(str_from(text), out);
}

/* The token is a parameter because other users can read command lines but not the
 * environment. */
static void write_file(const struct workers_config *config, struct strbuf *out)
{
    const struct model_folder *folder = config->folder;
    AUTO_FREE char *name = sweep_name(folder);
    AUTO_FREE char *owner = owner_name();
    AUTO_FREE char *served =
        folder->name != NULL
            ? mem_printf("%s/%lld", folder->name, (long long)folder->version)
            : mem_strdup(folder->path);
    strbuf_addf(out, "# Workers of a model that is served, written by winnow.\n"
                     "sweep: 1\n");
    add_text(out, "name: ", name);
    strbuf_addf(out,
                INTERNAL_SERVE_COMMAND "\"-\", \"%" PRIu32 "\"]\n"
                                       "project: {package: %s, copy: false, env: %s}\n"
                                       "objective: {metric: answered, goal: max}\n",
                config->model, config->is_remote ? "true" : "false",
                config->env != NULL ? config->env : "auto");
    strbuf_addf(out, "space:\n  replica: {int: [1, %" PRIu32 "]}\n", config->replicas);
    add_text(out, "  token: {choice: [", config->token);
    strbuf_addf(out,
                "]}\n"
                "search: {sampler: grid}\n"
                "budget: {failures: {max: 100%%, first: 1}}\n"
                "run:\n"
                "  resources: {cpus: 0}\n"
                "  retry: {failed: %d, lost: %d, preempted: %d, oom: %d}\n",
                RETRIES_FAILED, RETRIES_LOST, RETRIES_LOST, RETRIES_FAILED);
    add_text(out, "tags: {" WORKERS_TAG_MODEL ": ", served);
    add_text(out, ", " TAG_OWNER ": ", owner);
    strbuf_adds(out, "}\n");
}

enum err_code workers_begin(const struct where *where,
                            const struct workers_config *config,
                            char **sweep_out,
                            struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    AUTO_JSON json_t *response = NULL;
    const char *id = NULL;
    write_file(config, &text);
    if (spec_file_from_text(strbuf_cstr(&text), "workers of the model",
                            config->folder->path, &file, err)
            != ERR_OK
        || project_submit(where, &file, &response, err) != ERR_OK
        || json_get_str(response, "id", "", &id, err) != ERR_OK) {
        return err->code;
    }
    *sweep_out = mem_strdup(id);
    return ERR_OK;
}

/* ---- afterwards ------------------------------------------------------------------ */

static enum err_code
show(const struct where *where, const char *sweep, json_t **out, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("ref", sweep);
    return where_request(where, "show", args, out, err);
}

enum err_code
workers_check(const struct where *where, const char *sweep, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    enum err_code code = show(where, sweep, &found, err);
    if (code != ERR_OK || strcmp(json_text(found, "state"), "running") == 0) {
        return code;
    }
    const json_t *failure = json_object_get(found, "failure");
    return err_set(err, ERR_STATE, "%s",
                   failure != NULL ? json_text(failure, "reason")
                                   : json_text(found, "cause"));
}

enum err_code
workers_recover(const struct where *where, const char *sweep, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    AUTO_JSON json_t *args = json_object();
    enum err_code code = show(where, sweep, &found, err);
    const json_t *trials = json_object_get(found, "trials");
    json_put_str(args, "sweep", sweep);
    json_put_str(args, "cause", "the model is served");
    if (code == ERR_OK && json_int(trials, "failed") > 0) {
        code = where_request(where, "retry", args, NULL, err);
    }
    if (code == ERR_OK && strcmp(json_text(found, "state"), "paused") == 0) {
        return where_request(where, "resume", args, NULL, err);
    }
    return code == ERR_OK ? workers_check(where, sweep, err) : code;
}

void workers_end(const struct where *where, const char *sweep)
{
    AUTO_JSON json_t *args = json_object_with("sweep", sweep);
    json_put_str(args, "cause", "not served any more");
    IGNORE_ERR(where_request(where, "stop", args, NULL, NULL),
               "it is over already, or its workers see themselves that nobody asks");
}

static void remove_sweep(const struct where *where, const char *sweep)
{
    AUTO_JSON json_t *args = json_object_with("run", sweep);
    IGNORE_ERR(where_request(where, "remove", args, NULL, NULL), "the next one tries");
}

void workers_clear(const struct where *where)
{
    AUTO_JSON json_t *sweeps = NULL;
    size_t over = 0;
    if (where_request(where, "ls", NULL, &sweeps, NULL) != ERR_OK) {
        return;
    }
    for (size_t i = 0; i < json_array_size(sweeps); i++) { /* newest first */
        const json_t *sweep = json_array_get(sweeps, i);
        const char *id = json_text(sweep, "id");
        AUTO_JSON json_t *found = NULL;
        if (!str_starts(str_from(json_text(sweep, "name")),
                        STR_LIT(INTERNAL_SERVE_PREFIX))
            || show(where, id, &found, NULL) != ERR_OK) {
            continue;
        }
        const char *owner = json_text(json_object_get(found, "tags"), TAG_OWNER);
        bool is_over = json_object_get(sweep, "end_time") != NULL;
        if (owner[0] != '\0' && !is_over && owner_is_gone(owner)) {
            workers_end(where, id);
        } else if (owner[0] != '\0' && is_over && ++over > OVER_MAX) {
            remove_sweep(where, id);
        }
    }
}
