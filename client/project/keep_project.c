/* SPDX-License-Identifier: Apache-2.0 */
/* keep_project.c – packs a project off the way of the first trial.
 * Owns: the package's folder and tags until the owner has heard of them. Knows: the
 * pool of the loop. Does not know: what the coordinator does with it. */
#include "client/project/keep_project.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/fsx.h"

static void keep_run(uv_work_t *work)
{
    struct keep_project *keep = container_of(work, struct keep_project, work);
    const struct package_limits limits = { .bytes_max = KEEP_BYTES_MAX,
                                           .files_max = KEEP_FILES_MAX };
    project_pack_if_possible(keep->file, keep->spec, keep->blobs, &limits, &keep->sent);
}

static void keep_done(uv_work_t *work, int status)
{
    struct keep_project *keep = container_of(work, struct keep_project, work);
    UNUSED(status);
    keep->running = false;
    keep->done(keep->ctx, &keep->sent);
    sent_project_fini(&keep->sent);
    mem_free(mem_take(&keep->blobs));
}

void keep_project_start(struct keep_project *keep,
                        uv_loop_t *loop,
                        const struct spec_file *file,
                        const struct sweep_spec *spec,
                        const char *home)
{
    ASSERT(!keep->running && keep->done != NULL);
    keep->file = file;
    keep->spec = spec;
    keep->blobs = fsx_path_join(home, BLOB_FOLDER);
    keep->running = uv_queue_work(loop, &keep->work, keep_run, keep_done) == 0;
    ASSERT(keep->running);
}
