/* SPDX-License-Identifier: Apache-2.0 */
/* lease.c – maintains the lease file. A thread renews it, because holders may block for
 * long, in a large transaction or while waiting for input. */
#include "store/journal/journal.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <time.h>

#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"

/* Names the format of the whole journal. A new format gets another prefix. */
#define PREFIX "v1"
#define FIELDS 8

#define RENEWALS_PER_LEASE 10
/* A lease that has expired by our clock is still watched for this many renewals,
 * because the holder's clock may be behind. */
#define RENEWALS_WATCHED 2
/* A listing that races with a rename may miss the file under both of its names. */
#define LIST_TRIES    50
#define LIST_RETRY_MS 10

/* Scratch file systems purge files by their times, which a rename does not advance. */
#define TOUCH_EVERY_MS ((int64_t)3600 * MS_PER_S)

struct lease {
    char *dir;
    pthread_mutex_t mutex; /* for all below */
    pthread_cond_t released;
    pthread_t renewer;
    bool releasing;
    struct lease_state state;
    struct mono renewed;
    struct err failure; /* written once, before `failed` */
    atomic_bool failed;
};

static char *state_path(const char *dir, const struct lease_state *s)
{
    return mem_printf("%s/" PREFIX "-%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu64
                      "-%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu64,
                      dir, s->epoch, s->token, s->serial, s->renewed_ms, s->duration_ms,
                      s->end.segment.epoch, s->end.segment.number, s->end.bytes);
}

static bool is_newer(const struct lease_state *a, const struct lease_state *b)
{
    return a->epoch != b->epoch ? a->epoch > b->epoch : a->serial > b->serial;
}

static int64_t renewal_ms(const struct lease_state *state)
{
    return (int64_t)(state->duration_ms / RENEWALS_PER_LEASE) + 1;
}

static int64_t remaining_ms(const struct lease_state *state)
{
    return (int64_t)(state->renewed_ms + state->duration_ms) - clock_wall().ms;
}

/* ---- reading ---- */

struct listing {
    struct lease_state newest;
    bool found;
    bool foreign; /* an entry in a format that this program does not know */
};

static void list_entry(void *ctx, const char *, const char *name)
{
    struct listing *listing = ctx;
    uint64_t n[FIELDS];
    if (!directory_name_numbers(name, PREFIX, n, FIELDS)) {
        listing->foreign = true;
        return;
    }
    struct lease_state state = {
        n[0], n[1], n[2], n[3], n[4], { { n[5], n[6] }, n[7] }
    };
    if (!listing->found || is_newer(&state, &listing->newest)) {
        listing->newest = state;
    }
    listing->found = true;
}

enum err_code lease_read(const char *journal, struct lease_state *out, struct err *err)
{
    AUTO_FREE char *dir = fsx_path_join(journal, "lease");
    struct listing listing = { .found = false };
    for (unsigned i = 0; i < LIST_TRIES && !listing.foreign; i++) {
        network_fs_refresh(dir);
        enum err_code code = directory_each(dir, list_entry, &listing, err);
        if (code != ERR_OK) {
            return code == ERR_NOTFOUND ? err_set(
                       err, ERR_CORRUPT, "'%s' is missing: restore a backup", dir)
                                        : code;
        }
        if (listing.found) {
            *out = listing.newest;
            return ERR_OK;
        }
        clock_sleep_ms(LIST_RETRY_MS);
    }
    return listing.foreign
               ? err_set(err, ERR_VERSION,
                         "'%s' has an unsupported format: use a newer winnow", journal)
               : err_set(err, ERR_CORRUPT,
                         "the file in '%s' was deleted: restore a backup", dir);
}

bool lease_is_current(const struct lease_state *state)
{
    return state->duration_ms > 0 && remaining_ms(state) > 0;
}

