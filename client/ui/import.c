/* SPDX-License-Identifier: Apache-2.0 */
/* import.c – imports another tool's store into a home in the cache. Each state of the
 * store gets a new home, because a repeated import cannot remove or replace values. */
#include "client/ui/ui.h"

#include <inttypes.h>
#include <sys/stat.h>

#include "base/sys/cache_root.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "client/mlflow/optuna/copy_study.h"

#define CACHE_KIND   "imports"
#define BUSY_POLL_MS 100
/* Grows when copies get other content, so that cached ones are not used. */
#define FORMAT 1

struct fingerprint {
    uint64_t hash; /* of the files' paths, sizes and times, in any order */
    uint64_t bytes;
};

static void add_file(const char *path, struct fingerprint *sum)
{
    struct stat status;
    if (stat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_size > 0) {
        AUTO_FREE char *text =
            mem_printf("%s %lld %lld.%ld", path, (long long)status.st_size,
                       (long long)status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
        sum->hash += str_hash64(str_from(text));
        sum->bytes += (uint64_t)status.st_size;
    }
}

/* Of a directory without its artifacts, or of a database with its write-ahead log. */
static struct fingerprint fingerprint_of(const char *path)
{
    struct fingerprint sum = { .hash = str_hash64(str_from(path)) + FORMAT };
    if (!fsx_is_dir(path)) {
        AUTO_FREE char *log = mem_printf("%s-wal", path);
        add_file(path, &sum);
        add_file(log, &sum);
        return sum;
    }
    AUTO_WALK struct walk walk = walk_open(path);
    while (walk_next(&walk)) {
        add_file(walk.path, &sum);
        if (strcmp(walk.name, "artifacts") == 0) {
            walk_prune(&walk);
        }
    }
    return sum;
}

static enum err_code import_studies(const struct mlflow_import_config *config,
                                    const json_t *names,
                                    struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(names) && code == ERR_OK; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        AUTO_JSON json_t *summary = NULL;
        code = copy_study(config, name, &summary, err);
        const json_t *notes = json_object_get(summary, "notes");
        for (size_t k = 0; k < json_array_size(notes); k++) {
            config->warn("%s: %s", name, json_string_value(json_array_get(notes, k)));
        }
    }
    return code;
}

/* Chooses the importer for the kind of source. */
static enum err_code import_source(const struct mlflow_import_config *config,
                                   struct err *err)
{
    AUTO_JSON json_t *studies = list_studies(config->source);
    if (studies != NULL) {
        return import_studies(config, studies, err);
    }
    AUTO_JSON json_t *summary = NULL;
    return mlflow_import(config, &summary, err);
}

enum err_code
ui_import(const char *path, warn_fn *warn, struct cache_entry *entry, struct err *err)
{
    AUTO_FREE char *root = cache_root_default(".");
    AUTO_FREE char *real = NULL;
    if (cache_root_check(root, err) != ERR_OK
        || fsx_real_path(path, &real, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *name = mem_printf("%016" PRIx64, fingerprint_of(real).hash);
    enum err_code code = cache_open(root, CACHE_KIND, name, entry, err);
    while (code == ERR_OK && entry->state == CACHE_BUSY) {
        clock_sleep_ms(BUSY_POLL_MS);
        code = cache_retry(entry, err);
    }
    if (code != ERR_OK || entry->state == CACHE_READY) {
        return code;
    }
    const struct mlflow_import_config config = {
        .home = entry->dir, .source = path, .links_artifacts = true, .warn = warn
    };
    if (fsx_remove_tree(entry->dir, err) != ERR_OK
        || fsx_mkdirs(entry->dir, 0700, err) != ERR_OK
        || import_source(&config, err) != ERR_OK
        || cache_keep(entry, fingerprint_of(entry->dir).bytes, err) != ERR_OK) {
        return err->code;
    }
    cache_trim(NULL, root, cache_root_limit(root));
    return ERR_OK;
}
