/* SPDX-License-Identifier: Apache-2.0 */
/* held_out.c – chooses the label column. */
#include "serving/check/internal.h"

/* As the model knows it. */
static const char *name_of(const struct column *column)
{
    return column->sent != NULL ? column->sent : column->name;
}

static bool is_input(const struct signature *signature, const char *name)
{
    for (size_t i = 0; signature != NULL && i < signature->columns_len; i++) {
        const char *input = signature->columns[i].name;
        if (input != NULL && strcmp(input, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Candidates are the column `label`, or else the columns that are not inputs. */
static enum err_code find_label(const struct reader_config *config,
                                const struct row_columns *columns,
                                const char *label,
                                size_t *out,
                                struct err *err)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(ERR_MSG_SIZE);
    /* The path of an input in an agent's cache would leave no room for the columns. */
    const char *path = strlen(config->path) > ERR_MSG_SIZE / 3
                           ? text_base_name(config->path)
                           : config->path;
    size_t found = 0;
    for (size_t i = 0; i < columns->list.len; i++) {
        const char *name = name_of(&columns->list.ptr[i]);
        bool is_candidate = label != NULL
                                ? strcmp(name, label) == 0
                                : name[0] != '\0' && !is_input(config->signature, name);
        if (is_candidate && found++ == 0) {
            *out = i;
        }
        if (is_candidate || label != NULL) {
            strbuf_addf(&names, "%s%s", names.len > 0 ? ", " : "", name);
        }
    }
    if (found == 1) {
        return ERR_OK;
    }
    if (found > 1) {
        return err_set(
            err, ERR_USAGE,
            "the label column of '%s' is ambiguous: pass --label with one of %s", path,
            strbuf_cstr(&names));
    }
    return label != NULL
               ? err_set(err, ERR_INVALID, "'%s' has no column '%.60s': it has %s",
                         path, label, strbuf_cstr(&names))
               : err_set(err, ERR_USAGE,
                         "every column of '%s' is a model input: name the label column "
                         "with --label, or pass --label none",
                         path);
}

enum err_code held_out_open(const char *path,
                            const struct signature *signature,
                            const struct table_options *options,
                            const char *label,
                            struct held_out *out,
                            struct err *err)
{
    const struct reader_config config = { .path = path,
                                          .output = READER_SAME,
                                          .signature = signature,
                                          .options = *options,
                                          .stop = &out->stop };
    size_t column = 0;
    atomic_init(&out->stop, false);
    enum err_code code = reader_open(&config, &out->reader, err);
    if (code == ERR_OK) {
        code = find_label(&config, reader_columns(out->reader), label, &column, err);
        if (code == ERR_INVALID && out->may_lack_label
            && strcmp(label, HELD_OUT_NO_LABEL) == 0) {
            return ERR_OK;
        }
    }
    if (code == ERR_OK) {
        reader_set_label(out->reader, column);
        out->label = name_of(&reader_columns(out->reader)->list.ptr[column]);
    }
    return code;
}

void held_out_close(struct held_out *file)
{
    reader_close(file->reader);
}