enum err_code
lease_await_expiry(const char *journal, struct lease_state *state, struct err *err)
{
    int64_t least_ms = RENEWALS_WATCHED * renewal_ms(state);
    int64_t wait_ms = remaining_ms(state);
    wait_ms = MIN_OF((int64_t)state->duration_ms, wait_ms);
    wait_ms = MAX_OF(least_ms, wait_ms);
    struct mono start = clock_mono();
    while (mono_diff_ms(clock_mono(), start) < wait_ms) {
        struct lease_state now = *state;
        clock_sleep_ms(renewal_ms(state) / 4 + 1);
        enum err_code code = lease_read(journal, &now, err);
        if (code != ERR_OK) {
            return code;
        }
        if (is_newer(&now, state)) {
            *state = now;
            return ERR_AGAIN;
        }
    }
    return ERR_OK;
}

/* ---- changing ---- */

enum err_code lease_create(const char *journal, struct err *err)
{
    struct lease_state first = { .epoch = 0 };
    clock_entropy(&first.token, sizeof first.token);
    AUTO_FREE char *dir = fsx_path_join(journal, "lease");
    AUTO_FREE char *path = state_path(dir, &first);
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    return code == ERR_OK ? fsx_write_atomic(path, "", 0, 0600, err) : code;
}

/* ERR_AGAIN: the lease is not in the state `from`. */
static enum err_code swap_state(const char *dir,
                                const struct lease_state *from,
                                const struct lease_state *to,
                                struct err *err)
{
    AUTO_FREE char *old_path = state_path(dir, from);
    AUTO_FREE char *new_path = state_path(dir, to);
    if (rename(old_path, new_path) == 0) {
        return ERR_OK;
    }
    int error = errno;
    /* NFS may report a failure for a rename that happened (rename(2), BUGS). Nobody
     * else produces the new name, because it contains our token. */
    network_fs_refresh(dir);
    if (fsx_exists(new_path)) {
        return ERR_OK;
    }
    return error == ENOENT || error == ESTALE
               ? ERR_AGAIN
               : err_set_errno(err, error, "cannot update the lease in '%s'", dir);
}

static enum err_code fail(struct lease *lease, const struct err *why, struct err *err)
{
    lease->failure = *why;
    atomic_store(&lease->failed, true);
    return lease_check(lease, err);
}

/* With the mutex held. */
static enum err_code
advance(struct lease *lease, struct lease_state next, struct err *err)
{
    struct err why = {};
    if (atomic_load(&lease->failed)) {
        return lease_check(lease, err);
    }
    next.serial++;
    next.renewed_ms = (uint64_t)clock_wall().ms;
    lease->renewed = clock_mono();
    enum err_code code = swap_state(lease->dir, &lease->state, &next, &why);
    if (code == ERR_OK) {
        lease->state = next;
        return ERR_OK;
    }
    if (code == ERR_FULL) {
        return err_set(err, code, "%s", why.msg);
    }
    if (code == ERR_AGAIN) {
        (void)err_set(
            &why, ERR_LOCKED,
            "another process took over this home while this one was not responding");
    }
    return fail(lease, &why, err);
}

static void touch_entry(void *, const char *dir, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    network_fs_refresh(path);
}

/* Touches the files that a home cannot do without, but that are not written again. */
static void touch_home(const struct lease *lease)
{
    static const char *const dirs[] = { ".", "..", "../../keys" };
    for (size_t i = 0; i < ARRAY_LEN(dirs); i++) {
        AUTO_FREE char *dir = fsx_path_join(lease->dir, dirs[i]);
        IGNORE_ERR(directory_each(dir, touch_entry, NULL, NULL), "it may not exist");
    }
    touch_entry(NULL, lease->dir, "../../store.db");
}

