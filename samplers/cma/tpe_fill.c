/* SPDX-License-Identifier: Apache-2.0 */
/* tpe_fill.c – runs TPE on a copy of the space in which each coordinate is fixed.
 *
 * Conditions thus see the final values of the coordinates, and TPE still learns from
 * all trials. */
#include "samplers/cma/internal.h"

#include "base/mem.h"
#include "core/spec/space.h"
#include "samplers/samplers.h"
#include "samplers/tie.h"

enum err_code tpe_fill(const struct suggest_request *request,
                       uint64_t round,
                       double *x,
                       struct err *err)
{
    const struct space *space = request->space;
    struct param *AUTO_FREE params =
        mem_dup(space->params, space->len * sizeof *params);
    double *AUTO_FREE rest = mem_alloc_array(space->len, sizeof *rest);
    struct space tied = *space;
    struct suggest_request ask = *request;
    tied.params = params;
    tied.forbids_len = 0;
    tied.bounds_len = 0;
    tied.relations_len = 0;
    ask.space = &tied;
    ask.options = NULL;
    ask.seed += round * 0x9e3779b97f4a7c15u;
    ask.tried = NULL;
    ask.batch = NULL;
    for (size_t i = 0; i < space->len; i++) {
        if (coords_include(space, i)) {
            param_tie(&params[i], x[i]);
        }
    }
    uint64_t cursor = 0;
    enum err_code code = sampler_tpe.suggest(&ask, rest, &cursor, err);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < space->len; i++) {
        x[i] = coords_include(space, i) ? x[i] : rest[i];
    }
    return ERR_OK;
}
