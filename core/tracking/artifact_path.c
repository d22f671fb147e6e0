/* SPDX-License-Identifier: Apache-2.0 */
/* artifact_path.c – see artifact_path.h. */
#include "core/tracking/artifact_path.h"

#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"

const char *artifact_path_rest(const char *path)
{
    static const char *const tops[] = { "/api/2.0/mlflow-artifacts/",
                                        "/ajax-api/2.0/mlflow-artifacts/" };
    for (size_t i = 0; i < ARRAY_LEN(tops); i++) {
        if (str_starts(str_from(path), str_from(tops[i]))) {
            return path + strlen(tops[i]);
        }
    }
    return NULL;
}

bool artifact_path_has_route(const char *method, const char *path)
{
    const char *rest = artifact_path_rest(path);
    if (rest == NULL) {
        return false;
    }
    if (strcmp(method, "GET") == 0) {
        return true;
    }
    if (str_starts(str_from(rest), STR_LIT("artifacts/"))) {
        return strcmp(method, "PUT") == 0 || strcmp(method, "DELETE") == 0;
    }
    /* Multipart uploads get the error after which clients use an ordinary upload. */
    return strcmp(method, "POST") == 0 && strcmp(rest, "artifacts") != 0;
}

char *artifact_list_names(const char *text)
{
    AUTO_JSON json_t *list = NULL;
    size_t i = 0;
    json_t *file = NULL;
    if (json_parse(text, strlen(text), &list, NULL) != ERR_OK) {
        return mem_strdup(text);
    }
    json_array_foreach(json_object_get(list, "files"), i, file)
    {
        const char *path = json_str(file, "path");
        const char *slash = path != NULL ? strrchr(path, '/') : NULL;
        if (slash != NULL) {
            AUTO_FREE char *name = mem_strdup(slash + 1);
            json_put_str(file, "path", name);
        }
    }
    IGNORE_ERR(json_object_del(list, "root_uri"), "it may have none");
    return json_dump_line(list);
}

/* 32 digits, behind "m-" for a logged model. */
static bool is_id(struct str part)
{
    size_t from = str_starts(part, STR_LIT("m-")) ? 2 : 0;
    bool good = part.len == from + 32;
    for (size_t i = from; i < part.len; i++) {
        char c = part.ptr[i];
        good = good && ((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'));
    }
    return good;
}

/* An experiment may keep its runs in a folder of any depth. */
enum err_code
artifact_place_parse(const char *text, struct artifact_place *out, struct err *err)
{
    struct str rest = str_from(text);
    struct str before = {};
    struct str part;
    while (str_split_next(&rest, '/', &part)) {
        if (str_eq_c(part, "artifacts") && is_id(before)) {
            *out = (struct artifact_place){ .run = before,
                                            .path = rest.len > 0 ? rest.ptr : "" };
            return ERR_OK;
        }
        before = part;
    }
    return err_set(err, ERR_INVALID,
                   "Invalid path '%.200s': expected EXPERIMENT/RUN/artifacts/PATH",
                   text);
}

enum err_code
artifact_place_of_uri(const char *uri, struct artifact_place *out, struct err *err)
{
    static const char runs[] = "runs:/";
    static const char proxy[] = "mlflow-artifacts:/";
    if (strncmp(uri, runs, strlen(runs)) == 0) {
        const char *id = uri + strlen(runs);
        size_t len = strcspn(id, "/");
        *out = (struct artifact_place){ str_from_n(id, len),
                                        id + len + (id[len] == '/' ? 1 : 0) };
        return ERR_OK;
    }
    if (strncmp(uri, proxy, strlen(proxy)) != 0) {
        return err_set(err, ERR_NOTFOUND, "the files of this version are not here");
    }
    const char *place = uri + strlen(proxy);
    if (place[0] == '/') {
        place += 1 + strcspn(place + 1, "/");
        place += place[0] == '/' ? 1 : 0;
    }
    return artifact_place_parse(place, out, err);
}
