/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_claim.c – GPU claims as byte locks in a file that all agents of a machine share.
 * The kernel releases the locks of a killed agent.
 *
 * Each device has two locks. A trial holds the first while it runs. An agent needs the
 * second to take the first, and keeps it while it waits: otherwise an agent with short
 * trials would take the device again before the waiting one has noticed. It keeps the
 * second locks of all its devices or of none, so waiting agents cannot deadlock.
 *
 * Trials of one agent that share a device hold duplicates of one descriptor, so the
 * lock lasts until the last of them exits. They too need the second lock, or they could
 * keep the device for ever. */
#include "agent/gpu/attempt/gpu_claim.h"

#include <fcntl.h>
#include <unistd.h>

#include "agent/gpu/gpu_nodes.h"
#include "agent/machine/cpu_claim.h"
#include "base/ascii.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"

#define GPU_CLAIM_FILE "/dev/shm/winnow-gpus"
#define NVIDIA_DIR     "/proc/driver/nvidia/gpus"
#define TEXT_BYTES_MAX ((size_t)64 * 1024)
#define QUEUE_MS       1000
/* The file has a part for hashed names and one for UUIDs, and both again for the queue.
 */
#define UUID_DIGITS 8
#define PART_BYTES  ((int64_t)1 << (4 * UUID_DIGITS))

/* ---- which device a name means ---- */

/* The value of a line "LABEL: VALUE". */
static struct str field(struct str text, const char *label)
{
    struct str rest =
        str_sub(text, str_find(text, str_from(label)) + strlen(label), text.len);
    return str_trim(str_sub(rest, 0, str_chr(rest, '\n')));
}

/* The number of the device file of the NVIDIA GPU with this UUID, which may be
 * abbreviated; owned, NULL: unknown. */
static char *minor_of_uuid(const char *root, const char *uuid)
{
    AUTO_FREE char *path = mem_printf("%s" NVIDIA_DIR, root);
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
        AUTO_FREE char *file = mem_printf("%s/%s/information", path, dir.name);
        if (fsx_read_file(file, &text, NULL) == ERR_OK
            && str_starts(field(strbuf_str(&text), "GPU UUID:"), str_from(uuid))) {
            struct str minor = field(strbuf_str(&text), "Device Minor:");
            return mem_strndup(minor.ptr, minor.len);
        }
    }
    return NULL;
}

/* Agents that are confined to different devices all call theirs 0, so the machine's
 * number counts. If that is unknown, different batch jobs have different devices. */
static char *device_name(const char *root,
                         const struct gpu_nodes *nodes,
                         const struct resources_found *found,
                         size_t i)
{
    const char *name = found->gpus.names[i];
    uint32_t index = found->gpus.numbers[i];
    if (!ascii_is_digit(name[0])) {
        char *minor = minor_of_uuid(root, name);
        return minor != NULL ? minor : mem_strdup(name);
    }
    if (index < nodes->len) {
        return mem_printf("%u", nodes->open[index]);
    }
    return mem_printf("%u%s%s", index, found->job_id != NULL ? " of job " : "",
                      found->job_id != NULL ? found->job_id : "");
}

/* An NVIDIA UUID that the driver does not list is placed by its first digits, so that
 * the range of an abbreviation contains those of all UUIDs that it could stand for. */
static struct gpu_bytes device_bytes(const char *name)
{
    if (str_starts(str_from(name), STR_LIT("GPU-"))) {
        struct gpu_bytes bytes = { PART_BYTES, PART_BYTES };
        const char *at = name + strlen("GPU-");
        for (; bytes.len > 1 && ascii_hex_value(*at) >= 0; at++) {
            bytes.len /= 16;
            bytes.start += bytes.len * ascii_hex_value(*at);
        }
        if (*at == '\0' || *at == '-') {
            return bytes;
        }
    }
    return (struct gpu_bytes){ (uint32_t)str_hash64(str_from(name)), 1 };
}

