/* SPDX-License-Identifier: Apache-2.0 */
/* doctor.c – the checks of `winnow doctor` and their thresholds. */
#include "client/doctor/doctor.h"

#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "agent/machine/groups.h"
#include "agent/machine/resources.h"
#include "agent/process/helper_path.h"
#include "base/base.h"
#include "base/sys/cache.h"
#include "base/sys/cache_root.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/lazy.h"
#include "base/sys/network_fs.h"
#include "client/connection/where.h"
#include "coordinator/collector.h"
#include "coordinator/engine/engine.h"
#include "coordinator/wiring.h"
#include "proto/keys.h"
#include "store/home_files.h"
#include "store/offloaded.h"
#include "store/s3/s3.h"
#include "store/shared_home.h"
#include "store/store.h"
#include "store/verify/verify.h"

/* Free disk space at which the store will soon fail, and at which it is unusable. */
#define FREE_BYTES_WARN ((uint64_t)1024 * 1024 * 1024)
#define FREE_BYTES_FAIL ((uint64_t)16 * 1024 * 1024)
/* A coordinator needs a descriptor per agent, and an agent a few per attempt. */
#define NOFILE_WARN 1024
#define NPROC_WARN  256
/* 2024-01-01: a clock before the program was written is wrong. */
#define CLOCK_MS_MIN ((int64_t)1704067200000)
#define PORT_DEFAULT 5570
#define FINDINGS_MAX ((size_t)64 * 1024)
/* For checking artifacts in a bucket, which takes a request for each. */
#define BUCKET_CHECK_MS 10000

enum verdict_level {
    LEVEL_OK,
    LEVEL_WARN,
    LEVEL_FAIL
};

struct doctor {
    const char *home;
    json_t *checks; /* [{check, status, detail}] */
    struct bucket_checker bucket;
    bool has_libraries;
    bool failed;
};

PRINTF_LIKE(4, 5)
static void report(struct doctor *doctor,
                   const char *check,
                   enum verdict_level level,
                   const char *fmt,
                   ...)
{
    static const char *const names[] = { "ok", "warn", "fail" };
    AUTO_STRBUF struct strbuf detail = STRBUF_INIT(FINDINGS_MAX);
    json_t *row = json_object();
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&detail, fmt, args);
    va_end(args);
    json_put_str(row, "check", check);
    json_put_str(row, "status", names[level]);
    json_put_str(row, "detail", strbuf_cstr(&detail));
    json_push(doctor->checks, row);
    doctor->failed = doctor->failed || level == LEVEL_FAIL;
}

/* ---- the machine ----------------------------------------------------------------- */

static void check_helper(struct doctor *doctor)
{
    AUTO_FREE char *path = NULL;
    struct err err = {};
    if (helper_path(&path, &err) == ERR_OK) {
        report(doctor, "helper", LEVEL_OK, "%s", path);
    } else {
        report(doctor, "helper", LEVEL_FAIL, "%s", err.msg);
    }
}

static void check_libraries(struct doctor *doctor)
{
    struct err err = {};
    doctor->has_libraries = lazy_load_all(&err) == ERR_OK;
    if (doctor->has_libraries) {
        report(doctor, "libraries", LEVEL_OK, "all required libraries can be loaded");
    } else {
        report(doctor, "libraries", LEVEL_FAIL, "%s", err.msg);
    }
}

static void check_clock(struct doctor *doctor)
{
    struct wall now = clock_wall();
    char text[NUM_TEXT_SIZE];
    wall_format_iso(now, text);
    bool sane = now.ms >= CLOCK_MS_MIN;
    report(doctor, "clock", sane ? LEVEL_OK : LEVEL_WARN, "%s%s", text,
           sane ? "" : ", times in the store will be wrong");
}

static void
check_limit(struct doctor *doctor, const char *name, int resource, uint64_t enough)
{
    struct rlimit limit;
    if (getrlimit(resource, &limit) != 0) {
        report(doctor, name, LEVEL_WARN, "unknown");
    } else if (limit.rlim_cur == RLIM_INFINITY) {
        report(doctor, name, LEVEL_OK, "unlimited");
    } else {
        bool fine = limit.rlim_cur >= enough;
        report(doctor, name, fine ? LEVEL_OK : LEVEL_WARN, "%llu%s",
               (unsigned long long)limit.rlim_cur,
               fine ? "" : ", raise it with ulimit");
    }
}

/* What an agent started here would offer. */
static void check_resources(struct doctor *doctor)
{
    static const struct {
        const char *check;
        void (*print)(const struct resources_found *found, struct strbuf *out);
    } rows[] = { { "cpus", resources_print_cpus },
                 { "memory", resources_print_memory },
                 { "gpus", resources_print_gpus } };
    struct resources_system here = { .asks_driver = true };
    struct resources_found found;
    resources_find(&here, &found);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(FINDINGS_MAX);
        rows[i].print(&found, &text);
        report(doctor, rows[i].check, LEVEL_OK, "%s", strbuf_cstr(&text));
    }
}

