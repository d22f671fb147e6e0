/* SPDX-License-Identifier: Apache-2.0 */
/* code.c – selects and hashes the files of a sweep's package. */
#include "client/project/project.h"

#include "agent/prepare/code_use.h"
#include "agent/prepare/env_recipe.h"
#include "base/ascii.h"
#include "base/sys/fsx.h"
#include "client/project/inputs.h"
#include "coordinator/pool_program.h"
#include "core/config/config.h"
#include "core/spec/input_spec.h"
#include "core/spec/pool_spec.h"
#include "core/spec/project_path.h"
#include "package/data_hash.h"
#include "package/manifest.h"
#include "package/package.h"

/* ---- selecting ---- */

/* Adds the real path `real` if it is below `root`, and returns whether it is. "."
 * stands for the root. */
static bool
add_below(struct env_texts *list, const char *root, const char *real, bool as_pattern)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    bool is_root = strcmp(real, root) == 0;
    if (!is_root && !text_has_head(real, root, '/')) {
        return false;
    }
    for (const char *at = is_root ? "." : real + strlen(root) + 1; *at != '\0'; at++) {
        strbuf_adds(&text, as_pattern && strchr("*?[\\", *at) != NULL ? "\\" : "");
        strbuf_addc(&text, *at);
    }
    env_texts_add(list, strbuf_cstr(&text));
    return true;
}

/* Adds what `path` refers to, and symbolic links on the way there: all of them for a
 * file that is needed, and else the last one and those that a package cannot hold. */
static void
add_path(struct env_texts *list, const char *root, const char *path, bool is_needed)
{
    AUTO_FREE char *real = NULL;
    AUTO_FREE char *rest = mem_strdup(path);
    if (fsx_real_path(path, &real, NULL) != ERR_OK) {
        return;
    }
    bool all_links = !add_below(list, root, real, is_needed) || is_needed;
    for (char *slash = strrchr(rest, '/'); slash != NULL; slash = strrchr(rest, '/')) {
        AUTO_FREE char *parent = NULL;
        struct stat status;
        bool is_link = lstat(rest, &status) == 0 && S_ISLNK(status.st_mode);
        bool is_last = strspn(path + strlen(rest), "/") == strlen(path + strlen(rest));
        *slash = '\0';
        if (is_link && (all_links || is_last)
            && fsx_real_path(rest, &parent, NULL) == ERR_OK) {
            AUTO_FREE char *link = fsx_path_join(parent, slash + 1);
            add_below(list, root, link, is_needed);
        }
    }
}

/* Adds a path or pattern of the sweep file. */
static void
add_from_top(struct env_texts *list, const struct sweep_spec *spec, const char *path)
{
    AUTO_FREE char *from_top = project_path_from_top(spec->project.workdir, path);
    env_texts_add(list, strcmp(path, ".") == 0 ? path : from_top);
}

static struct env_texts list_needed(const struct spec_file *file,
                                    const struct sweep_spec *spec,
                                    const char *root)
{
    struct env_texts list = { .len = 0 };
    struct env_recipe recipe;
    for (size_t i = 0; i < spec->code_len; i++) {
        add_from_top(&list, spec, spec->code[i]);
    }
    /* spec_file_parse reports the errors of an environment. */
    if (env_recipe_read(spec, file->project.folder, &recipe, NULL) == ERR_OK) {
        for (size_t i = 0; i < recipe.paths.len; i++) {
            add_path(&list, root, recipe.paths.items[i], true);
        }
        env_recipe_fini(&recipe);
    }
    if (file->mlproject_source != NULL) {
        add_path(&list, root, file->mlproject_source, true);
    }
    if (spec->config != NULL) {
        AUTO_FREE char *base = fsx_path_join(file->project.folder, spec->config->path);
        add_path(&list, root, base, true);
    }
    if (text_is_one_of(".", (const char *const *)list.items, list.len)) {
        env_texts_fini(&list);
    }
    return list;
}

