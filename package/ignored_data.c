/* SPDX-License-Identifier: Apache-2.0 */
/* ignored_data.c – reads .gitignore files, and weighs ignored entries. git itself is
 * not run: a project that was copied to a cluster often has no repository. */
#include "package/package.h"

#include <stdlib.h>

#include "base/glob.h"
#include "base/sys/fsx.h"
#include "base/sys/git_top.h"
#include "base/sys/walk.h"
#include "package/ignore.h"

/* A weight is a size plus ENTRY_WEIGHT for each file, so this is also 1,024 files. */
#define SMALL_WEIGHT_MAX ((uint64_t)16 * 1024 * 1024)
#define ENTRY_WEIGHT     ((uint64_t)16 * 1024)
/* Trials are likely to write where a model was saved before, and through a link they
 * would overwrite it and each other's. So up to 1 GiB of models is copied. */
#define MODEL_DISCOUNT 64

/* ---- git's rules ---- */

static void read_file(struct ignored_data *data, struct str dir)
{
    AUTO_FREE char *path = mem_printf("%.*s/.gitignore", STR_ARG(dir));
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(IGNORE_BYTES_MAX);
    struct gitignore_file file = { .rules = NULL };
    struct stat status;
    if (lstat(path, &status) == 0 && S_ISREG(status.st_mode)
        && fsx_read_text(path, &text, NULL) == ERR_OK
        && ignore_parse(strbuf_str(&text), &file.rules, NULL) == ERR_OK) {
        file.dir = mem_strndup(dir.ptr, dir.len);
        vec_push(&data->gitignores, file);
    }
}

/* The length of the path of the repository's top; that of the project without one. */
static size_t top_len(const char *root)
{
    AUTO_FREE char *top = git_find_top(root);
    return strlen(top != NULL && text_has_head(root, top, '/') ? top : root);
}

void ignored_data_read_rules(struct ignored_data *data, const char *dir)
{
    bool is_root = dir[0] == '\0';
    AUTO_FREE char *full =
        is_root ? mem_strdup(data->root) : fsx_path_join(data->root, dir);
    size_t end = strlen(full);
    for (size_t len = is_root ? top_len(full) : end; len <= end; len++) {
        if (len == end || full[len] == '/') {
            read_file(data, str_from_n(full, len));
        }
    }
}

bool ignored_data_git_ignores(const struct ignored_data *data,
                              const char *path,
                              bool is_dir)
{
    AUTO_FREE char *full = fsx_path_join(data->root, path);
    enum ignore_verdict verdict = IGNORE_UNNAMED;
    for (size_t i = data->gitignores.len; i > 0 && verdict == IGNORE_UNNAMED; i--) {
        const struct gitignore_file *file = &data->gitignores.ptr[i - 1];
        if (text_has_head(full, file->dir, '/')) {
            verdict = ignore_verdict(file->rules, full + strlen(file->dir) + 1, is_dir);
        }
    }
    return verdict == IGNORE_EXCLUDED;
}

bool file_name_is_private(const char *path)
{
    return glob_match_any(".env .env.* *.env .envrc .netrc .npmrc .pypirc *.pem *.key "
                          "id_rsa id_ed25519 *secret* *credentials* kaggle.json",
                          text_base_name(path));
}

bool dir_is_private(const char *path, mode_t mode)
{
    return S_ISDIR(mode) && text_base_name(path)[0] == '.'
           && (mode & (S_IRGRP | S_IROTH)) == 0;
}

static bool is_in_private_dir(const char *root, const char *path)
{
    bool found = false;
    for (const char *end = strchr(path, '/'); end != nullptr && !found;
         end = strchr(end + 1, '/')) {
        AUTO_FREE char *dir = mem_printf("%s/%.*s", root, (int)(end - path), path);
        struct stat status;
        found = text_base_name(dir)[0] == '.' && stat(dir, &status) == 0
                && dir_is_private(dir, status.st_mode);
    }
    return found;
}