static void check_memory_limits(struct doctor *doctor)
{
    struct err err = {};
    AUTO_FREE char *name = mem_printf("doctor-%d", (int)getpid());
    struct groups *groups = groups_open(name, &err);
    if (groups != NULL) {
        report(doctor, "memory limits", LEVEL_OK, "enforced by cgroups v%d",
               groups_version(groups));
    } else {
        report(doctor, "memory limits", LEVEL_OK, "enforced by polling: %s", err.msg);
    }
    groups_close(groups);
}

/* Reports the size of the agents' cache on this machine. */
static void check_cache(struct doctor *doctor)
{
    AUTO_FREE char *root = NULL;
    struct cache_usage usage;
    struct err err = {};
    char size[NUM_TEXT_SIZE];
    AUTO_FREE char *usual = cache_root_default("/");
    if (cache_root_choose(usual, "/", &root, &err) != ERR_OK) {
        report(doctor, "cache", LEVEL_WARN, "%s", err.msg);
        return;
    }
    cache_root_usage(root, &usage);
    num_format_size_about(usage.bytes, size);
    report(doctor, "cache", LEVEL_OK, "%s in %zu projects and environments, %s", size,
           usage.entries, root);
}

static void check_port(struct doctor *doctor)
{
    struct sockaddr_in address = { .sin_family = AF_INET,
                                   .sin_port = htons(PORT_DEFAULT),
                                   .sin_addr = { htonl(INADDR_LOOPBACK) } };
    AUTO_FD int fd = socket(AF_INET, SOCK_STREAM, 0);
    int yes = 1;
    if (fd >= 0) {
        IGNORE_ERR(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes),
                   "then a port just left counts as taken");
    }
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&address, sizeof address) == 0) {
        report(doctor, "port", LEVEL_OK, "%d is free on loopback", PORT_DEFAULT);
    } else {
        report(doctor, "port", LEVEL_WARN,
               "%d is in use on loopback; unless your coordinator has it, choose "
               "another with --listen",
               PORT_DEFAULT);
    }
}

/* ---- the home -------------------------------------------------------------------- */

static void check_space(struct doctor *doctor)
{
    uint64_t bytes = 0;
    struct err err = {};
    if (fsx_free_bytes(doctor->home, &bytes, &err) != ERR_OK) {
        report(doctor, "free space", LEVEL_WARN, "%s", err.msg);
        return;
    }
    report(doctor, "free space",
           bytes < FREE_BYTES_FAIL   ? LEVEL_FAIL
           : bytes < FREE_BYTES_WARN ? LEVEL_WARN
                                     : LEVEL_OK,
           "%.2f GiB", (double)bytes / (1024.0 * 1024.0 * 1024.0));
}

static void check_filesystem(struct doctor *doctor)
{
    static const struct {
        const char *name;
        uint32_t magic;
    } known[] = {
        { "ext", 0xef53 },       { "xfs", 0x58465342 },     { "btrfs", 0x9123683e },
        { "tmpfs", 0x01021994 }, { "overlay", 0x794c7630 }, { "zfs", 0x2fc12fc1 },
    };
    struct statfs info;
    const char *network = network_fs_of(doctor->home);
    if (home_is_shared(doctor->home)) {
        report(doctor, "file system", LEVEL_OK, "%s, a shared home",
               network != NULL ? network : "local");
        return;
    }
    if (network != NULL) {
        AUTO_FREE char *lock = fsx_path_join(doctor->home, "lock");
        bool is_local_home = fsx_exists(lock);
        bool is_usable = network_fs_counted_as_local(doctor->home);
        report(doctor, "file system",
               !is_local_home ? LEVEL_OK
               : is_usable    ? LEVEL_WARN
                              : LEVEL_FAIL,
               "%s%s", network,
               is_local_home ? ", but this is not a shared home: run winnow move-home"
                             : "");
        return;
    }
    if (statfs(doctor->home, &info) != 0) {
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (known[i].magic == (uint32_t)info.f_type) {
            report(doctor, "file system", LEVEL_OK, "%s", known[i].name);
            return;
        }
    }
    report(doctor, "file system", LEVEL_OK, "type 0x%x", (unsigned)info.f_type);
}

