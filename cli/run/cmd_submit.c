/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_submit.c – `winnow submit FILE`: give a sweep to whoever holds the place, and
 * with
 * --follow wait for its end. Does not know how sweeps run. */
#include "base/sys/fsx.h"
#include "cli/gpu_request.h"
#include "cli/io/io.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/cli.h"
#include "cli/io/output.h"
#include "cli/local_run.h"
#include "cli/pool/pool_options.h"
#include "cli/run/earlier_sweep.h"
#include "cli/run/internal.h"
#include "cli/run/resume.h"
#include "client/launch/launch.h"
#include "client/project/inputs.h"
#include "client/project/project_send.h"
#include "client/project/shell_environment.h"
#include "client/project/spec_load.h"

/* Words of the command that name files beside the project: agents will not have them.
 */
static void say_outside(const struct sweep_spec *spec,
                        const struct project_source *source)
{
    for (size_t i = 0; i < command_words_len(spec->command); i++) {
        const char *word = command_word(spec->command, i);
        AUTO_FREE char *path = fsx_path_join(source->folder, word);
        if (strncmp(word, "../", 3) == 0 && fsx_exists(path)
            && !project_source_holds(source, path)) {
            output_say(
                "'%s' is outside the project and is not sent to agents: list "
                "it in 'inputs', or set 'project.path' to a directory that contains it",
                word);
        }
    }
}

/* Packs and sends the project, then asks for the sweep. */
static enum err_code submit_file(struct ev_submit submit,
                                 const struct where *where,
                                 const struct start_request *request,
                                 json_t **answer_out,
                                 struct err *err)
{
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    const struct spec_file *file = request->file;
    const struct sweep_spec *spec = request->spec;
    /* Packing may take its time: first a look whether anybody is there. */
    enum err_code code = where_request(where, "ping", NULL, NULL, err);
    if (code == ERR_OK) {
        code = project_send(where, file, spec, &sent, err);
    }
    if (code == ERR_OK && sent.origin.package != NULL) {
        say_outside(spec, &file->project);
    }
    if (code != ERR_OK) {
        return code;
    }
    submit.text = spec->text; /* without the password of its project */
    submit.origin = sent.origin;
    return request->matrix != NULL
               ? matrix_start_submit(request->matrix, where, &submit, answer_out, err)
               : where_submit(where, &submit, answer_out, err);
}

/* The coordinator that a command has started has no agents to offer. The sweep runs as
 * that command's does, but in this shell's environment, and without a terminal. */
struct neighbour {
    bool exists;
    struct launch launch; /* may be empty */
    bool is_joined;       /* its own agent or jobs run the sweep */
};

static void neighbour_find(const struct where *where, struct neighbour *out)
{
    AUTO_JSON json_t *service =
        where->connect == NULL ? where_service(where, NULL) : NULL;
    const char *id = json_str(service, "primary");
    out->exists = json_flag(service, "on_demand");
    if (out->exists && id != NULL && launch_read(where->home, id, &out->launch)) {
        AUTO_FREE char *difference = shell_environment_warning(where->home, id);
        out->is_joined =
            out->launch.detached && out->launch.command == NULL && difference == NULL;
    }
}

