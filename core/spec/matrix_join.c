/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_join.c – gives each entry of the files to the one key of the matrix that
 * decides it, or to all cells. */
#include "core/spec/matrix_join.h"

#include "base/json_reader.h"
#include "core/spec/spec_read.h"
#include "core/spec/spec_set.h"

/* Axes are numbered as the keys. This one has the same label in all cells. */
#define AXIS_SHARED SIZE_MAX

struct joining {
    const json_t *keys;
    json_t *values; /* of each cell */
    size_t len;
    struct err *err;
};

static const char *label_of(const struct joining *self, size_t cell, size_t axis)
{
    const char *key = json_string_value(json_array_get(self->keys, axis));
    return key != nullptr ? json_text(json_array_get(self->values, cell), key) : "";
}

static size_t first_with_label(const struct joining *self, size_t cell, size_t axis)
{
    size_t first = 0;
    while (strcmp(label_of(self, first, axis), label_of(self, cell, axis)) != 0) {
        first++;
    }
    return first;
}

/* `nodes` has an entry's value in each cell, or NULL. */
static bool
decides(const struct joining *self, const struct yaml_node *const *nodes, size_t axis)
{
    bool is_same = true;
    for (size_t i = 0; i < self->len && is_same; i++) {
        const struct yaml_node *first = nodes[first_with_label(self, i, axis)];
        is_same =
            first == nodes[i]
            || (first != nullptr && nodes[i] != nullptr && yaml_equal(first, nodes[i]));
    }
    return is_same;
}

/* The number of keys, if no single one decides. */
static size_t find_axis(const struct joining *self,
                        const struct yaml_node *const *nodes)
{
    size_t axis = 0;
    while (axis < json_array_size(self->keys) && !decides(self, nodes, axis)) {
        axis++;
    }
    return decides(self, nodes, AXIS_SHARED) ? AXIS_SHARED : axis;
}

/* Appends, as a map, the entries of the cell that the axis decides. */
/* NOLINTNEXTLINE(misc-no-recursion): the depth is at most YAML_DEPTH_MAX */
static void put_entries(const struct joining *self,
                        const struct yaml_node *const *maps,
                        size_t cell,
                        size_t axis,
                        struct strbuf *out)
{
    AUTO_FREE const struct yaml_node **nodes =
        mem_alloc_array(self->len, sizeof(void *));
    strbuf_addc(out, '{');
    for (size_t k = 0; k < maps[cell]->len; k++) {
        const char *key = maps[cell]->keys[k]->text;
        AUTO_STRBUF struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
        bool are_maps = true;
        for (size_t i = 0; i < self->len; i++) {
            nodes[i] = yaml_get(maps[i], key);
            are_maps &= nodes[i] == nullptr || nodes[i]->kind == YAML_MAP;
        }
        size_t owner = find_axis(self, nodes);
        if (owner != AXIS_SHARED && are_maps) {
            put_entries(self, nodes, cell, axis, &value);
        } else if (owner == axis) {
            spec_print_flow(nodes[cell], &value);
        } else if (owner == json_array_size(self->keys)) {
            (void)err_set(self->err, ERR_INVALID,
                          "its cells differ in '%s', and no single key of the matrix "
                          "decides that; name one cell, which winnow ls lists",
                          key);
        }
        if (value.len > 0 && !str_eq_c(strbuf_str(&value), "{}")) {
            spec_print_key(key, out);
            strbuf_add_str(out, strbuf_str(&value));
        }
    }
    strbuf_addc(out, '}');
}

static void put_matrix(const struct joining *self,
                       const struct yaml_node *const *files,
                       struct strbuf *out)
{
    strbuf_adds(out, "matrix:\n");
    for (size_t axis = 0; axis < json_array_size(self->keys); axis++) {
        strbuf_adds(out, "  ");
        json_emit(json_array_get(self->keys, axis), out, false);
        strbuf_adds(out, ": {");
        for (size_t i = 0; i < self->len; i++) {
            if (first_with_label(self, i, axis) == i) {
                spec_print_key(label_of(self, i, axis), out);
                put_entries(self, files, i, axis, out);
            }
        }
        strbuf_adds(out, "}\n");
    }
}

enum err_code matrix_join(const json_t *keys,
                          const json_t *cells,
                          struct strbuf *out,
                          struct err *err)
{
    AUTO_JSON json_t *values = json_array();
    AUTO_STRBUF struct strbuf flow = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_YAML struct yaml_node *shared = nullptr;
    struct err why = {};
    const struct joining self = { keys, values, json_array_size(cells), &why };
    AUTO_FREE struct yaml_node **files = mem_alloc_array(self.len, sizeof(void *));
    const struct yaml_node *const *maps = (const struct yaml_node *const *)files;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < self.len && code == ERR_OK; i++) {
        const json_t *cell = json_array_get(cells, i);
        const char *text = json_text(cell, "text");
        const char *labels = json_text(cell, "cell");
        json_t *own = nullptr;
        code = json_parse(labels, strlen(labels), &own, &why);
        if (code == ERR_OK) {
            json_push(values, own);
            code = yaml_parse(text, strlen(text), "", &files[i], &why);
        }
    }
    if (code == ERR_OK) {
        put_entries(&self, maps, 0, AXIS_SHARED, &flow);
        code = yaml_parse(strbuf_cstr(&flow), flow.len, "", &shared, &why);
    }
    if (code == ERR_OK) {
        spec_print_sections(shared, out);
        put_matrix(&self, maps, out);
    }
    for (size_t i = 0; i < self.len; i++) {
        yaml_free(files[i]);
    }
    return why.code == ERR_OK ? ERR_OK : err_set(err, why.code, "%s", why.msg);
}
