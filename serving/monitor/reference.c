/* SPDX-License-Identifier: Apache-2.0 */
/* reference.c – follows a version's tag to the run that has its reference. */
#include "serving/monitor/reference.h"

#include "base/json_reader.h"
#include "base/limits.h"
#include "serving/monitor/window.h"

#define FILE_BYTES_MAX ((size_t)64 * 1024 * 1024)

enum err_code reference_read_file(
    struct look *look, const char *run, const char *path, json_t **out, struct err *err)
{
    static const struct json_limits limits = { FILE_BYTES_MAX, JSON_DEPTH_MAX };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    enum err_code code = window_get_file(look, run, path, &text, err);
    return code == ERR_OK ? json_parse_within(strbuf_str(&text), &limits, out, err)
                          : code;
}

enum err_code reference_read(struct look *look,
                             const char *model,
                             int64_t version,
                             json_t **out,
                             struct err *err)
{
    AUTO_JSON json_t *request = json_object_with("name", model);
    AUTO_JSON json_t *response = NULL;
    AUTO_JSON json_t *evaluation = NULL;
    json_put_i64(request, "version", version);
    enum err_code code = look_track(look, EP_VERSION_GET, request, &response, err);
    const char *run =
        version_tag(json_object_get(response, "model_version"), CHECK_TAG_REFERENCE);
    if (run[0] != '\0') {
        code = reference_read_file(look, run, REFERENCE_FILE, &evaluation, err);
    }
    if (code != ERR_OK && (code != ERR_NOTFOUND || response == NULL)) {
        return code;
    }
    json_t *reference = json_object_get(evaluation, "reference");
    if (!json_is_object(reference)) {
        return err_set(
            err, ERR_NOTFOUND,
            "%.60s/%lld has no reference profile%s: run `winnow models check "
            "%.60s/%lld --data FILE`",
            model, (long long)version,
            run[0] != '\0' ? " (its run is deleted or hidden from you)" : "", model,
            (long long)version);
    }
    *out = json_incref(reference);
    return ERR_OK;
}
