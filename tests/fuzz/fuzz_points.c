/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_points.c – whatever a user's table holds, a row of it is a legal point of the
 * sweep's space or refused with a reason. */
#include "base/assert.h"
#include "base/map.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "client/points/points.h"
#include "core/spec/point.h"
#include "pruners/registry.h"
#include "samplers/registry.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static struct sweep_spec *make_spec(void)
{
    static const char text[] = "sweep: 1\nname: s\nobjective: {metric: loss}\n"
                               "space:\n  lr: {float: [1e-5, 1], scale: log}\n  p: "
                               "{float: [0, 1], step: 0.1}\n"
                               "  n: {int: [1, 64]}\n  on: [true, false, null]\n"
                               "  opt: [adam, 'a,b', '007', '1e3', [1, 2], 3]\n"
                               "  m: {float: [0, 1], when: on == true}\n";
    struct sweep_spec_input input = { .text = text,
                                      .text_len = strlen(text),
                                      .source = "fuzz",
                                      .samplers = &sampler_registry_all,
                                      .pruners = &pruner_registry_all,
                                      .command_optional = true };
    struct sweep_spec *spec = NULL;
    enum err_code code = sweep_spec_parse(&input, &spec, NULL);
    ASSERT(code == ERR_OK);
    return spec;
}

static void look_at_row(const struct point_columns *columns, const json_t *row)
{
    struct err err = {};
    AUTO_JSON json_t *params = NULL;
    double x[16];
    double value = 0;
    ASSERT(columns->spec->space->len <= ARRAY_LEN(x));
    (void)row_states_read(&columns->states, row);
    for (size_t i = 0; i < columns->spec->space->len; i++) {
        enum cell_fit fit = point_columns_fit(columns, row, i, &value);
        ASSERT(fit > FIT_NEAREST
               || space_snap(columns->spec->space, i, value) == value);
    }
    if (point_columns_value(columns, row, &value, &err) != ERR_OK) {
        ASSERT(err.msg[0] != '\0');
    }
    if (point_columns_point(columns, row, &params, &err) != ERR_OK) {
        ASSERT(err.msg[0] != '\0');
        return;
    }
    enum err_code code = point_from_json(columns->spec->space, params, x, &err);
    ASSERT(code == ERR_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    AUTO_STRBUF struct strbuf copy = STRBUF_INIT(size);
    struct err err = {};
    strbuf_add(&copy, data, size);
    struct str text = { strbuf_cstr(&copy), size };
    if (!str_is_utf8(text) || memchr(data, 0, size) != NULL) {
        return 0;
    }
    AUTO_SWEEP_SPEC struct sweep_spec *spec = make_spec();
    AUTO_POINTS_FILE struct points_file file = { .is_json = false };
    AUTO_POINT_COLUMNS struct point_columns columns = { .spec = spec };
    struct map_str known = {};
    point_columns_known(spec, &known);
    enum err_code code = points_file_parse(text, &known, NULL, &file, &err);
    map_str_fini(&known);
    if (code == ERR_OK) {
        code = point_columns_find(spec, &file, &columns, &err);
    }
    ASSERT(code == ERR_OK || err.msg[0] != '\0');
    for (size_t i = 0; i < file.table.lines.len && code == ERR_OK; i++) {
        look_at_row(&columns, json_array_get(file.table.rows, i));
    }
    return 0;
}
