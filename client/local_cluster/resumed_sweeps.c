/* SPDX-License-Identifier: Apache-2.0 */
/* resumed_sweeps.c – see resumed_sweeps.h. */
#include "client/local_cluster/local_cluster.h"

#include "client/project/project.h"

void resumed_sweep_tag_changed(struct coordinator *coordinator, const char *id)
{
    const struct rec_note tag = { .kind = NOTE_TAG,
                                  .name = TAG_PROJECT_CHANGED,
                                  .value = "true" };
    struct ev_steer steer = { .verb = STEER_PROJECT,
                              .sweep = id,
                              .cause = "its files have changed",
                              .origin = { .tags = &tag, .tags_len = 1 } };
    coordinator_steer(coordinator, &steer, NULL, NULL);
}

static json_t *warning_for(const struct sweep_summary *sweep, const char *changed_files)
{
    AUTO_FREE char *changes =
        changed_files != NULL ? mem_printf(
            ", and its project has changed since it started (%s)", changed_files)
                              : mem_strdup("");
    AUTO_FREE char *text = mem_printf("the unfinished sweep %s also continues%s; to "
                                      "prevent that, run winnow pause %.8s",
                                      sweep->name, changes, sweep->run_id.hex);
    return json_string_nocheck(text); /* file names need not be UTF-8 */
}

json_t *resumed_sweeps_check_others(struct coordinator *coordinator,
                                    uint32_t own,
                                    const char *home,
                                    bool in_place)
{
    json_t *warnings = json_array();
    uint32_t key = 0;
    while ((key = coordinator_next_running_sweep(coordinator, key)) != 0) {
        struct sweep_summary sweep;
        coordinator_summary(coordinator, key, &sweep);
        if (key == own || sweep.is_internal || sweep.is_reserved) {
            continue;
        }
        const char *id = sweep.run_id.hex;
        AUTO_FREE char *files =
            in_place ? project_changed_files(home, id, PROJECT_LAST_REVISION) : NULL;
        json_push(warnings, warning_for(&sweep, files));
        if (files != NULL) {
            resumed_sweep_tag_changed(coordinator, id);
        }
    }
    return warnings;
}
