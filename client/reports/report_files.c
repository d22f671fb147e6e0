/* SPDX-License-Identifier: Apache-2.0 */
/* report_files.c – lists a run's files for a report, and embeds those that the
 * page can show. */
#include "client/reports/report_files.h"

#include <sodium.h>
#include <stdio.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "client/connection/where.h"

#define FILES_MAX 200
/* A large table would leave no room for images. */
#define TEXT_BYTES_MAX ((uint64_t)256 * 1024)

/* Not config files and the like, which often hold secrets. */
static bool is_embedded(const char *path, uint64_t size)
{
    const char *dot = strrchr(path, '.');
    return dot != NULL
           && (str_list_has(STR_LIT("png jpg jpeg gif webp svg"), ' ', dot + 1)
               || (size <= TEXT_BYTES_MAX
                   && str_list_has(STR_LIT("csv tsv"), ' ', dot + 1)));
}

static void put_content(struct look *look, const char *hash, size_t size, json_t *file)
{
    FILE *copy = tmpfile();
    if (copy == NULL) {
        return;
    }
    AUTO_FREE unsigned char *bytes = mem_alloc(size + 1);
    struct err err = {};
    if (look_receive(look, hash, fileno(copy), &err) == ERR_OK
        && fseek(copy, 0, SEEK_SET) == 0 && fread(bytes, 1, size, copy) == size) {
        size_t len = sodium_base64_encoded_len(size, sodium_base64_VARIANT_ORIGINAL);
        AUTO_FREE char *text = mem_alloc(len);
        json_put_str(
            file, "base64",
            sodium_bin2base64(text, len, bytes, size, sodium_base64_VARIANT_ORIGINAL));
    }
    IGNORE_ERR(fclose(copy), "it was only read");
}

static int compare_newest_first(const void *left, const void *right)
{
    json_int_t a = json_int(*(const json_t *const *)left, "time");
    json_int_t b = json_int(*(const json_t *const *)right, "time");
    return (a < b) - (a > b);
}

json_t *report_files_read(struct look *look, const char *run, uint64_t *bytes_left)
{
    AUTO_JSON json_t *found = NULL;
    AUTO_VEC VEC(const void *) own = {};
    IGNORE_ERR(look_ask(look, "artifacts", "run", run, &found, NULL),
               "then it has none");
    for (size_t i = 0; i < json_array_size(found); i++) {
        if (strcmp(json_text(json_array_get(found, i), "run_id"), run) == 0) {
            vec_push(&own, json_array_get(found, i));
        }
    }
    if (own.len > 1) {
        qsort(own.ptr, own.len, sizeof *own.ptr, compare_newest_first);
    }
    json_t *files = json_array();
    for (size_t i = 0; i < own.len && i < FILES_MAX; i++) {
        const char *path = json_text(own.ptr[i], "path");
        uint64_t size = (uint64_t)json_int(own.ptr[i], "size");
        json_t *file = json_object_with("path", path);
        json_put_i64(file, "size", (int64_t)size);
        json_push(files, file);
        if (is_embedded(path, size) && size <= *bytes_left) {
            put_content(look, json_text(own.ptr[i], "hash"), (size_t)size, file);
            *bytes_left -= size;
        }
    }
    return files;
}
