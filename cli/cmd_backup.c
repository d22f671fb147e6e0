/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_backup.c – `winnow backup`: copies a home, even a running one, to DIR.part,
 * verifies the copy and renames it to DIR. */
#include "cli/io/io.h"

#include "base/base.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "client/launch/launch.h"
#include "coordinator/collector.h"
#include "store/copy.h"
#include "store/home_files.h"
#include "store/offloaded.h"
#include "store/shared_home.h"
#include "store/verify/verify.h"

/* Snapshots of the database, before a home counts as changing too fast. */
#define SNAPSHOTS_MAX 50

/* Copies the index of offloaded files, not their content: both homes share the bucket.
 */
static enum err_code
copy_bucket(const char *home, const char *to, const char *address, struct err *err)
{
    AUTO_FREE char *from = mem_printf("%s/bucket/away", home);
    AUTO_FREE char *copy = mem_printf("%s/bucket/away", to);
    AUTO_FREE char *server = offloaded_server(home);
    enum err_code code = offloaded_set_address(to, address, server, err);
    return code == ERR_OK && fsx_exists(from) ? fsx_copy_tree(from, copy, NULL, 0, err)
                                              : code;
}

static enum err_code
copy_directory(const char *home, const char *to, const char *name, struct err *err)
{
    AUTO_FREE char *from = fsx_path_join(home, name);
    AUTO_FREE char *copy = fsx_path_join(to, name);
    return fsx_exists(from) ? fsx_copy_tree(from, copy, NULL, 0, err) : ERR_OK;
}

/* The copy has the home's pages, so the damage is the home's. */
static enum err_code name_origin(const char *home, enum err_code code, struct err *err)
{
    return code != ERR_CORRUPT || home_is_shared(home)
               ? code
               : err_set(err, code,
                         "'%s/store.db' is damaged and was not saved: check the home "
                         "with winnow doctor",
                         home);
}

struct homes {
    const char *origin, *copy;
};

static bool on_snapshot(void *ctx, struct db *snapshot)
{
    const struct homes *homes = ctx;
    return verify_complete_backup(homes->copy, homes->origin, snapshot);
}

/* Takes a snapshot of the database, copies the files that it names and that `to` still
 * lacks, and only then its pages, which may take longer than those files last. */
static enum err_code
copy_database(const char *home, const char *to, bool keep_going, struct err *err)
{
    AUTO_FREE char *db = fsx_path_join(to, "store.db");
    struct homes homes = { .origin = home, .copy = to };
    for (int i = 0; i < SNAPSHOTS_MAX; i++) {
        enum err_code code = store_copy(home, db, on_snapshot, &homes, err);
        if (code != ERR_AGAIN) {
            return name_origin(home, code, err);
        }
    }
    return keep_going
               ? store_copy(home, db, NULL, NULL, err)
               : err_set(err, ERR_STATE,
                         "'%.100s' removes artifacts faster than they are copied: "
                         "pause its sweeps, or save an incomplete copy with "
                         "--keep-going",
                         home);
}

/* A running home removes artifacts, so most are copied before the database and only the
 * newest with it. Logs only grow, so they come last. The directory `agent` belongs to
 * attempts that the copy's agents do not have. */
static enum err_code
copy_home(const char *home, const char *to, bool keep_going, struct err *err)
{
    static const char *const first[] = { "keys", "blobs", "artifacts" };
    AUTO_FREE char *address = offloaded_address(home);
    enum err_code code = fsx_mkdirs(to, 0700, err);
    for (size_t i = 0; i < ARRAY_LEN(first) && code == ERR_OK; i++) {
        code = copy_directory(home, to, first[i], err);
    }
    if (code == ERR_OK && address != NULL) {
        code = copy_bucket(home, to, address, err);
    }
    code = code == ERR_OK ? copy_database(home, to, keep_going, err) : code;
    code = code == ERR_OK ? launch_copy_all(home, to, err) : code;
    return code == ERR_OK ? copy_directory(home, to, "logs", err) : code;
}