bool file_is_private(const char *root, const char *path)
{
    if (is_in_private_dir(root, path)) {
        return true;
    }
    if (!file_name_is_private(path)) {
        return false;
    }
    CLEANUP(ignored_data_fini) struct ignored_data data = { .root = root };
    ignored_data_read_rules(&data, "");
    for (const char *end = strchr(path, '/'); end != NULL; end = strchr(end + 1, '/')) {
        AUTO_FREE char *dir = mem_strndup(path, (size_t)(end - path));
        ignored_data_read_rules(&data, dir);
    }
    return ignored_data_git_ignores(&data, path, false);
}

/* ---- weights ---- */

/* What cannot be copied is large. */
static void
add_weight(struct copy_cost *sum, const char *path, const struct stat *status)
{
    mode_t mode = status->st_mode;
    bool is_model = S_ISREG(mode) && file_role_of(path, false) == ROLE_MODEL;
    sum->has_model |= is_model;
    sum->value += ENTRY_WEIGHT;
    sum->entries++;
    sum->bytes += (uint64_t)status->st_size;
    if (S_ISREG(mode)) {
        sum->value += (uint64_t)status->st_size / (is_model ? MODEL_DISCOUNT : 1);
    } else if (!S_ISDIR(mode) && !S_ISLNK(mode)) {
        sum->value += SMALL_WEIGHT_MAX;
    }
}

/* Stops counting after as many entries as a small one can have. */
static struct copy_cost weigh(const char *root, const char *path)
{
    AUTO_FREE char *full = fsx_path_join(root, path);
    struct copy_cost sum = { .value = 0 };
    struct stat status;
    if (lstat(full, &status) != 0 || S_ISLNK(status.st_mode)) {
        return (struct copy_cost){ .value =
                                       SMALL_WEIGHT_MAX + 1 }; /* so it is linked */
    }
    add_weight(&sum, path, &status);
    AUTO_WALK struct walk walk = walk_open(full);
    for (size_t n = 0; S_ISDIR(status.st_mode) && n < SMALL_WEIGHT_MAX / ENTRY_WEIGHT
                       && walk_next(&walk);
         n++) {
        if (ignore_matches(NULL, walk.name, true)) { /* never copied */
            walk_prune(&walk);
        }
        add_weight(&sum, walk.path + strlen(root), &walk.status);
    }
    return sum;
}

enum entry_size entry_size_of(const char *root, const char *path, uint64_t *copied)
{
    struct copy_cost weight = weigh(root, path);
    if (*copied + weight.value <= SMALL_WEIGHT_MAX) {
        *copied += weight.value;
        return SIZE_SMALL;
    }
    bool is_counted =
        weight.entries > 0 && weight.entries <= SMALL_WEIGHT_MAX / ENTRY_WEIGHT;
    return is_counted ? SIZE_LARGE : SIZE_MANY;
}

static int lightest_first(const void *a, const void *b)
{
    const struct ignored_entry *x = a;
    const struct ignored_entry *y = b;
    return x->weight.value == y->weight.value  ? strcmp(x->path, y->path)
           : x->weight.value < y->weight.value ? -1
                                               : 1;
}

void ignored_data_weigh(struct ignored_data *data, size_t from)
{
    struct ignored_entry *entries = data->entries.ptr;
    for (size_t i = from; i < data->entries.len; i++) {
        entries[i].weight = weigh(data->root, entries[i].path);
    }
    qsort(entries + from, data->entries.len - from, sizeof *entries, lightest_first);
    for (size_t i = from; i < data->entries.len; i++) {
        entries[i].is_small =
            data->small_weight + entries[i].weight.value <= SMALL_WEIGHT_MAX;
        data->small_weight += entries[i].is_small ? entries[i].weight.value : 0;
    }
}

void ignored_data_fini(struct ignored_data *data)
{
    for (size_t i = 0; i < data->gitignores.len; i++) {
        ignore_destroy(data->gitignores.ptr[i].rules);
    }
    vec_free_members(&data->gitignores, dir);
    vec_free_members(&data->entries, path);
}