static void check_shared_holder(struct doctor *doctor)
{
    AUTO_HOLDER struct holder holder;
    struct err err = {};
    if (home_holder(doctor->home, &holder, &err) != ERR_OK) {
        report(doctor, "holder", LEVEL_FAIL, "%s", err.msg);
    } else if (holder.state == HOLDER_NONE) {
        report(doctor, "holder", LEVEL_OK, "none");
    } else {
        report(doctor, "holder", LEVEL_OK, "%s %s", holder.name,
               holder.state == HOLDER_CURRENT ? "has locked this home"
                                              : "let its lease expire");
    }
}

/* Reports which process holds the home, without disturbing it. */
static void check_holder(struct doctor *doctor)
{
    AUTO_FREE char *path = fsx_path_join(doctor->home, "lock");
    AUTO_FD int fd = -1;
    pid_t pid = 0;
    struct err err = {};
    if (home_is_shared(doctor->home)) {
        check_shared_holder(doctor);
        return;
    }
    if (!fsx_exists(path)) {
        report(doctor, "holder", LEVEL_OK, "none");
        return;
    }
    enum err_code code = fsx_lock(path, &fd, &pid, &err);
    if (code == ERR_LOCKED) {
        report(doctor, "holder", LEVEL_OK, "process %lld has locked this home",
               (long long)pid);
    } else if (code == ERR_OK) {
        report(doctor, "holder", LEVEL_OK, "none");
    } else {
        report(doctor, "holder", LEVEL_FAIL, "%s", err.msg);
    }
}

static void add_misfit(void *ctx, const struct err *misfit)
{
    strbuf_addf(ctx, "events: %s\n", misfit->msg);
}

/* Replays the events as a resume would: each must be consistent with earlier ones. */
static enum err_code
check_events(struct store_reader *reader, struct strbuf *findings, struct err *err)
{
    struct wiring_options options = { .lease_ms = 1, /* it is never started */
                                      .warn = add_misfit,
                                      .warn_ctx = findings };
    struct engine *engine = NULL;
    enum err_code code = wiring_engine_to_ask(reader, &options, &engine, err);
    if (code == ERR_OK) {
        engine_destroy(engine);
    }
    return code;
}

static void check_files(struct doctor *doctor, struct store_reader *reader)
{
    const struct err *failure = &doctor->bucket.failure;
    AUTO_VERIFICATION struct verification result;
    struct err err = {};
    char size[NUM_TEXT_SIZE];
    verification_init(&result);
    enum err_code code =
        verify_files(reader, bucket_check_file, &doctor->bucket, &result, &err);
    if (code != ERR_OK) {
        report(doctor, "artifacts", LEVEL_FAIL, "%s", err.msg);
        return;
    }
    bool warns = result.warnings.len > 0 || failure->code != ERR_OK;
    if (result.unchecked > 0) {
        strbuf_addf(&result.warnings, "%llu files in the bucket were not checked: %s\n",
                    (unsigned long long)result.unchecked,
                    failure->code != ERR_OK ? failure->msg
                                            : "each run checks a random sample");
    }
    num_format_size_about(result.bytes, size);
    report(doctor, "artifacts",
           result.damage.len > 0 ? LEVEL_FAIL
           : warns               ? LEVEL_WARN
                                 : LEVEL_OK,
           "%s%sintact files: %llu (%s)", strbuf_cstr(&result.damage),
           strbuf_cstr(&result.warnings), (unsigned long long)result.files, size);
}

static void probe_bucket(struct doctor *doctor, struct store_reader *reader)
{
    AUTO_FREE char *address = offloaded_address(doctor->home);
    AUTO_FREE char *home_id = NULL;
    if (address != NULL && store_reader_home_id(reader, &home_id, NULL) == ERR_OK) {
        bucket_check_server(&doctor->bucket, home_id);
    }
}

static void check_store(struct doctor *doctor)
{
    AUTO_STRBUF struct strbuf findings = STRBUF_INIT(FINDINGS_MAX);
    struct store_reader *reader = NULL;
    struct err err = {};
    AUTO_STRBUF struct strbuf aside = STRBUF_INIT(FINDINGS_MAX);
    enum err_code code = store_reader_open(doctor->home, &reader, &err);
    if (code == ERR_OK) {
        code = store_audit(reader, &findings, &err);
    }
    if (code == ERR_OK && findings.len == 0) {
        code = check_events(reader, &findings, &err);
    }
    if (code == ERR_OK && findings.len == 0) {
        code = store_agents_aside(reader, &aside, &err);
    }
    if (code != ERR_OK) {
        report(doctor, "store", LEVEL_FAIL, "%s", err.msg);
    } else if (findings.len > 0) {
        report(doctor, "store", LEVEL_FAIL, "%s", strbuf_cstr(&findings));
    } else {
        report(doctor, "store", LEVEL_OK, "sound");
        report(doctor, "agents", aside.len > 0 ? LEVEL_WARN : LEVEL_OK, "%s",
               aside.len > 0 ? strbuf_cstr(&aside) : "none is quarantined");
        check_files(doctor, reader);
        probe_bucket(doctor, reader);
    }
    store_reader_close(reader);
}

