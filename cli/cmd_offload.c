/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_offload.c – `winnow offload`: uploads a home's artifacts to an S3 bucket, or
 * downloads them again. */
#include "cli/io/io.h"

#include "base/base.h"
#include "cli/io/output.h"
#include "store/offloaded.h"
#include "store/s3/s3.h"
#include "store/store.h"
#include "store/verify/verify.h"

static void
print_sums(const char *what, const struct offload_sums *sums, const char *place)
{
    char size[NUM_TEXT_SIZE];
    (void)num_format_size_about(sums->bytes, size);
    output_say("%s %llu files, %s, %s", what, (unsigned long long)sums->files, size,
               place);
}

struct undo {
    const char *home;
    struct store_reader *reader; /* opened for the first file that must be named */
    struct offload_sums sums;
};

static void on_fetched(void *ctx, uint64_t bytes)
{
    struct undo *undo = ctx;
    undo->sums.files++;
    undo->sums.bytes += bytes;
}

static void on_failed(void *ctx, const char *hash, const char *why)
{
    struct undo *undo = ctx;
    if (undo->reader == NULL) {
        IGNORE_ERR(store_reader_open(undo->home, &undo->reader, NULL),
                   "then the hash is its name");
    }
    AUTO_FREE char *name = undo->reader != NULL
                               ? verify_artifact_name(undo->reader, hash)
                               : mem_strdup(hash);
    output_say("%s: %s", name, why);
}

static enum err_code download_all(const struct store *store,
                                  const char *home,
                                  const char *address,
                                  struct err *err)
{
    struct undo undo = { .home = home };
    const struct bucket_progress progress = { .fetched = on_fetched,
                                              .failed = on_failed,
                                              .ctx = &undo };
    if (address == NULL) {
        return err_set(err, ERR_STATE, "nothing to undo: this home has no S3 bucket");
    }
    struct err rejection = {};
    enum err_code code =
        bucket_leave(home, store_home_id(store), &progress, &rejection, err);
    store_reader_close(undo.reader);
    print_sums("downloaded", &undo.sums, "to this home");
    if (rejection.code != ERR_OK) {
        output_say("warning: objects remain in %s/%s and could not be deleted: %s",
                   address, store_home_id(store), rejection.msg);
    }
    return code;
}

static enum err_code upload_all(const struct store *store,
                                const struct opts *opts,
                                const char *home,
                                const char *address,
                                struct err *err)
{
    struct offload_sums sums = { .files = 0 };
    const char *target = opts->args_len > 0 ? opts->args[0] : address;
    if (target == NULL) {
        return err_set(err, ERR_USAGE,
                       "this home has no S3 bucket yet: specify one, as in winnow "
                       "offload s3://BUCKET/PREFIX");
    }
    enum err_code code = bucket_choose(home, store_home_id(store), target, err);
    if (code == ERR_OK) {
        code = offload_files(home, store_home_id(store), opt_given(opts, OPT_QUIET),
                             output_say, &sums, err);
        AUTO_FREE char *to = mem_printf("to %s", target);
        print_sums("moved", &sums, to);
    }
    if (code == ERR_OK) {
        bucket_set_last_error(home, NULL);
    }
    return code;
}

/* A running coordinator uploads the files itself if the home has a bucket. */
static enum err_code
report_running(const char *home, const char *address, struct err *err)
{
    if (address == NULL) {
        return err_set(err, ERR_LOCKED,
                       "%s; restart that process with --artifacts s3://BUCKET/PREFIX "
                       "to let it upload the files",
                       err->msg);
    }
    struct uploader_pending all = uploader_pending(home, UPLOADER_SHARDS);
    AUTO_FREE char *last_error = bucket_last_error(home);
    struct offload_sums sums = { .files = all.files, .bytes = all.bytes };
    AUTO_FREE char *place =
        mem_printf("to %s%s%s", address, last_error != NULL ? "; last error: " : "",
                   last_error != NULL ? last_error : "");
    print_sums("the running coordinator is uploading", &sums, place);
    return ERR_OK;
}

static int cmd_offload(const struct opts *opts)
{
    struct where where;
    struct store *store = NULL;
    struct err err = {};
    bool undo = opt_given(opts, OPT_UNDO);
    where_resolve_home(opts, &where);
    if (undo && opts->args_len > 0) {
        (void)err_set(&err, ERR_USAGE,
                      "--undo takes no bucket: it downloads all files from the home's "
                      "current bucket");
        return output_fail(&err);
    }
    if (where_check_home(&where, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_FREE char *address = offloaded_address(where.home);
    enum err_code code = store_open(where.home, &store, &err);
    if (code == ERR_LOCKED && !undo) {
        code = report_running(where.home, address, &err);
    } else if (code == ERR_OK) {
        code = undo ? download_all(store, where.home, address, &err)
                    : upload_all(store, opts, where.home, address, &err);
    }
    store_close(store);
    return code == ERR_OK ? 0 : output_fail(&err);
}

/* clang-format off */
const struct verb cli_offload = {
    .name = "offload", .fn = cmd_offload, .args = "[s3://BUCKET/PREFIX]", .args_max = 1,
    .options = OPTS(OPT_HOME, OPT_UNDO, OPT_QUIET),
    .says = { { OPT_UNDO, "move all artifacts back and stop using the bucket" } },
    .summary = "Move artifacts to an S3 bucket",
    .text = "Later artifacts of this home are also stored there, as with\n"
            "`winnow coordinator --artifacts`. All commands and MLflow clients find them as\n"
            "before. Run it again to continue after an interruption. Credentials are read\n"
            "from the standard AWS variables and files (AWS_ACCESS_KEY_ID,\n"
            "~/.aws/credentials, …) and are never stored.\n",
    .example = "  winnow offload s3://lab/winnow\n"
               "  winnow offload --undo\n",
};
/* clang-format on */