static int run_beside(const struct opts *opts,
                      const struct where *where,
                      struct neighbour *neighbour,
                      const json_t *sweep)
{
    struct launch *launch = &neighbour->launch;
    const char *id = json_text(sweep, "id");
    json_decref(attach_find_service(where, id));
    bool needs_workers = where_needs_workers(where, id);
    struct err err = {};
    /* An earlier command may have finished it meanwhile. */
    AUTO_JSON json_t *now = NULL;
    if (where_ask(where, "show", "ref", id, &now, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (strcmp(json_text(now, "state"), "running") != 0
        || (!needs_workers && !neighbour->is_joined)) {
        return 0;
    }
    if (needs_workers) {
        *launch = (struct launch){ .sweep_id = id,
                                   .sweep_name = json_text(sweep, "name"),
                                   .directory = launch->directory,
                                   .first_pool = launch->pool,
                                   .pool = launch->pool,
                                   .machine = launch->machine,
                                   .limits = launch->limits,
                                   .job_pool = launch->job_pool,
                                   .json = launch->json };
    }
    AUTO_LAUNCH struct launch own = { .json = NULL };
    if (launch->json != NULL && !launch_read_sweep(where->home, id, &own)
        && launch_record(where->home, id, launch, &err) != ERR_OK) {
        return output_fail(&err);
    }
    struct opts detached = *opts;
    detached.values[OPT_DETACH] = "";
    detached.values[OPT_QUIET] = "";
    detached.values[OPT_HTTP] = "none";
    detached.values[OPT_COORDINATOR] =
        launch->job_pool != NULL && launch->pool != NULL ? "job" : "here";
    AUTO_FREE char *unused = NULL;
    return needs_workers ? resume_sweep(&detached, where, id, NULL, &unused) : 0;
}

/* total_out: trials of the sweep, 0 when only time bounds it. */
static enum err_code submit(const struct opts *opts,
                            const struct where *where,
                            const struct neighbour *neighbour,
                            uint64_t *total_out,
                            json_t **answer_out,
                            struct err *err)
{
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_MATRIX_START struct matrix_start matrix = { .cells = NULL };
    if (sweep_option_read(opts, &file, err) != ERR_OK) {
        return err->code;
    }
    file.is_local = neighbour->exists && pool_text_shares_files(neighbour->launch.pool);
    gpu_request_add(
        &file, (struct gpu_wish){
                   .home = opt_given(opts, OPT_NEW) ? nullptr : where->home,
                   .is_remote = !neighbour->exists || neighbour->launch.pool != nullptr,
                   .say = output_say });
    if (workflow_refuse_options(opts, err) != ERR_OK
        || sweep_file_load(opts, where, &file, &spec, &matrix, err) != ERR_OK) {
        return err->code;
    }
    if (spec != NULL) {
        spec_file_warn_of_checkpoint(&file, spec, 0, output_say);
    }
    const struct start_request request = start_request_of(&file, spec, &matrix);
    pool_warn_of_settings(request.spec, NULL, output_say);
    shell_environment_warn_unsent(&file, request.spec, neighbour->launch.pool,
                                  output_say);
    *total_out = start_request_trials(&request);
    struct ev_submit event = spec_file_submit(&file, opt_given(opts, OPT_NEW));
    event.reserve = neighbour->exists && !neighbour->is_joined;
    enum err_code code = submit_file(event, where, &request, answer_out, err);
    if (code == ERR_OK) {
        spec_file_report_imports(&file, json_str(*answer_out, "status"), output_say);
    }
    if (code == ERR_OK && where->connect == NULL) { /* for a later `winnow resume` */
        shell_environment_record(where->home, json_text(*answer_out, "id"),
                                 request.spec, NULL);
    }
    if (code == ERR_CLOSED && where->connect == NULL) {
        return err_set(err, code,
                       "no coordinator is running in the home '%s': start winnow "
                       "coordinator there, pass --connect, or use winnow run",
                       where->home);
    }
    return code;
}

/* A sweep keeps the program it began with, which is news for whoever has just changed
 * it. */
static void say_changed(const struct opts *opts, const char *home, const json_t *answer)
{
    const char *name = json_str(answer, "name");
    if (json_str(answer, "kept_edit") != NULL) {
        local_sweep_say_changes(home, answer);
    }
    if (json_flag(answer, "project_changed") && !opt_given(opts, OPT_QUIET)) {
        output_say("the project has changed since sweep %s started, and the sweep "
                   "keeps using the old files; update them with `winnow edit %s FILE`, "
                   "or start a new sweep with --new",
                   name, name);
    }
}

static int cmd_submit(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1024);
    AUTO_JSON json_t *answer = NULL;
    const char *id = NULL;
    struct where where;
    uint64_t total = 0;
    struct err err = {};
    where_resolve(opts, &where);
    if (workflow_file_is(opts->args[0])) {
        return workflow_run(opts, &where, NULL);
    }
    struct neighbour neighbour = { .exists = false };
    neighbour_find(&where, &neighbour);
    int status = submit(opts, &where, &neighbour, &total, &answer, &err) != ERR_OK
                         || json_get_str(answer, "id", "", &id, &err) != ERR_OK
                     ? output_fail(&err)
                 : neighbour.exists ? run_beside(opts, &where, &neighbour, answer)
                                    : 0;
    launch_fini(&neighbour.launch);
    if (status != 0) {
        return status;
    }
    say_changed(opts, where.home, answer);
    strbuf_addf(&out, "%s\n", id);
    status = output_flush(&out);
    if (status != 0 || !opt_given(opts, OPT_FOLLOW)) {
        return status;
    }
    return attach_follow(&where, answer, total, false, opt_given(opts, OPT_QUIET));
}

/* clang-format off */
const struct verb cli_submit = {
    .name = "submit", .fn = cmd_submit, .args = "FILE", .args_min = 1, .args_max = 1,
    .options = OPTS(TARGET_OPTIONS, OPT_FOLLOW, OPT_NEW, OPT_QUIET, OPT_SET, OPT_AGAIN, OPT_REUSE,
                    OPT_OUTPUT),
    .says = { { OPT_FOLLOW, "show progress until the sweep ends" }, WORKFLOW_OUTPUT_HELP },
    .summary = "Submit a sweep or a workflow to a running coordinator",
    .text = "Prints the id of the sweep. Submitting the same file again returns the same\n"
            "sweep. With --follow, it shows progress and exits with the same status as\n"
            "`winnow run`. --set overrides a key of FILE, as for `winnow run`.\n\n"
            "If the coordinator was started by another command, such as `winnow run`, the\n"
            "sweep is detached, with that command's --pool and this shell's environment.\n\n"
            "A workflow is always followed, because this command submits each step when its\n"
            "inputs exist.\n",
    .example = "  winnow submit sweep.yaml --connect tcp://127.0.0.1:5570 --follow\n",
};
/* clang-format on */
