/* SPDX-License-Identifier: Apache-2.0 */
/* list.c – connects a paginated query, a table and the pager. Pages are requested
 * only as the user scrolls to them. */
#include "cli/tables/tables.h"

#include "base/json_reader.h"
#include "base/yaml.h"
#include "cli/io/interrupted.h"

#define EXPORT_BYTES_MAX ((size_t)512 * 1024 * 1024)

enum err_code list_open(const struct opts *opts,
                        enum output_format *format_out,
                        struct look **look_out,
                        struct err *err)
{
    struct where where;
    where_resolve(opts, &where);
    if (output_format_get(opts, format_out, err) != ERR_OK) {
        return err->code;
    }
    if (opt_given(opts, OPT_COLUMNS) && *format_out == OUTPUT_JSON) {
        return err_set(
            err, ERR_USAGE,
            "--columns applies to tables, CSV and TSV: JSON always has all fields");
    }
    enum err_code code = look_open(&where, look_out, err);
    if (code == ERR_OK && *format_out != OUTPUT_JSON) {
        look_keep_spelling(*look_out);
    }
    return code;
}

enum err_code
list_next_page(void *ctx, json_t **rows_out, bool *more_out, struct err *err)
{
    struct pages *pages = ctx;
    enum err_code code = pages_next(pages, rows_out, err);
    *more_out = code == ERR_OK && pages_more(pages);
    return code;
}

/* The revisions of the sweep file name all parameters, which is faster than scanning
 * the trials. */
static enum err_code
expect_params(const struct list *list, struct table *table, struct err *err)
{
    AUTO_JSON json_t *files = NULL;
    enum err_code code =
        look_ask(list->look, "revisions", "sweep", list->of, &files, err);
    for (size_t i = 0; i < json_array_size(files); i++) {
        const char *text = json_text(json_array_get(files, i), "text");
        AUTO_YAML struct yaml_node *root = NULL;
        const struct yaml_node *space =
            yaml_parse(text, strlen(text), "", &root, NULL) == ERR_OK
                ? yaml_get(root, "space")
                : NULL;
        for (size_t k = 0; space != NULL && space->kind == YAML_MAP && k < space->len;
             k++) {
            table_expect(table, "params", space->keys[k]->text);
        }
    }
    return code;
}

/* Looks up wanted columns that exist in some run, but not on the first page. */
static enum err_code
expect_names(const struct list *list, struct table *table, struct err *err)
{
    static const char *const heads[] = { "params", "metrics" };
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *names = NULL;
    json_put_optional(args, "of", list->of);
    json_put_str(args, "among", table->wanted);
    enum err_code code = look_query(list->look, "names", args, &names, err);
    for (size_t h = 0; h < ARRAY_LEN(heads) && code == ERR_OK; h++) {
        const json_t *found = json_object_get(names, heads[h]);
        for (size_t i = 0; i < json_array_size(found); i++) {
            table_expect(table, heads[h], json_string_value(json_array_get(found, i)));
        }
    }
    return code;
}

/* Resolves --columns from the first page, then the sweep file, then all runs. */
static enum err_code
choose(const struct list *list, struct table *table, struct err *err)
{
    enum err_code code = table_choose(table, err);
    if (code == ERR_USAGE && list->look != NULL && list->trials) {
        code = expect_params(list, table, err);
        code = code == ERR_OK ? table_choose(table, err) : code;
    }
    if (code == ERR_USAGE && list->look != NULL) {
        code = expect_names(list, table, err);
        code = code == ERR_OK ? table_choose(table, err) : code;
    }
    return code;
}

/* Prints until the list ends or the user quits the pager. */
static enum err_code print_pages(const struct list *list,
                                 struct table *table,
                                 struct pager *pager,
                                 struct err *err)
{
    bool continues = true;
    table->more = true;
    for (bool first = true; continues && table->more; first = false) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
        AUTO_JSON json_t *rows = NULL;
        enum err_code code = list->next(list->ctx, &rows, &table->more, err);
        if (code == ERR_OK) {
            interrupted_show(rows);
            table_learn(table, rows);
            code = first ? choose(list, table, err) : ERR_OK;
        }
        if (code != ERR_OK) {
            return code;
        }
        if (first || json_array_size(rows) > 0) {
            table_add(table, rows, &out);
        }
        if (!table->more) {
            table_end(table, &out);
        }
        continues = pager_add(pager, &out);
    }
    return ERR_OK;
}

