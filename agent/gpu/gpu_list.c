/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_list.c – runs nvidia-smi for facts that device files lack. With -L it prints:
 *
 *   GPU 0: NVIDIA A100 (UUID: GPU-5f8c…)
 *     MIG 1g.5gb Device 0: (UUID: MIG-91aa…) */
#include "agent/gpu/gpu_list.h"

#include <math.h>
#include <uv.h>

#include "agent/gpu/gpu_watch.h"
#include "base/ascii.h"
#include "base/sys/command.h"
#include "base/sys/fsx.h"

#define TEXT_BYTES_MAX ((size_t)64 * 1024)
#define UUID_LABEL     "(UUID: "

/* WSL2 does not add its directory to the PATH of SSH sessions and services. */
char *gpu_list_program(const char *root)
{
    AUTO_FREE char *wsl = mem_printf("%s/usr/lib/wsl/lib/nvidia-smi", root);
    return root[0] != '\0' || fsx_exists(wsl) ? mem_take(&wsl)
                                              : mem_strdup("nvidia-smi");
}

/* `format` may be NULL. A broken device makes the tool fail, but the rows of the others
 * are valid. */
static bool
query(const char *root, const char *option, const char *format, struct strbuf *out)
{
    AUTO_FREE char *program = gpu_list_program(root);
    const char *const argv[] = { program, option, format, NULL };
    const struct command command = { .argv = argv, .timeout_ms = GPU_ANSWER_MS };
    struct err err = {};
    IGNORE_ERR(command_run(&command, out, &err), "the output decides");
    return str_contains(strbuf_str(out), UUID_LABEL);
}

static char own_list[TEXT_BYTES_MAX];

static void read_own_list(void)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX - 1);
    if (query("", "-L", nullptr, &text)) {
        memcpy(own_list, text.ptr, text.len);
    }
}

/* This machine is asked only once, because that can take seconds. */
static bool query_list(const char *root, struct strbuf *out)
{
    static uv_once_t once = UV_ONCE_INIT;
    if (root[0] != '\0') {
        return query(root, "-L", nullptr, out);
    }
    uv_once(&once, read_own_list);
    strbuf_adds(out, own_list);
    return out->len > 0;
}

void gpu_list_devices(const char *root, struct gpus *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf uuids = STRBUF_INIT(TEXT_BYTES_MAX);
    if (!query_list(root, &text)) {
        return;
    }
    struct str rest = strbuf_str(&text);
    for (struct str line; str_split_next(&rest, '\n', &line) && rest.ptr != NULL;) {
        size_t at = str_find(line, STR_LIT(UUID_LABEL)) + strlen(UUID_LABEL);
        bool is_divided = str_starts(line, STR_LIT("GPU "))
                          && str_starts(str_trim(rest), STR_LIT("MIG "));
        if (at < line.len && !is_divided) {
            struct str uuid = str_sub(line, at, line.len);
            strbuf_add(&uuids, uuid.ptr, str_chr(uuid, ')'));
            strbuf_addc(&uuids, ',');
        }
    }
    size_t nodes = out->len;
    gpus_parse_visible(strbuf_cstr(&uuids), out);
    /* If a device has dropped out, only UUIDs are sure to name the others. */
    if (out->len >= nodes && !str_contains(strbuf_str(&uuids), "MIG-")) {
        gpus_count((uint32_t)out->len, out);
    }
}

size_t gpu_list_first_missing(const char *root,
                              const struct gpu_nodes *nodes,
                              const struct gpus *gpus)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    for (size_t i = 0; i < gpus->len; i++) {
        const char *name = gpus->names[i];
        bool is_index = ascii_is_digit(name[0]);
        bool exists = gpus->numbers[i] < nodes->len;
        if (!is_index || nodes->len == 0) {
            if (text.len == 0 && !query_list(root, &text)) {
                break;
            }
            AUTO_FREE char *entry = is_index ? mem_printf("GPU %u:", gpus->numbers[i])
                                             : mem_printf(UUID_LABEL "%s", name);
            /* Newer drivers do not list the older form of MIG names, MIG-GPU-…/1/0. */
            exists =
                str_contains(strbuf_str(&text), entry) || strchr(name, '/') != NULL;
        }
        if (!exists) {
            return i;
        }
    }
    return gpus->len;
}

static bool is_emptier(const struct gpu_candidate *a, const struct gpu_candidate *b)
{
    if (a->is_busy != b->is_busy) {
        return b->is_busy;
    }
    return isnan(b->used_mib) ? !isnan(a->used_mib) : a->used_mib < b->used_mib;
}

void gpu_list_loads(const struct gpus *gpus, struct gpu_candidate *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    struct gpu_sample sample = { .len = 0 };
    query("", "--query-gpu=" GPU_DEVICE_FIELDS, GPU_FORMAT, &text);
    query("", "--query-compute-apps=" GPU_PROCESS_FIELDS, GPU_FORMAT, &text);
    gpu_sample_parse(&sample, strbuf_str(&text), uv_get_total_memory());
    for (size_t i = 0; i < gpus->len; i++) {
        const struct gpu_device *device = gpu_sample_device(&sample, gpus, i);
        struct gpu_candidate load = { .at = i, .used_mib = (double)NAN };
        if (device != NULL) {
            load.used_mib = device->used_mib;
            load.is_busy = gpu_is_busy(device, device->used_mib);
        }
        size_t to = i;
        for (; to > 0 && is_emptier(&load, &out[to - 1]); to--) {
            out[to] = out[to - 1];
        }
        out[to] = load;
    }
    vec_fini(&sample.processes);
}
