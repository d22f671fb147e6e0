/* SPDX-License-Identifier: Apache-2.0 */
/* example.c – fills a signature with zeros and empty strings. */
#include "serving/server/server.h"

#include "base/json.h"

#define VALUES_MAX 64

static json_t *value_of(const struct field *field);

/* Types nest as deep as the file MLmodel may. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static json_t *object_of(const struct field *fields, size_t len)
{
    json_t *object = json_object();
    for (size_t i = 0; i < len; i++) {
        const char *name = fields[i].name != NULL ? fields[i].name : "0";
        json_put(object, name, value_of(&fields[i]));
    }
    return object;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static json_t *value_of(const struct field *field)
{
    json_t *value = NULL;
    switch (field->type) {
    case FIELD_BOOLEAN:
        return json_false();
    case FIELD_STRING:
    case FIELD_BINARY:
        return json_string("");
    case FIELD_DATETIME:
        return json_string("2026-01-02T03:04:05");
    case FIELD_ARRAY:
        value = json_array();
        json_push(value, value_of(&field->parts[0]));
        return value;
    case FIELD_OBJECT:
        return object_of(field->parts, field->parts_len);
    case FIELD_MAP:
        value = json_object();
        json_put(value, "key", value_of(&field->parts[0]));
        return value;
    case FIELD_ANY:
    case FIELD_INTEGER:
    case FIELD_REAL:
        return json_integer(0);
    case FIELD_TYPE_NR:
        break;
    }
    UNREACHABLE();
}

/* An axis of variable length gets one item. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static json_t *tensor_of(const struct tensor *tensor, size_t axis)
{
    if (axis == tensor->rank) {
        return value_of(&tensor->field);
    }
    json_t *items = json_array();
    int64_t len = tensor->shape[axis] >= 0 ? tensor->shape[axis] : 1;
    for (int64_t i = 0; i < len; i++) {
        json_push(items, tensor_of(tensor, axis + 1));
    }
    return items;
}

/* Whether a tensor is short enough to be typed. */
static bool is_short(const struct tensor *tensor)
{
    int64_t values = 1;
    for (size_t i = 0; i < tensor->rank && values <= VALUES_MAX; i++) {
        int64_t len = tensor->shape[i] >= 0 ? tensor->shape[i] : 1;
        values = len <= VALUES_MAX ? values * len : VALUES_MAX + 1;
    }
    return values <= VALUES_MAX;
}

static json_t *inputs_of(const struct signature *signature)
{
    json_t *inputs = NULL;
    if (signature->columns_len > 0 && !signature->hinted) {
        inputs = json_array();
        json_push(inputs, object_of(signature->columns, signature->columns_len));
    } else if (signature->columns_len > 0) {
        inputs = json_array();
        json_push(inputs, value_of(&signature->columns[0]));
    } else if (signature->tensors_len == 1
               && signature->tensors[0].field.name == NULL) {
        inputs = tensor_of(&signature->tensors[0], 0);
    } else {
        inputs = json_object();
        for (size_t i = 0; i < signature->tensors_len; i++) {
            const struct tensor *tensor = &signature->tensors[i];
            json_put(inputs, tensor->field.name, tensor_of(tensor, 0));
        }
    }
    return inputs;
}

char *example_make(const struct signature *signature)
{
    if (signature == NULL) {
        return mem_strdup("{\"inputs\": [{\"COLUMN\": 0}]}");
    }
    for (size_t i = 0; i < signature->tensors_len; i++) {
        if (!is_short(&signature->tensors[i])) {
            return mem_strdup("@REQUEST.json");
        }
    }
    AUTO_JSON json_t *body = json_object();
    json_put(body, "inputs", inputs_of(signature));
    return json_dump_line(body);
}
