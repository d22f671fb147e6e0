/* SPDX-License-Identifier: Apache-2.0 */
/* fetched_data.c – gives the project the data that a tried program fetched in its copy.
 *
 * That is a new file which the program read back before its curve began. What it had
 * written into the same top-level directory by then goes along, because a program
 * checks for one file of a dataset and expects them all. A cache that depends on a
 * parameter looks the same, so a second trial with other values must give equal files.
 */
#include "client/plan/plan.h"

#include <stdio.h>

#include "agent/files/trial_manifest.h"
#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "core/spec/project_path.h"
#include "package/blob.h"

#define EVENTS_BYTES_MAX ((size_t)64 << 20)

/* Empty for a file in the working directory itself. Owned. */
static char *group_of(const char *workdir, const char *name)
{
    const char *rest = text_or(project_path_from_workdir(workdir, name), name);
    return mem_strndup(name, (size_t)(text_or(strchr(rest, '/'), rest) - name));
}

/* Maps groups to their last read-back that precedes `end` in the output. Without an
 * output, all count. */
static json_t *read_groups(const struct fetched_data *data,
                           const char *home,
                           const struct str *output,
                           size_t end)
{
    AUTO_STRBUF struct strbuf events = STRBUF_INIT(EVENTS_BYTES_MAX);
    struct str rest =
        input_file_read(home, "events", &events) ? strbuf_str(&events) : STR_LIT("");
    json_t *groups = json_object();
    struct str line;
    struct str word;
    int64_t ns = 0;
    while (str_split_next(&rest, '\n', &line)) {
        if (!str_split_next(&line, ' ', &word) || !str_eq_c(word, "fetched")
            || !str_split_next(&line, '\t', &word) || num_parse_i64(word, &ns) != ERR_OK
            || !str_split_next(&line, '\t', &word)) {
            continue;
        }
        AUTO_FREE char *path = mem_strndup(word.ptr, word.len);
        size_t at =
            output != nullptr && line.len > 0 ? output_find_last_end(*output, line) : 0;
        bool is_early = output == nullptr || line.len == 0 || (at > 0 && at <= end);
        if (is_early && text_has_head(path, data->copy, '/')) {
            AUTO_FREE char *group =
                group_of(data->workdir, path + strlen(data->copy) + 1);
            json_put_i64(groups, group, MAX_OF(ns, (int64_t)json_int(groups, group)));
        }
    }
    return groups;
}

static bool is_fetched(const struct fetched_data *data,
                       const json_t *groups,
                       const char *name,
                       int64_t modified_ns)
{
    AUTO_FREE char *group = group_of(data->workdir, name);
    return json_object_get(groups, group) != nullptr
           && modified_ns <= json_int(groups, group);
}

/* A part of a file must not remain under its name. */
static enum err_code move_file(const char *from, const char *to, struct err *err)
{
    AUTO_FREE char *parent = mem_strndup(to, (size_t)(text_base_name(to) - to));
    AUTO_FREE char *part = mem_printf("%s.winnow-part", to);
    if (fsx_mkdirs(parent, 0777, err) != ERR_OK) {
        return err->code;
    }
    if (rename(from, to) == 0) {
        return ERR_OK;
    }
    enum err_code code = fsx_copy_file(from, part, err);
    if (code == ERR_OK && rename(part, to) != 0) {
        code = err_set(err, ERR_IO, "cannot create '%s'", to);
    }
    IGNORE_ERR(remove(part), "it is gone unless that failed");
    return code;
}

void fetched_data_take(struct fetched_data *data,
                       const char *home,
                       const struct trial_directories *trial)
{
    fetched_data_fini(data);
    if (fsx_real_path(trial->original, &data->project, nullptr) != ERR_OK
        || fsx_real_path(trial->top, &data->copy, nullptr) != ERR_OK
        || strcmp(data->project, data->copy) == 0) {
        return;
    }
    data->workdir = trial->manifest->workdir;
    data->files = json_object();
    AUTO_JSON json_t *groups = read_groups(data, home, nullptr, 0);
    for (size_t i = 0; i < trial->manifest->files.len; i++) {
        const struct trial_file *file = trial->manifest->files.ptr[i];
        AUTO_FREE char *kept = mem_printf("%s/fetched/%s", home, file->name);
        struct err err = {};
        if (file->place == PLACE_PROJECT && file->change == FILE_CREATED
            && !file->is_directory && !file->is_in_cache
            && !text_has_head(file->name, "..", '/')
            && str_is_utf8(str_from(file->name))
            && is_fetched(data, groups, file->name, file->modified_ns)) {
            if (move_file(file->path, kept, &err) != ERR_OK) {
                json_object_clear(data->files); /* a part of a dataset is of no use */
                return;
            }
            json_put_i64(data->files, file->name, file->modified_ns);
        }
    }
}

json_t *fetched_data_hashes(const struct fetched_data *data,
                            const char *home,
                            struct str output,
                            size_t curve_start)
{
    json_t *hashes = json_object();
    if (curve_start == SIZE_MAX || json_object_size(data->files) == 0) {
        return hashes;
    }
    AUTO_JSON json_t *groups = read_groups(data, home, &output, curve_start);
    const char *name = nullptr;
    const json_t *modified = nullptr;
    json_object_foreach(data->files, name, modified)
    {
        AUTO_FREE char *kept = mem_printf("%s/fetched/%s", home, name);
        struct blob_hash hash;
        uint64_t size = 0;
        if (is_fetched(data, groups, name, json_integer_value(modified))
            && blob_of_file(kept, &hash, &size, nullptr) == ERR_OK) {
            json_put_str(hashes, name, hash.hex);
        }
    }
    return hashes;
}

enum err_code fetched_data_leave(const struct fetched_data *data,
                                 const char *home,
                                 json_t *names,
                                 struct err *err)
{
    for (void *at = json_object_iter(names); at != nullptr;
         at = json_object_iter_next(names, at)) {
        AUTO_FREE char *kept =
            mem_printf("%s/fetched/%s", home, json_object_iter_key(at));
        AUTO_FREE char *path = fsx_path_join(data->project, json_object_iter_key(at));
        if (!fsx_exists(path) && move_file(kept, path, err) != ERR_OK) {
            return err_wrap(err, "the fetched data in the project is incomplete");
        }
    }
    return ERR_OK;
}

void fetched_data_fini(struct fetched_data *data)
{
    mem_free(data->project);
    mem_free(data->copy);
    json_decref(data->files);
    *data = (struct fetched_data){};
}