int list_print(const struct list *list, const struct opts *opts)
{
    AUTO_TABLE struct table table = { .columns = list->columns,
                                      .columns_len = list->columns_len,
                                      .wanted = opts->values[OPT_COLUMNS],
                                      .width = output_width() };
    struct pager pager;
    struct err err = {};
    pager_init(&pager, opt_given(opts, OPT_QUIET));
    enum err_code code = print_pages(list, &table, &pager, &err);
    int status = pager_end(&pager);
    return code == ERR_OK ? status : output_fail(&err);
}

/* An export has fields that the table does not show, and these can be chosen too. Their
 * paths are added to `paths`, from which the result borrows. */
static struct table_column *with_all_members(const struct list *list,
                                             const json_t *rows,
                                             json_t *paths,
                                             size_t *len_out)
{
    const char *key = NULL;
    json_t *value = NULL;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_object_foreach(json_array_get(rows, i), key, value)
        {
            AUTO_FREE char *path =
                mem_printf("%s%s", key, json_is_object(value) ? ".*" : "");
            json_put(paths, path, json_null());
        }
    }
    struct table_column *all =
        mem_alloc_array(list->columns_len + json_object_size(paths) + 1, sizeof *all);
    size_t len = 0;
    for (; len < list->columns_len; len++) {
        all[len] = list->columns[len];
        json_object_del(paths, all[len].path);
    }
    json_object_foreach(paths, key, value)
    {
        all[len++] = (struct table_column){ key, strchr(key, '*') != NULL ? "" : key,
                                            OUTPUT_TEXT, TABLE_PLAIN };
    }
    *len_out = len;
    return all;
}

static enum err_code export_columns(const struct list *list,
                                    const char *wanted,
                                    const json_t *rows,
                                    enum output_format format,
                                    struct strbuf *out,
                                    struct err *err)
{
    AUTO_JSON json_t *members = json_object();
    size_t len = 0;
    AUTO_FREE struct table_column *columns =
        with_all_members(list, rows, members, &len);
    AUTO_TABLE struct table table = { .columns = columns,
                                      .columns_len = len,
                                      .wanted = wanted };
    table_learn(&table, rows);
    enum err_code code = choose(list, &table, err);
    AUTO_FREE const char **paths = mem_alloc_array(table.chosen.len + 1, sizeof *paths);
    for (size_t i = 0; i < table.chosen.len; i++) {
        paths[i] = table.chosen.ptr[i]->path;
    }
    output_columns(rows, paths, table.chosen.len, format, out);
    return code;
}

int list_export(const struct list *list,
                const struct opts *opts,
                json_t *rows,
                enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(EXPORT_BYTES_MAX);
    struct err err = {};
    const char *wanted = opts->values[OPT_COLUMNS];
    if (wanted == NULL) {
        output_rows(rows, list->members, list->members_len, format, 0, &out);
        return output_flush_as(&out, format);
    }
    interrupted_show(rows); /* chosen columns have the table's values */
    if (export_columns(list, wanted, rows, format, &out, &err) != ERR_OK) {
        return output_fail(&err);
    }
    return output_flush_as(&out, format);
}

static enum err_code
next_of_one(void *ctx, json_t **rows_out, bool *more_out, struct err *)
{
    *rows_out = json_incref(ctx);
    *more_out = false;
    return ERR_OK;
}

int list_print_rows(const struct opts *opts,
                    json_t *rows,
                    const struct table_column *columns,
                    size_t columns_len)
{
    struct list list = {
        .next = next_of_one, .ctx = rows, .columns = columns, .columns_len = columns_len
    };
    return list_print(&list, opts);
}