static struct env_texts list_left_out(const struct spec_file *file,
                                      const struct sweep_spec *spec,
                                      const char *root)
{
    struct env_texts list = { .len = 0 };
    for (size_t i = 0; i < spec->inputs.len; i++) {
        const struct input_spec *input = &spec->inputs.ptr[i];
        if (input->path != NULL && input->run == NULL) {
            AUTO_FREE char *path = input_full_path(file->directory, input->path);
            add_path(&list, root, path, false);
        }
    }
    for (size_t i = 0; i < file->left_out_len; i++) {
        AUTO_FREE char *path = input_full_path(file->directory, file->left_out[i]);
        add_path(&list, root, path, false);
    }
    /* With `winnow run FILE >> log`, every step's code would change on every call. */
    if (file->left_out_len > 0) {
        add_path(&list, root, "/dev/stdout", false);
        add_path(&list, root, "/dev/stderr", false);
    }
    return list;
}

static enum package_sharing sharing_of(const struct spec_file *file,
                                       const struct sweep_spec *spec)
{
    bool shares = file->is_local && file->project.scratch == NULL
                  && spec->project.copying != PROJECT_COPYING_OFF;
    for (size_t i = 0; i < spec->pools_len; i++) {
        shares = shares && pool_program_has(spec->pools[i], POOL_SHARES_FILES);
    }
    /* A step must run again when its data changes, and a container cannot follow links.
     */
    bool needs_data = file->left_out_len > 0
                      || spec->project.copying == PROJECT_COPYING_ON
                      || sweep_spec_env(spec)->kind == ENV_DOCKER;
    return !shares ? SHARE_NOTHING : needs_data ? SHARE_IGNORED : SHARE_GIT_IGNORED;
}

/* What winnow reads or writes in a working copy. */
static struct env_texts list_unshared(const struct sweep_spec *spec)
{
    struct env_texts list = { .len = 0 };
    for (size_t i = 0; i < spec->artifacts_len; i++) {
        add_from_top(&list, spec, spec->artifacts[i].path);
    }
    for (size_t i = 0; i < spec->outputs_len; i++) {
        add_from_top(&list, spec, spec->outputs[i].path);
    }
    for (size_t i = 0; i < spec->metrics_len; i++) {
        enum metric_source_kind kind = spec->metrics[i].kind;
        if (kind == METRIC_FILE || kind == METRIC_CSV || kind == METRIC_TENSORBOARD) {
            add_from_top(&list, spec, spec->metrics[i].text);
        }
    }
    if (spec->config != NULL) {
        add_from_top(&list, spec, spec->config->path);
    }
    return list;
}

static void add_with_parents(struct map_str *paths, const char *path)
{
    for (size_t len = strlen(path); len > 0; len--) {
        if (path[len] == '/' || path[len] == '\0') {
            map_str_set(paths, str_from_n(path, len), NULL);
        }
    }
}

/* The code of the sweep's version, which is frozen even if git ignores it. */
static void
add_used_code(struct map_str *used, const char *root, const struct sweep_spec *spec)
{
    CLEANUP(code_use_fini) struct code_use use = { .computes_names = false };
    code_paths paths = code_files_find(root);
    code_use_add_sweep(&use, spec->text, &paths);
    code_use_follow(&use, root, &paths);
    for (size_t i = 0; i < paths.len; i++) {
        if (file_role_of(paths.ptr[i], true) == ROLE_CODE
            && code_use_covers(&use, paths.ptr[i])) {
            add_with_parents(used, paths.ptr[i]);
        }
    }
    vec_destroy_all(&paths, mem_free);
}

/* Not `self.config`, which is a field, or `~/.config`, which is not the project's. */
static bool names_hidden_dir(const char *text, const char *name)
{
    for (const char *at = strstr(text, name); at != nullptr;
         at = strstr(at + 1, name)) {
        if ((at == text || strchr(" \t\n'\"=:,[(<>/", at[-1]) != nullptr)
            && !str_ends(str_from_n(text, (size_t)(at - text)), STR_LIT("~/"))
            && !ascii_is_letter(at[strlen(name)])) {
            return true;
        }
    }
    return false;
}

static bool project_names(const char *root, const char *sweep_text, const char *name)
{
    code_paths paths = code_files_find(root);
    bool found = names_hidden_dir(sweep_text, name);
    for (size_t i = 0; i < paths.len && !found; i++) {
        AUTO_FREE char *path = fsx_path_join(root, paths.ptr[i]);
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
        found = fsx_read_file(path, &text, nullptr) == ERR_OK
                && names_hidden_dir(strbuf_cstr(&text), name);
    }
    vec_destroy_all(&paths, mem_free);
    return found;
}