void gpu_claims_init(struct gpu_claims *claims,
                     const char *root,
                     const struct resources_found *found)
{
    struct gpu_nodes nodes;
    *claims = (struct gpu_claims){ .gpus = &found->gpus };
    if (found->gpus.len == 0) {
        return;
    }
    gpu_nodes_nvidia(root, found->job_id != NULL, &nodes);
    if (nodes.all == 0) {
        gpu_nodes_amd(root, &nodes);
    }
    for (size_t i = 0; i < found->gpus.len; i++) {
        AUTO_FREE char *name = device_name(root, &nodes, found, i);
        claims->bytes[i] = device_bytes(name);
    }
}

/* ---- claims ---- */

void gpu_claims_fini(struct gpu_claims *claims)
{
    if (claims->is_next) {
        close(claims->queue_fd);
    }
    claims->is_next = false;
}

void gpu_claims_upkeep(struct gpu_claims *claims)
{
    if (claims->is_next && mono_diff_ms(clock_mono(), claims->tried_at) > QUEUE_MS) {
        gpu_claims_fini(claims);
    }
}

/* Locks up to `most` of the devices in `among`, and returns those. `lock` is 0 for
 * using them and 1 for the queue. */
static uint64_t lock_devices(
    const struct gpu_claims *claims, int fd, uint64_t among, int lock, size_t *most)
{
    uint64_t locked = 0;
    for (size_t i = 0; i<claims->gpus->len && * most> 0; i++) {
        uint64_t bit = (uint64_t)1 << claims->gpus->numbers[i];
        if ((among & bit) != 0
            && claim_file_lock(fd, claims->bytes[i].start + 2 * PART_BYTES * lock,
                               claims->bytes[i].len)) {
            locked |= bit;
            (*most)--;
        }
    }
    return locked;
}

enum err_code gpu_claims_take(struct gpu_claims *claims,
                              uint64_t *mask,
                              int shared_fd,
                              int *fd_out,
                              struct err *err)
{
    const char *path = environ_or(GPU_CLAIM_ENV, GPU_CLAIM_FILE);
    AUTO_FD int fd =
        shared_fd >= 0 ? fcntl(shared_fd, F_DUPFD_CLOEXEC, 0) : claim_file_open(path);
    if (fd >= 0 && !claims->is_next) {
        claims->queue_fd = claim_file_open(path);
        claims->is_next = claims->queue_fd >= 0;
    }
    if (fd < 0 || !claims->is_next) {
        return err_set(err, ERR_IO,
                       "cannot open '%s', so other agents on this machine may use the "
                       "same GPUs; set " GPU_CLAIM_ENV " to a file that all can write",
                       path);
    }
    size_t missing = 0;
    for (uint64_t bits = *mask; bits != 0; bits &= bits - 1) {
        missing++;
    }
    size_t contested = claims->gpus->len;
    uint64_t turn = lock_devices(claims, claims->queue_fd, UINT64_MAX, 1, &contested);
    uint64_t taken = lock_devices(claims, fd, turn & *mask, 0, &missing);
    if (shared_fd < 0) {
        taken |= lock_devices(claims, fd, turn & ~*mask & ~claims->busy, 0, &missing);
    }
    /* A trial that was assigned free devices waits for those, and takes no busy one. */
    if (shared_fd < 0 && (*mask & claims->busy) != 0) {
        taken |= lock_devices(claims, fd, turn & ~*mask & claims->busy, 0, &missing);
    }
    claims->tried_at = clock_mono();
    if (missing == 0 || contested > 0) {
        gpu_claims_fini(claims);
    }
    if (missing > 0) {
        return err_set(err, ERR_AGAIN,
                       "waiting for GPUs that another agent on this machine is using");
    }
    *mask = taken;
    *fd_out = fsx_fd_take(&fd);
    return ERR_OK;
}

uint64_t gpu_claims_held(const struct gpu_claims *claims)
{
    AUTO_FD int fd = claim_file_open(environ_or(GPU_CLAIM_ENV, GPU_CLAIM_FILE));
    uint64_t held = 0;
    for (size_t i = 0; i < claims->gpus->len; i++) {
        struct flock lock = { .l_type = F_WRLCK,
                              .l_whence = SEEK_SET,
                              .l_start = claims->bytes[i].start,
                              .l_len = claims->bytes[i].len };
        if (fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK) {
            held |= (uint64_t)1 << claims->gpus->numbers[i];
        }
    }
    return held;
}
