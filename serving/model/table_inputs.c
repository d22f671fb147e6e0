/* SPDX-License-Identifier: Apache-2.0 */
/* table_inputs.c – matches columns to inputs by the same rules as row_writer.c. */
#include "serving/model/model.h"

void table_inputs_index(const struct signature *signature, struct map_str *out)
{
    size_t len =
        signature != NULL ? signature->columns_len + signature->tensors_len : 0;
    for (size_t i = 0; i < len; i++) {
        struct field *field = signature->columns_len > 0 ? &signature->columns[i]
                                                         : &signature->tensors[i].field;
        if (field->name != NULL) {
            (void)map_str_set(out, str_from(field->name), field);
        }
    }
}

static enum table_type type_of(const struct field *field)
{
    if (field == NULL || field->type == FIELD_ANY) {
        return TABLE_AUTO;
    }
    if (field->type == FIELD_INTEGER || field->type == FIELD_REAL) {
        return TABLE_NUMBER;
    }
    return field->type == FIELD_BOOLEAN  ? TABLE_BOOLEAN
           : field->type == FIELD_STRING ? TABLE_STRING
                                         : TABLE_ENCODED;
}

void table_inputs_declare(const struct signature *signature,
                          const struct map_str *index,
                          struct str name,
                          size_t position,
                          struct typed_column *column)
{
    const struct field *field = NULL;
    bool has_inputs =
        signature != NULL && signature->columns_len + signature->tensors_len > 0;
    if (map_str_len(index) > 0) {
        field = map_str_get(index, name);
    } else if (has_inputs && signature->tensors_len > 0) {
        field = &signature->tensors[0].field;
    } else if (has_inputs && position < signature->columns_len) {
        field = &signature->columns[position];
    }
    column->declared = type_of(field);
    column->validated = column->declared != TABLE_AUTO;
    column->integers = field != NULL && field->type == FIELD_INTEGER;
    column->unused = has_inputs && field == NULL;
}
