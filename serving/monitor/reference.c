/* SPDX-License-Identifier: Apache-2.0 */
/* reference.c – follows a version's tag to the run that has its reference. */
#include "serving/monitor/monitor.h"

#include <inttypes.h>

#include "base/json_reader.h"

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

/* A name also stands for its parts, such as "pixels[3]" and "address.city". */
static void leave_out(json_t *reference, struct str name)
{
    json_t *columns = json_object_get(reference, "columns");
    json_t *excluded =
        json_object_get(json_object_get(reference, "layout"), "excluded");
    size_t len = json_array_size(columns);
    for (size_t i = len; i-- > 0 && excluded != NULL && name.len > 0;) {
        const char *column = json_text(json_array_get(columns, i), "name");
        if (str_starts(str_from(column), name)
            && strchr(".[", column[name.len]) != NULL) {
            json_put_bool(excluded, column, true);
            (void)json_array_remove(columns, i);
        }
    }
    if (json_array_size(columns) < len) {
        AUTO_FREE char *id =
            mem_printf("%016" PRIx64, str_hash64(str_from(json_text(reference, "id")))
                                          ^ str_hash64(name));
        json_put_str(reference, "id", id);
    } else if (name.len > 0 && json_object_getn(excluded, name.ptr, name.len) == NULL) {
        AUTO_FREE char *text = mem_strndup(name.ptr, name.len);
        json_put_str(reference, "unmatched_ignore", text);
    }
}

static enum err_code
apply_tag(struct look *look, const char *model, json_t *reference, struct err *err)
{
    AUTO_JSON json_t *request = json_object_with("name", model);
    AUTO_JSON json_t *response = NULL;
    enum err_code code = look_track(look, EP_MODEL_GET, request, &response, err);
    struct str names = str_from(version_tag(
        json_object_get(response, "registered_model"), REFERENCE_TAG_IGNORE));
    for (struct str name; str_split_next(&names, ',', &name);) {
        leave_out(reference, str_trim(name));
    }
    return code;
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
            "%.60s/%lld --data FILE`, with `--label none` if it has no labels",
            model, (long long)version,
            run[0] != '\0' ? " (its run is deleted or hidden from you)" : "", model,
            (long long)version);
    }
    code = apply_tag(look, model, reference, err);
    *out = code == ERR_OK ? json_incref(reference) : NULL;
    return code;
}
