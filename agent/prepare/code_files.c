/* SPDX-License-Identifier: Apache-2.0 */
/* code_files.c – a bounded, breadth-first search for code and config files. */
#include "agent/prepare/code_files.h"

#include <sys/stat.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/yaml.h"
#include "package/package.h"

#define FILES_MAX      2000
#define ENTRIES_MAX    10000
#define TEXT_FILES_MAX 100 /* more are probably labels */
/* A subdirectory with more entries is taken for data. */
#define DIRECTORY_ENTRIES_MAX 500

bool file_is_sweep_file(const char *path)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_YAML struct yaml_node *root = NULL;
    return file_role_of(path, false) == ROLE_CONFIG
           && fsx_read_text(path, &text, NULL) == ERR_OK
           && yaml_parse(strbuf_cstr(&text), text.len, "", &root, NULL) == ERR_OK
           && yaml_get(root, "sweep") != NULL
           && (yaml_get(root, "objective") != NULL || yaml_get(root, "command") != NULL
               || yaml_get(root, "space") != NULL || yaml_get(root, "steps") != NULL);
}

/* Appends the entries that may be code or contain some. Returns how many it has read.
 */
static size_t add_entries(const char *full, const char *path, code_paths *queue)
{
    size_t limit = path[0] == '\0' ? ENTRIES_MAX : DIRECTORY_ENTRIES_MAX;
    size_t before = queue->len;
    size_t count = 0;
    AUTO_DIR struct dir dir = dir_open(full);
    for (; count < limit && dir_next(&dir); count++) {
        const char *name = dir.name;
        AUTO_FREE char *entry = fsx_path_join(path, name);
        if (name_kind_of(name, true) == NAME_ORDINARY
            && (!S_ISREG(dir_type(&dir)) || file_role_of(name, true) <= ROLE_CONFIG
                || file_is_text_input(entry))) {
            vec_push(queue, mem_take(&entry));
        }
    }

    while (count == limit && path[0] != '\0' && queue->len > before) {
        mem_free(queue->ptr[--queue->len]);
    }
    return count;
}

code_paths code_files_find(const char *root)
{
    code_paths queue = {};
    code_paths found = {};
    size_t text_files = 0;
    size_t entries = add_entries(root, "", &queue);
    for (size_t i = 0; i < queue.len && found.len < FILES_MAX; i++) {
        const char *path = queue.ptr[i];
        if (file_is_text_input(path) && ++text_files > TEXT_FILES_MAX) {
            continue;
        }
        AUTO_FREE char *full = fsx_path_join(root, path);
        struct stat status;
        if (lstat(full, &status) == 0 && S_ISDIR(status.st_mode)) {
            if (entries < ENTRIES_MAX && !entry_is_cache(full)) {
                entries += add_entries(full, path, &queue);
            }
        } else if (stat(full, &status) == 0 && S_ISREG(status.st_mode)
                   && file_is_versioned(path, (status.st_mode & S_IXUSR) != 0,
                                        (uint64_t)status.st_size)
                   && !file_is_sweep_file(full)) {
            vec_push(&found, mem_strdup(path));
        }
    }
    vec_destroy_all(&queue, mem_free);
    return found;
}
