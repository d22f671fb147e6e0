/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_nodes.c – counts the GPUs that the drivers list, and checks which device files
 * are accessible.
 *
 * Opening a device may wake it for seconds, so that is done only on request. access(2)
 * consults the device cgroup too, but not the driver. */
#include "agent/gpu/gpu_nodes.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"

#define TEXT_BYTES_MAX ((size_t)64 * 1024)

static void node_add(struct gpu_nodes *nodes, uint32_t number)
{
    if (nodes->len < GPUS_PER_AGENT_MAX) {
        nodes->open[nodes->len++] = number;
    }
}

/* Number of entries in a directory, not counting hidden ones. */
static uint32_t entries_in(const char *root, const char *path)
{
    AUTO_FREE char *full = mem_printf("%s%s", root, path);
    AUTO_DIR struct dir dir = dir_open(full);
    uint32_t n = 0;
    while (dir_next(&dir)) {
        n += dir.name[0] != '.' ? 1 : 0;
    }
    return n;
}

static bool device_opens(const char *path)
{
    AUTO_FD int fd = open(path, O_RDWR | O_CLOEXEC);
    return fd >= 0;
}

void gpu_nodes_nvidia(const char *root, bool probe, struct gpu_nodes *out)
{
    *out = (struct gpu_nodes){ .all = entries_in(root, "/proc/driver/nvidia/gpus") };
    bool is_any = false;
    for (uint32_t i = 0; i < GPUS_PER_AGENT_MAX && out->all > 0; i++) {
        AUTO_FREE char *node = mem_printf("%s/dev/nvidia%u", root, i);
        is_any = is_any || access(node, F_OK) == 0;
        if (access(node, R_OK | W_OK) == 0 && (!probe || device_opens(node))) {
            node_add(out, i);
        }
    }
    for (uint32_t i = 0; i < out->all && !is_any; i++) {
        node_add(out, i); /* the first program that uses them makes them */
    }
}

bool gpu_nodes_are_incomplete(const char *root, const struct gpu_nodes *nodes)
{
    for (uint32_t i = 0; i < nodes->len; i++) {
        AUTO_FREE char *instances =
            mem_printf("/proc/driver/nvidia/capabilities/gpu%u/mig", nodes->open[i]);
        if (entries_in(root, instances) > 0) {
            return true;
        }
    }
    AUTO_FREE char *wsl = mem_printf("%s/dev/dxg", root);
    return fsx_exists(wsl);
}

/* The driver lists processors too, which have no SIMD units, and tells nothing of a
 * device that we may not open. */
void gpu_nodes_amd(const char *root, struct gpu_nodes *out)
{
    static const char nodes[] = "/sys/class/kfd/kfd/topology/nodes";
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    uint32_t all = entries_in(root, nodes);
    *out = (struct gpu_nodes){};
    for (uint32_t i = 0; i < all; i++) {
        AUTO_FREE char *path = mem_printf("%s%s/%u/properties", root, nodes, i);
        strbuf_reset(&text);
        if (fsx_read_file(path, &text, NULL) != ERR_OK) {
            out->all++;
            continue;
        }
        struct str label = STR_LIT("simd_count ");
        struct str rest = strbuf_str(&text);
        size_t at = str_find(rest, label) + label.len;
        if (at < rest.len && rest.ptr[at] != '0') {
            node_add(out, out->all++);
        }
    }
}