static void check_keys(struct doctor *doctor)
{
    AUTO_FREE char *dir = fsx_path_join(doctor->home, "keys");
    struct keys_coordinator keys;
    struct err err = {};
    if (!keys_have_coordinator(dir)) {
        report(doctor, "keys", LEVEL_OK, "none: loopback only");
    } else if (keys_load_coordinator(dir, &keys, &err) == ERR_OK) {
        keys_wipe_coordinator(&keys);
        report(doctor, "keys", LEVEL_OK, "in %s", dir);
    } else {
        report(doctor, "keys", LEVEL_FAIL, "%s", err.msg);
    }
}

static void check_bucket(struct doctor *doctor)
{
    AUTO_FREE char *address = offloaded_address(doctor->home);
    AUTO_FREE char *last_error = bucket_last_error(doctor->home);
    if (address == NULL) {
        return;
    }
    struct uploader_pending waiting = uploader_pending(doctor->home, UPLOADER_SHARDS);
    const struct err *failure = &doctor->bucket.failure;
    const char *why = failure->code != ERR_OK ? failure->msg : last_error;
    report(doctor, "bucket", why != NULL ? LEVEL_WARN : LEVEL_OK,
           "%s%s, %llu files waiting for upload%s%s", address,
           failure->code != ERR_OK ? " cannot be read" : "",
           (unsigned long long)waiting.files, why != NULL ? ": " : "",
           why != NULL ? why : "");
}

static void check_undelivered(struct doctor *doctor)
{
    AUTO_FREE char *waiting = collector_describe_waiting(doctor->home);
    if (waiting != NULL) {
        report(doctor, "undelivered", LEVEL_WARN, "%s", waiting);
    }
}

/* `why` is the error of where_check_home. */
static void check_absent_store(struct doctor *doctor, const struct err *why)
{
    /* Not `blobs`: a project is packaged before the store is created. */
    static const char *const traces[] = { "artifacts", "logs", "bucket",
                                          "store.db-wal" };
    if (why->code != ERR_NOTFOUND) {
        report(doctor, "store", why->code == ERR_STATE ? LEVEL_WARN : LEVEL_FAIL, "%s",
               why->msg);
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(traces); i++) {
        AUTO_FREE char *path = fsx_path_join(doctor->home, traces[i]);
        if (fsx_exists(path)) {
            report(doctor, "store", LEVEL_FAIL,
                   "store.db is missing, although '%s' exists: restore the home from a "
                   "backup",
                   path);
            return;
        }
    }
    report(doctor, "store", LEVEL_WARN, "none yet");
}

static void check_home(struct doctor *doctor)
{
    struct where where = { .home = doctor->home };
    struct err err = {};
    if (!fsx_is_dir(doctor->home)) {
        report(doctor, "home", LEVEL_WARN, "'%s' does not exist yet", doctor->home);
        return;
    }
    bool writable = access(doctor->home, W_OK) == 0;
    if (owner_check(doctor->home, HOME_NAMES, OWNER_SEARCH_ALL, &err) != ERR_OK) {
        report(doctor, "home", LEVEL_FAIL, "%s", err.msg);
    } else {
        report(doctor, "home", writable ? LEVEL_OK : LEVEL_FAIL, "%s%s", doctor->home,
               writable ? "" : " is not writable");
    }
    check_space(doctor);
    check_filesystem(doctor);
    if (doctor->has_libraries) { /* ZeroMQ decodes the keys */
        check_keys(doctor);
    }
    if (where_check_home(&where, &err) != ERR_OK) {
        check_absent_store(doctor, &err);
        return;
    }
    check_holder(doctor);
    check_store(doctor);
    check_undelivered(doctor);
    check_bucket(doctor);
    bucket_close(doctor->bucket.source.bucket);
}

bool doctor_check(const char *home, json_t *checks)
{
    struct doctor doctor = { .home = home,
                             .checks = checks,
                             .bucket = { .source.home = home,
                                         .left_ms = BUCKET_CHECK_MS } };
    check_helper(&doctor);
    check_libraries(&doctor);
    check_clock(&doctor);
    check_limit(&doctor, "open files", RLIMIT_NOFILE, NOFILE_WARN);
    check_limit(&doctor, "processes", RLIMIT_NPROC, NPROC_WARN);
    check_resources(&doctor);
    check_memory_limits(&doctor);
    check_cache(&doctor);
    check_port(&doctor);
    check_home(&doctor);
    return !doctor.failed;
}