struct package_filter code_filter(const struct spec_file *file,
                                  const struct sweep_spec *spec)
{
    AUTO_FREE char *root = NULL;
    struct env_texts only = { .len = 0 };
    struct env_texts without = { .len = 0 };
    if (fsx_real_path(file->project.root, &root, NULL) == ERR_OK) {
        only = spec->code_len > 0 ? list_needed(file, spec, root) : only;
        without = list_left_out(file, spec, root);
    }
    struct env_texts unshared = list_unshared(spec);
    struct map_str code = {};
    add_with_parents(&code, text_or(spec->project.workdir, ""));
    enum package_sharing sharing = sharing_of(file, spec);
    for (size_t i = 0; sharing != SHARE_NOTHING && i < spec->project.shared_len; i++) {
        const char *given = spec->project.shared[i];
        AUTO_FREE char *path =
            mem_strndup(given, strlen(given) - (text_base_name(given)[0] == '\0'));
        env_texts_add(&without, path);
    }
    if (spec->command != NULL && (spec->project.freeze || sharing == SHARE_NOTHING)) {
        AUTO_FREE char *program = project_path_from_top(spec->project.workdir,
                                                        command_word(spec->command, 0));
        add_with_parents(&code, program);
    }
    if (spec->project.freeze && spec->command != NULL) {
        add_used_code(&code, file->project.root, spec);
    }
    bool is_step = file->left_out_len > 0;
    return (struct package_filter){
        .sharing = sharing,
        .versions_private = is_step,
        .needs_dir = sharing == SHARE_NOTHING && !is_step ? project_names : nullptr,
        .sweep_text = spec->text,
        .is_sent = sharing == SHARE_NOTHING && !file->is_model
                   && file->project.scratch == NULL,
        .is_frozen = spec->project.freeze,
        .code = code,
        .workdir = spec->project.workdir,
        .unshared = unshared.items,
        .unshared_len = unshared.len,
        .only = only.items,
        .only_len = only.len,
        .without = without.items,
        .without_len = without.len
    };
}

void code_filter_fini(struct package_filter *filter)
{
    map_str_fini(&filter->code);
    env_texts_fini(&(struct env_texts){ filter->only, filter->only_len });
    env_texts_fini(&(struct env_texts){ filter->without, filter->without_len });
    env_texts_fini(&(struct env_texts){ filter->unshared, filter->unshared_len });
}

/* ---- hashing ---- */

/* `files` may be NULL. */
static void
add_file(struct blob_sum *sum, json_t *files, const struct manifest_entry *entry)
{
    AUTO_STRBUF struct strbuf escaped = STRBUF_INIT(SIZE_MAX / 2);
    struct blob_hash hash = entry->hash;
    if (entry->kind == PACKAGE_FOLDER) {
        return;
    }
    if (entry->kind == PACKAGE_LINK || entry->executable) {
        AUTO_FREE char *text = entry->kind == PACKAGE_LINK
                                   ? mem_printf("link %s", entry->target)
                                   : mem_printf("executable %s", hash.hex);
        blob_of_bytes(text, strlen(text), &hash);
    }
    blob_sum_add(sum, entry->path, strlen(entry->path) + 1);
    blob_sum_add(sum, hash.hex, BLOB_HEX_LEN);
    /* JSON has no keys that are not UTF-8. */
    if (files != NULL
        && json_object_set_new(files, entry->path, json_string(hash.hex)) != 0) {
        url_escape(str_from(entry->path), true, &escaped);
        json_put_str(files, strbuf_cstr(&escaped), hash.hex);
    }
}

static void
add_outer_links(struct blob_sum *sum, json_t *files, const struct left_out *list)
{
    for (size_t i = 0; i < list->entries.len; i++) {
        const struct manifest_entry link = { .path = list->entries.ptr[i].path,
                                             .target = list->entries.ptr[i].target,
                                             .kind = PACKAGE_LINK };
        if (link.target != NULL) {
            add_file(sum, files, &link);
        }
    }
}

