/* SPDX-License-Identifier: Apache-2.0 */
/* local_guest.c – the steps of a run that found another coordinator in its home:
 * submit, poll, and take over. A step that loses the coordinator is repeated on the
 * next tick. */
#include "cli/internal.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"

/* The id of the sweep that this command probably continues; NULL: none. */
static char *find_earlier_sweep(const struct local *local)
{
    const struct local_run_config *config = local->config;
    const struct where where = { .home = config->home };
    const char *ref = config->spec != NULL ? config->spec->name : config->sweep;
    AUTO_JSON json_t *sweep = NULL;
    bool exists =
        ref != NULL && !config->force_new
        && where_ask(&where, "progress", "sweep", ref, &sweep, NULL) == ERR_OK;
    return exists ? mem_strdup(json_str(sweep, "id")) : NULL;
}

enum err_code local_choose_work_dir(struct local *local, struct err *err)
{
    const char *home = local->setup.home;
    AUTO_FREE char *id = find_earlier_sweep(local);
    if (local->is_guest && id != NULL
        && guest_poll(&local->guest, id, false, NULL) == ERR_OK
        && json_flag(local->guest.response, "has_agents")) {
        return guest_already_running(id, err);
    }
    if (!local->is_guest) {
        agent_dirs_release_ended(home, local->cluster.coordinator);
    }
    enum err_code code =
        agent_dir_choose(home, id, !local->is_guest, &local->setup.work_dir, err);
    if (code == ERR_OK && !local->is_guest) {
        agent_dirs_reserve(home, id, local->cluster.coordinator);
    }
    return code;
}

/* The project is packed first, because only a coordinator's own process can add a
 * package later. */
static enum err_code submit_file(const struct local_run_config *config,
                                 const struct where *where,
                                 json_t **out,
                                 struct err *err)
{
    AUTO_SENT_PROJECT struct sent_project sent = { .problem = NULL };
    if (config->origin == NULL) {
        const struct package_limits limits = { .bytes_max = KEEP_BYTES_MAX,
                                               .files_max = KEEP_FILES_MAX };
        AUTO_FREE char *blobs = fsx_path_join(config->home, BLOB_FOLDER);
        project_pack_if_possible(config->file, config->spec, blobs, &limits, &sent);
    }
    struct ev_submit submit = spec_file_submit(config->file, config->force_new);
    submit.origin = config->origin != NULL ? *config->origin : sent.origin;
    submit.reserve = true;
    enum err_code code = where_submit(where, &submit, out, err);
    if (code == ERR_OK && sent.problem != NULL) {
        output_say("%s", sent.problem);
    }
    return code;
}

static enum err_code submit(struct local *local, struct err *err)
{
    const struct local_run_config *config = local->config;
    const struct where where = { .home = config->home };
    AUTO_JSON json_t *response = NULL;
    enum err_code code = config->file != NULL
                             ? submit_file(config, &where, &response, err)
                             : guest_poll(&local->guest, config->sweep, true, err);
    if (code == ERR_OK && config->file == NULL) {
        code = where_ask(&where, "resume", "sweep", config->sweep, &response, err);
    }
    if (code == ERR_OK) {
        local->sweep_id = mem_strdup(json_text(response, "id"));
        local->reply_status = mem_strdup(json_text(response, "status"));
        agent_dir_keep_for(&local->setup.work_dir, local->sweep_id);
        agent_restrict(local->cluster.agent, local->sweep_id);
    }
    return code;
}

static enum err_code use_other_coordinator(struct local *local, struct err *err)
{
    if ((local->sweep_id == NULL && submit(local, err) != ERR_OK)
        || guest_poll(&local->guest, local->sweep_id, false, err) != ERR_OK) {
        return err->code;
    }
    return guest_connect_agent(&local->guest, &local->loop, &local->cluster, err);
}

/* ERR_LOCKED: the coordinator is still there, or another guest was faster. */
static enum err_code take_over(struct local *local, struct err *err)
{
    if (local_make_coordinator(local, err) != ERR_OK) {
        return err->code;
    }
    struct local_cluster *cluster = &local->cluster;
    local_cluster_connect(cluster, NULL);
    if (local->sweep_id == NULL) { /* it continues as if it had come first */
        AUTO_FREE char *id = find_earlier_sweep(local);
        agent_dirs_reserve(local->setup.home, id, cluster->coordinator);
        local->is_guest = false;
        local_submit(local);
        return ERR_OK;
    }
    agent_dirs_reserve(local->setup.home, NULL, cluster->coordinator);
    return local_cluster_find_sweep(cluster, local->sweep_id, &local->sweep, err);
}

static void begin(struct local *local, const struct sweep_summary *summary)
{
    local->phase = LOCAL_SWEEPING;
    local->did_run = !sweep_state_is_final(summary->state);
    local_say_begin(local, local->reply_status);
    spec_file_report_imports(local->config->file, local->reply_status, output_say);
    if (strcmp(local->reply_status, "created") != 0) {
        local_warn_of_changes(local, !local->did_run);
    }
    if (local->did_run) {
        local_check_environment(local);
        local_sweep_started(local, summary->name);
    }
}

void local_guest_tick(struct local *local)
{
    struct err err = { 0 };
    enum err_code code = local->cluster.coordinator == NULL
                             ? use_other_coordinator(local, &err)
                             : ERR_OK;
    if (guest_should_retry(code)) {
        code = take_over(local, &err);
    }
    if (code == ERR_LOCKED || !local->is_guest || local->phase == LOCAL_ENDING) {
        return;
    }
    if (code != ERR_OK) {
        local_fail(local, code, err.msg);
        return;
    }
    struct sweep_summary summary;
    local_summary(local, &summary);
    if (local->phase == LOCAL_STARTING) {
        begin(local, &summary);
    }
    if (summary.state != SWEEP_RUNNING && summary.live == 0 && !summary.registers) {
        local_show(local);
        local_end(local, 0);
    }
}
