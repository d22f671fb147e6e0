/* SPDX-License-Identifier: Apache-2.0 */
/* host_dir.c – the agent's side of the files that packaging/pools/ssh reads. */
#include "agent/host_dir.h"

#include <unistd.h>

#include "base/base.h"
#include "base/limits.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "core/ids.h"

const char *host_dir(void)
{
    return environ_nonempty("WINNOW_HOST_DIR");
}

/* With fewer devices than jobs, the jobs take turns on them. */
static void take_gpus(struct gpus *gpus, size_t part, size_t parts)
{
    size_t first = part * gpus->len / parts;
    size_t end = (part + 1) * gpus->len / parts;
    uint64_t mask = 0;
    for (size_t i = first; i < gpus->len && (i == first || i < end); i++) {
        mask |= (uint64_t)1 << gpus->numbers[i];
    }
    gpus_keep(gpus, mask, 0);
}

void host_dir_take_share(struct resources_found *resources)
{
    struct str text = str_from(environ_or("WINNOW_HOST_SHARE", ""));
    struct str first = { .len = 0 };
    uint64_t part = 0;
    uint64_t parts = 0;
    if (!str_split_next(&text, '/', &first) || num_parse_u64(first, &part) != ERR_OK
        || num_parse_u64(text, &parts) != ERR_OK || part == 0 || part > parts
        || parts == 1) {
        return;
    }
    uint64_t cpus =
        part * resources->cpus / parts - (part - 1) * resources->cpus / parts;
    resources->cpus = cpus > 0 ? (uint32_t)cpus : 1;
    resources->memory_bytes /= parts;
    resources->cpus_by = resources->memory_by = RESOURCES_BY_OPTION;
    take_gpus(&resources->gpus, part - 1, parts);
}

static char *owner_path(const char *checkpoint_dir)
{
    return mem_printf("%s.owner", checkpoint_dir);
}

enum err_code
host_dir_claim(const char *work_dir, const char *checkpoint_dir, struct err *err)
{
    AUTO_FREE char *path = owner_path(checkpoint_dir);
    return host_dir() != NULL
               ? fsx_write_atomic(path, work_dir, strlen(work_dir), 0600, err)
               : ERR_OK;
}

bool host_dir_release(const char *work_dir, const char *checkpoint_dir)
{
    AUTO_FREE char *path = owner_path(checkpoint_dir);
    AUTO_STRBUF struct strbuf owner = STRBUF_INIT(PATH_BYTES_MAX);
    if (host_dir() == NULL || fsx_read_file(path, &owner, NULL) != ERR_OK) {
        return true;
    }
    return str_eq_c(strbuf_str(&owner), work_dir) && unlink(path) == 0;
}

void host_dir_note_sweep(const char *work_dir, const char *sweep_id)
{
    if (host_dir() != NULL && run_id_is_valid(text_or(sweep_id, ""))) {
        AUTO_FREE char *path = mem_printf("%s/sweeps/%s", work_dir, sweep_id);
        IGNORE_ERR(fsx_mkdirs(path, 0700, NULL), "then its trials cannot start either");
    }
}

void host_dir_note_exit(const char *work_dir, bool holds_results)
{
    if (host_dir() != NULL && work_dir != NULL) {
        AUTO_FREE char *path = fsx_path_join(work_dir, "exited");
        IGNORE_ERR(fsx_write_atomic(path, "\n", holds_results ? 1 : 0, 0600, NULL),
                   "then it counts as interrupted");
    }
}