static enum err_code hash_scan(const char *folder,
                               const struct scan *scan,
                               const struct hash_cache *cache,
                               struct code_version *out,
                               struct err *err)
{
    AUTO_DATA_LIST struct data_list list = { .root = folder };
    for (size_t i = 0; i < scan->entries.len; i++) {
        const struct scan_entry *entry = &scan->entries.ptr[i];
        if (entry->kind == PACKAGE_FILE) {
            data_list_add(&list, mem_strdup(entry->path), &entry->stat);
        }
    }
    enum err_code code = data_hash_listed(&list, cache, err);
    if (code != ERR_OK) {
        return code;
    }
    struct blob_sum *sum = blob_sum_create();
    out->files = json_object();
    for (size_t i = 0, next = 0; i < scan->entries.len; i++) {
        const struct scan_entry *from = &scan->entries.ptr[i];
        struct manifest_entry entry = { .path = from->path,
                                        .target = from->target,
                                        .kind = from->kind,
                                        .executable = from->executable };
        if (from->kind == PACKAGE_FILE) {
            entry.hash = list.entries.ptr[next++].hash;
        }
        add_file(sum, out->files, &entry);
    }
    add_outer_links(sum, out->files, &scan->left_out);
    blob_sum_end(sum, &out->hash);
    blob_sum_destroy(sum);
    return ERR_OK;
}

static enum err_code hash_environment(const struct sweep_spec *spec,
                                      const char *folder,
                                      struct blob_hash *out,
                                      struct err *err)
{
    struct env_recipe recipe;
    enum err_code code = env_recipe_read(spec, folder, &recipe, err);
    if (code == ERR_OK) {
        AUTO_FREE char *text = mem_printf("%s\n%s", text_or(recipe.version, ""),
                                          strbuf_cstr(&recipe.text));
        blob_of_bytes(text, strlen(text), out);
        env_recipe_fini(&recipe);
    }
    return code;
}

enum err_code code_version_read(const struct spec_file *file,
                                const struct sweep_spec *spec,
                                struct code_version *out,
                                struct err *err)
{
    const char *folder = file->project.root;
    AUTO_CODE_FILTER struct package_filter filter = code_filter(file, spec);
    const struct package_limits limits = { .filter = &filter };
    AUTO_FREE char *cache_dir =
        file->project.scratch == NULL ? inputs_cache_dir() : NULL;
    AUTO_STRBUF struct strbuf variant = STRBUF_INIT(SIZE_MAX / 2);
    struct scan scan;
    strbuf_adds(&variant, "code");
    for (size_t i = 0; i < filter.only_len; i++) {
        strbuf_addf(&variant, "\n%s", filter.only[i]);
    }
    AUTO_HASH_CACHE struct hash_cache cache =
        hash_cache_open(cache_dir, folder, strbuf_cstr(&variant));
    if (hash_environment(spec, file->project.folder, &out->environment, err)
        != ERR_OK) {
        return err->code;
    }
    if (scan_folder(folder, &limits, &scan, err) != ERR_OK) {
        return err_wrap(err, "project '%s'", folder);
    }
    enum err_code code = hash_scan(folder, &scan, &cache, out, err);
    scan_fini(&scan);
    return code;
}

void code_version_fini(struct code_version *version)
{
    json_decref(version->files);
    version->files = NULL;
}

enum err_code code_check_package(const char *tar, const char *hash, struct err *err)
{
    CLEANUP(manifest_fini) struct manifest manifest = { .place = NULL };
    struct blob_hash packed;
    enum err_code code = manifest_read_package(tar, &manifest, err);
    if (code != ERR_OK) {
        return code;
    }
    struct blob_sum *sum = blob_sum_create();
    for (size_t i = 0; i < manifest.entries.len; i++) {
        add_file(sum, NULL, &manifest.entries.ptr[i]);
    }
    add_outer_links(sum, NULL, &manifest.left_out);
    blob_sum_end(sum, &packed);
    blob_sum_destroy(sum);
    return strcmp(packed.hex, hash) == 0
               ? ERR_OK
               : err_set(err, ERR_AGAIN,
                         "files changed while the step was being submitted; run the "
                         "command again, and list files that keep changing in "
                         ".winnowignore");
}
