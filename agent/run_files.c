/* SPDX-License-Identifier: Apache-2.0 */
/* run_files.c – see run_files.h. Programs rarely list a directory, so that reads all
 * names. */
#include "agent/run_files.h"

#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/str.h"
#include "base/vec.h"

struct run_files {
    struct map_str files; /* "RUN/PATH" → struct run_file */
};

struct run_files *run_files_create(void)
{
    struct run_files *files = mem_alloc(sizeof *files);
    map_str_init(&files->files);
    return files;
}

void run_files_destroy(struct run_files *files)
{
    if (files == NULL) {
        return;
    }
    map_str_destroy_all(&files->files, mem_free);
    mem_free(files);
}

void run_files_put(struct run_files *files,
                   const char *run,
                   const char *path,
                   const struct run_file *file)
{
    AUTO_FREE char *key = mem_printf("%s/%s", run, path);
    mem_free(map_str_set(&files->files, str_from(key), mem_dup(file, sizeof *file)));
}

const struct run_file *
run_files_find(const struct run_files *files, const char *run, const char *path)
{
    AUTO_FREE char *key = mem_printf("%s/%s", run, path);
    return files != NULL ? map_str_get(&files->files, str_from(key)) : NULL;
}

/* What follows "FOLDER/" in the key, or NULL. */
static const char *below(const char *key, const char *folder)
{
    size_t len = strlen(folder);
    return strncmp(key, folder, len) == 0 && key[len] == '/' ? key + len + 1 : NULL;
}

void run_files_drop(struct run_files *files, const char *run, const char *path)
{
    size_t pos = 0;
    const char *key = NULL;
    AUTO_FREE char *name =
        path[0] != '\0' ? mem_printf("%s/%s", run, path) : mem_strdup(run);
    while (map_str_next(&files->files, &pos, &key, NULL)) {
        if (strcmp(key, name) == 0 || below(key, name) != NULL) {
            AUTO_FREE char *gone = mem_strdup(key);
            mem_free(map_str_del(&files->files, str_from(gone)));
        }
    }
}

/* ---- lists ---- */

/* An entry of a folder; a folder in it comes once for each file below it. */
struct entry {
    char *name;
    const struct run_file *file; /* NULL: a folder */
};

static int by_name(const void *a, const void *b)
{
    const struct entry *x = a;
    const struct entry *y = b;
    return strcmp(x->name, y->name);
}

static json_t *entry_json(const struct entry *entry, const char *folder)
{
    json_t *object = json_object();
    AUTO_FREE char *path = folder[0] != '\0' ? mem_printf("%s/%s", folder, entry->name)
                                             : mem_strdup(entry->name);
    json_put_str(object, "path", path);
    json_put_bool(object, "is_dir", entry->file == NULL);
    if (entry->file != NULL) {
        json_put_i64(object, "file_size", (int64_t)entry->file->size);
    }
    return object;
}

json_t *
run_files_list(const struct run_files *files, const char *run, const char *folder)
{
    size_t pos = 0;
    const char *key = NULL;
    void *file = NULL;
    VEC(struct entry) entries = {};
    json_t *answer = json_object();
    AUTO_FREE char *top =
        folder[0] != '\0' ? mem_printf("%s/%s", run, folder) : mem_strdup(run);
    while (files != NULL && map_str_next(&files->files, &pos, &key, &file)) {
        const char *rest = below(key, top);
        if (rest != NULL) {
            size_t len = strcspn(rest, "/");
            struct entry entry = { mem_strndup(rest, len),
                                   rest[len] == '/' ? NULL : file };
            vec_push(&entries, entry);
        }
    }
    if (entries.len > 0) {
        qsort(entries.ptr, entries.len, sizeof *entries.ptr, by_name);
        json_put(answer, "files", json_array());
    }
    for (size_t i = 0; i < entries.len; i++) {
        const struct entry *entry = &entries.ptr[i];
        if (i + 1 == entries.len || strcmp(entry->name, entry[1].name) != 0) {
            json_push(json_object_get(answer, "files"), entry_json(entry, folder));
        }
    }
    vec_free_members(&entries, name);
    return answer;
}
