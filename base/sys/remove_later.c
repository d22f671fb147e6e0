/* SPDX-License-Identifier: Apache-2.0 */
/* remove_later.c – removes directories on libuv's thread pool. */
#include "base/sys/remove_later.h"

#include <uv.h>

#include "base/mem.h"
#include "base/sys/fsx.h"

struct removal {
    uv_work_t work;
    char *dir;
};

static void removal_run(uv_work_t *work)
{
    struct removal *removal = container_of(work, struct removal, work);
    IGNORE_ERR(fsx_remove_tree(removal->dir, NULL), "what stays goes at next start");
}

static void removal_done(uv_work_t *work, int)
{
    struct removal *removal = container_of(work, struct removal, work);
    mem_free(removal->dir);
    mem_free(removal);
}

void tree_remove_later(struct uv_loop_s *loop, char *dir_taken)
{
    struct removal *removal = mem_alloc(sizeof *removal);
    removal->dir = dir_taken;
    if (loop == NULL
        || uv_queue_work(loop, &removal->work, removal_run, removal_done) != 0) {
        removal_run(&removal->work);
        removal_done(&removal->work, 0);
    }
}