static void print_findings(const char *prefix, const struct strbuf *findings)
{
    struct str rest = str_trim(strbuf_str(findings));
    struct str line;
    while (findings->len > 0 && str_split_next(&rest, '\n', &line)) {
        output_say("%s%.*s", prefix, STR_ARG(line));
    }
}

static enum err_code
verify_copy(const char *home, const char *copy, bool keep_going, struct err *err)
{
    AUTO_VERIFICATION struct verification result;
    char size[NUM_TEXT_SIZE];
    verification_init(&result);
    enum err_code code =
        name_origin(home, verify_backup(copy, home, &result, err), err);
    print_findings("warning: ", &result.warnings);
    if (result.pending > 0) {
        output_say("warning: the copy lacks files that the home has not received yet: "
                   "back up again once winnow doctor reports none missing");
    }
    print_findings(keep_going ? "warning: " : "", &result.damage);
    if (code == ERR_OK && result.damage.len == 0) {
        (void)num_format_size_about(result.bytes, size);
        output_say("verified the database and %llu file%s (%s)",
                   (unsigned long long)result.files, result.files == 1 ? "" : "s",
                   size);
    } else if (code == ERR_OK && !keep_going) {
        code = err_set(err, ERR_CORRUPT,
                       "the copy of '%.100s' is damaged and was not saved: check the "
                       "home with winnow doctor, or save it anyway with --keep-going",
                       home);
    }
    return code;
}

/* `to` appears only when the copy is complete and verified. */
static enum err_code
back_up(const char *home, const char *to, bool keep_going, struct err *err)
{
    AUTO_FREE char *part = mem_printf("%s.part", to);
    if (fsx_exists(to)) {
        return err_set(err, ERR_EXISTS,
                       "'%s' exists: choose a new directory for the backup", to);
    }
    AUTO_FREE char *undelivered = collector_describe_waiting(home);
    if (undelivered != NULL) {
        output_say("warning: %s", undelivered);
        output_say(
            "warning: the copy will lack them, so it would run those trials again: "
            "back up after they are collected");
    }
    enum err_code code = fsx_remove_tree(part, err); /* of one that was interrupted */
    code = code == ERR_OK ? copy_home(home, part, keep_going, err) : code;
    code = code == ERR_OK ? verify_copy(home, part, keep_going, err) : code;
    code = code == ERR_OK ? fsx_publish_tree(part, to, err) : code;
    if (code != ERR_OK) {
        IGNORE_ERR(fsx_remove_tree(part, NULL), "the next one removes it");
    }
    return owner_explain(home, HOME_NAMES, code, err);
}

static int cmd_backup(const struct opts *opts)
{
    struct where where;
    struct err err = {};
    AUTO_FREE char *to = mem_strdup(opts->args[0]);
    for (size_t len = strlen(to); len > 1 && to[len - 1] == '/'; len--) {
        to[len - 1] = '\0';
    }
    where_resolve_home(opts, &where);
    if (where_check_home(&where, &err) != ERR_OK
        || back_up(where.home, to, opt_given(opts, OPT_KEEP_GOING), &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_FREE char *address = offloaded_address(to);
    if (address != NULL) {
        output_say(
            "artifacts in %s were not copied or verified; the copy reads them there",
            address);
    }
    output_say("saved; use --home %s to read or resume the backup", to);
    return 0;
}

/* clang-format off */
const struct verb cli_backup = {
    .name = "backup", .fn = cmd_backup, .args = "DIR", .args_min = 1, .args_max = 1,
    .options = OPTS(OPT_HOME, OPT_KEEP_GOING),
    .says = { { OPT_KEEP_GOING, "save the copy even if it is damaged" } },
    .summary = "Back up a home, even while sweeps are running",
    .text = "Creates DIR as a snapshot of the home. To restore, use it as --home. Trials that\n"
            "were running restart, or resume from their checkpoints.\n\n"
            "The database, artifacts and packages of the copy are verified. If any is damaged\n"
            "or missing, DIR is not created and the exit status is 1. Artifacts that are\n"
            "still being uploaded, or are deleted during the backup, only cause a warning.\n",
    .example = "  winnow backup /mnt/backup/lab-monday\n",
};
/* clang-format on */
