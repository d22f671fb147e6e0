/* SPDX-License-Identifier: Apache-2.0 */
/* config_digest.c – reads base files from the project or from stored packages. */
#include "client/project/config_digest.h"

#include "agent/prepare/prepare.h"
#include "base/sys/fsx.h"
#include "core/config/config_values.h"
#include "core/spec/spec_config.h"
#include "package/manifest.h"

static bool read_packaged(const char *home,
                          const char *package,
                          const char *sha256,
                          struct strbuf *out)
{
    CLEANUP(manifest_fini) struct manifest manifest = { .place = NULL };
    struct blob_hash hash;
    struct err ignored = {};
    if (home == NULL || !blob_hash_parse(str_from(package), &hash)) {
        return false;
    }
    AUTO_FREE char *blobs = fsx_path_join(home, BLOB_FOLDER);
    AUTO_FREE char *path = blob_path(blobs, &hash);
    bool is_read = manifest_read_package(path, &manifest, &ignored) == ERR_OK;
    for (size_t i = 0; is_read && i < manifest.entries.len; i++) {
        const struct manifest_entry *entry = &manifest.entries.ptr[i];
        if (strcmp(entry->hash.hex, sha256) == 0) {
            return manifest_read_file(&manifest, entry, out, &ignored) == ERR_OK;
        }
    }
    return false;
}

static const struct strbuf *find_base(struct config_bases *bases,
                                      const struct config_spec *config,
                                      const char *package)
{
    struct strbuf *known = map_str_get(&bases->by_hash, str_from(config->sha256));
    if (known != NULL) {
        return known;
    }
    AUTO_STRBUF struct strbuf current = {};
    AUTO_STRBUF struct strbuf packaged = STRBUF_INIT(YAML_BYTES_MAX);
    struct blob_hash hash;
    bool is_current =
        bases->project != NULL
        && config_base_read(bases->project, config->path, &current, &hash, NULL)
               == ERR_OK
        && strcmp(hash.hex, config->sha256) == 0;
    if (is_current || read_packaged(bases->home, package, config->sha256, &packaged)) {
        known = mem_alloc(sizeof *known);
        *known = STRBUF_INIT(SIZE_MAX / 2);
        strbuf_add_str(known, strbuf_str(is_current ? &current : &packaged));
        map_str_set(&bases->by_hash, str_from(config->sha256), known);
    }
    return known;
}

char *config_digest(struct config_bases *bases,
                    const struct sweep_spec *spec,
                    const char *package)
{
    AUTO_STRBUF struct strbuf values = STRBUF_INIT(SIZE_MAX / 2);
    struct blob_hash hash;
    if (spec == NULL || spec->config == NULL || spec->config->sha256 == NULL) {
        return NULL;
    }
    const struct strbuf *base = find_base(bases, spec->config, package);
    if (base == NULL || !config_values_print(spec, strbuf_str(base), &values)) {
        return NULL;
    }
    blob_of_bytes(strbuf_cstr(&values), values.len, &hash);
    return mem_strdup(hash.hex);
}

void config_bases_fini(struct config_bases *bases)
{
    void *base = NULL;
    for (size_t pos = 0; map_str_next(&bases->by_hash, &pos, NULL, &base);) {
        strbuf_fini(base);
        mem_free(base);
    }
    map_str_fini(&bases->by_hash);
}