static void *renew_until_released(void *arg)
{
    struct lease *lease = arg;
    pthread_mutex_lock(&lease->mutex);
    struct mono touch_at = mono_add_ms(clock_mono(), TOUCH_EVERY_MS);
    while (!lease->releasing && !atomic_load(&lease->failed)) {
        int64_t due_ns = lease->renewed.ns + renewal_ms(&lease->state) * NS_PER_MS;
        if (!mono_before(clock_mono(), touch_at)) {
            touch_at = mono_add_ms(clock_mono(), TOUCH_EVERY_MS);
            touch_home(lease);
        }
        if (clock_mono().ns >= due_ns) {
            IGNORE_ERR(advance(lease, lease->state, NULL), "lease_check reports it");
            continue;
        }
        struct timespec due = { .tv_sec = due_ns / (MS_PER_S * NS_PER_MS),
                                .tv_nsec = due_ns % (MS_PER_S * NS_PER_MS) };
        IGNORE_ERR(pthread_cond_timedwait(&lease->released, &lease->mutex, &due),
                   "the loop checks both reasons to wake");
    }
    pthread_mutex_unlock(&lease->mutex);
    return NULL;
}

static void lease_free(struct lease *lease)
{
    pthread_cond_destroy(&lease->released);
    pthread_mutex_destroy(&lease->mutex);
    mem_free(lease->dir);
    mem_free(lease);
}

static struct lease *lease_new(const char *journal)
{
    struct lease *lease = mem_alloc(sizeof *lease);
    pthread_condattr_t monotonic;
    lease->dir = fsx_path_join(journal, "lease");
    lease->renewed = clock_mono();
    atomic_init(&lease->failed, false);
    pthread_mutex_init(&lease->mutex, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&lease->released, &monotonic);
    pthread_condattr_destroy(&monotonic);
    return lease;
}

enum err_code lease_take(const char *journal,
                         const struct lease_state *seen,
                         uint64_t token,
                         uint64_t duration_ms,
                         struct lease **out,
                         struct err *err)
{
    ASSERT(duration_ms > 0);
    struct lease *lease = lease_new(journal);
    lease->state = (struct lease_state){ .epoch = seen->epoch + 1,
                                         .token = token,
                                         .renewed_ms = (uint64_t)clock_wall().ms,
                                         .duration_ms = duration_ms,
                                         .end = seen->end };
    touch_home(lease);
    enum err_code code = swap_state(lease->dir, seen, &lease->state, err);
    int error = code == ERR_OK
                    ? pthread_create(&lease->renewer, NULL, renew_until_released, lease)
                    : 0;
    if (error != 0) {
        code =
            err_set_errno(err, error, "cannot start the thread that renews the lease");
    }
    if (code != ERR_OK) {
        lease_free(lease);
        return code;
    }
    *out = lease;
    return ERR_OK;
}

enum err_code
lease_commit(struct lease *lease, struct journal_position end, struct err *err)
{
    struct err why = {};
    pthread_mutex_lock(&lease->mutex);
    struct lease_state next = lease->state;
    next.end = end;
    enum err_code code = advance(lease, next, err);
    AUTO_FREE char *path = state_path(lease->dir, &lease->state);
    if (code == ERR_OK && fsx_sync_parent(path, &why) != ERR_OK) {
        why.code = ERR_IO; /* never ERR_FULL: the rename cannot be taken back */
        code = fail(lease, &why, err);
    }
    pthread_mutex_unlock(&lease->mutex);
    return code;
}

enum err_code lease_check(struct lease *lease, struct err *err)
{
    return atomic_load(&lease->failed)
               ? err_set(err, lease->failure.code, "%s", lease->failure.msg)
               : ERR_OK;
}

void lease_release(struct lease *lease)
{
    if (lease == NULL) {
        return;
    }
    pthread_mutex_lock(&lease->mutex);
    struct lease_state next = lease->state;
    next.duration_ms = 0;
    IGNORE_ERR(advance(lease, next, NULL), "then the lease expires");
    lease->releasing = true;
    pthread_cond_signal(&lease->released);
    pthread_mutex_unlock(&lease->mutex);
    pthread_join(lease->renewer, NULL);
    lease_free(lease);
}
