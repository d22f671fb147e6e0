/* SPDX-License-Identifier: Apache-2.0 */
/* engine_project.c – where a sweep's program comes from: which package belongs to which
 * revision of its file, and the tags that say so.
 * Owns these rules. Does not know what a package holds: to the engine it is a name.
 *
 * A sweep keeps the package it began with until its file is edited, whatever became of
 * the folder since: its trials can be compared because they ran the same program. */
#include "coordinator/engine/engine_project.h"

#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_sweep.h"

static bool has_tag(const struct sweep_spec *spec, const char *key)
{
    for (size_t i = 0; i < spec->tags_len; i++) {
        if (strcmp(spec->tags[i].key, key) == 0) {
            return true;
        }
    }
    return false;
}

size_t origin_add_tags(const struct sweep_spec *spec,
                       const struct origin *origin,
                       struct rec_note *tags)
{
    size_t len = 0;
    for (size_t i = 0; i < origin->tags_len; i++) {
        if (!has_tag(spec, origin->tags[i].name)) {
            tags[len] = origin->tags[i];
            tags[len++].kind = NOTE_TAG;
        }
    }
    return len;
}

const char *origin_package(const struct sweep *sweep,
                           const struct sweep_spec *spec,
                           const struct origin *origin)
{
    if (origin->package != NULL) {
        return origin->package;
    }
    return project_same_place(&sweep->spec->project, &spec->project)
               ? sweep_newest(sweep)->project
               : NULL;
}

bool origin_differs(const struct sweep *sweep, const struct origin *origin)
{
    const char *project = sweep_newest(sweep)->project;
    return project != NULL && origin->package != NULL
           && strcmp(project, origin->package) != 0;
}

void engine_on_project(struct engine *engine,
                       struct sweep *sweep,
                       const struct event *event,
                       struct effects *effects)
{
    const struct origin *origin = &event->as.steer.origin;
    AUTO_FREE struct rec_note *tags = mem_alloc_array(origin->tags_len, sizeof *tags);
    bool attached = origin->package != NULL ? sweep_newest(sweep)->project == NULL
                                            : origin->tags_len > 0;
    struct record record = {
        .kind = REC_PROJECT,
        .key = { .sweep = sweep->key },
        .run_key = sweep->run_key,
        .cause = event->as.steer.cause,
        .as.project = { .project = origin->package,
                        .tags = tags,
                        .tags_len = origin_add_tags(sweep->spec, origin, tags) },
    };
    if (attached) {
        engine_emit(engine, effects, &record);
    }
    engine_reply(effects, event->token, ERR_OK,
                 mem_printf("{\"id\":\"%s\",\"name\":\"%s\",\"status\":\"%s\"}",
                            sweep->run_id.hex, sweep->spec->name,
                            attached ? "ok" : "unchanged"));
}
