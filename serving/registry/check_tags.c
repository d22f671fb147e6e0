/* SPDX-License-Identifier: Apache-2.0 */
/* check_tags.c – reads the result of a model check from a version's tags. Pure. */
#include "serving/registry/registry.h"

#include "base/json_reader.h"

const char *version_tag(const json_t *version, const char *key)
{
    const json_t *tags = json_object_get(version, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const json_t *tag = json_array_get(tags, i);
        if (strcmp(json_text(tag, "key"), key) == 0) {
            return json_text(tag, "value");
        }
    }
    return "";
}

/* Values that are not numbers are skipped, as anybody can edit tags. */
static json_t *read_metrics(const char *text)
{
    json_t *metrics = json_object();
    struct str rest = str_from(text);
    struct str one;
    while (str_split_next(&rest, ' ', &one)) {
        double value = 0.0;
        size_t equals = str_chr(one, '=');
        AUTO_FREE char *name = mem_strndup(one.ptr, equals);
        if (num_parse_f64(str_sub(one, equals + 1, one.len), &value) == ERR_OK) {
            json_put_f64(metrics, name, value);
        }
    }
    return metrics;
}

json_t *check_shape(const json_t *version)
{
    const char *run = version_tag(version, CHECK_TAG_RUN);
    const char *result = version_tag(version, CHECK_TAG_RESULT);
    if (run[0] == '\0') {
        return NULL;
    }
    json_t *check = json_object();
    if (result[0] != '\0') {
        json_put_str(check, "result", result);
    }
    json_put_str(check, "data", version_tag(version, CHECK_TAG_DATA));
    json_put_str(check, "run_id", run);
    json_put(check, "metrics", read_metrics(version_tag(version, CHECK_TAG_METRICS)));
    return check;
}
