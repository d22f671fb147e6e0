/* SPDX-License-Identifier: Apache-2.0 */
/* open_space.h – grows an open space: the union of names, and the hull of ranges. Pure.
 */
#ifndef CORE_SUGGEST_OPEN_SPACE_H
#define CORE_SUGGEST_OPEN_SPACE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "core/spec/sweep_spec.h"

/* The next space of a sweep while it is put together. It borrows from the spec and from
 * each added parameter. */
struct space_draft {
    const struct sweep_spec *spec;
    struct space space;    /* only its parameters are valid */
    bool widens;           /* known ranges may become wider; true at first */
    struct strbuf changed; /* "space.lr, space.depth"; empty: nothing has changed */
};

void space_draft_init(struct space_draft *draft, const struct sweep_spec *spec);
void space_draft_fini(struct space_draft *draft);
#define AUTO_SPACE_DRAFT CLEANUP(space_draft_fini)

/* Adds the parameter, or widens the one of its name until that has all its values.
 * ERR_INVALID: the known one has another kind, scale or choices. ERR_UNSUPPORTED: the
 * space cannot hold it. Either leaves the draft unchanged. */
enum err_code space_draft_add(struct space_draft *draft,
                              const struct param *asked,
                              struct err *err) MUST_USE;

/* The spec's file with the drafted space (mem_free). */
enum err_code space_draft_print(const struct space_draft *draft,
                                char **text_out,
                                struct err *err) MUST_USE;

/* False for a closed space, and for a grid, whose cells are numbered in advance. */
bool open_space_grows(const struct sweep_spec *spec);

/* The spec's file with a space that also covers `params`, a JSON object of parameters
 * as for `winnow suggest`. *text_out (mem_free) is NULL if the space stays as it is. */
enum err_code open_space_extend(const struct sweep_spec *spec,
                                const json_t *params,
                                char **text_out,
                                struct err *err) MUST_USE;

/* The file of `given` with the parameters and ranges that a sweep has `learned` since
 * it began with such a file (mem_free). NULL if there is nothing to keep. */
char *open_space_keep(const struct sweep_spec *given,
                      const struct space *learned) MUST_USE;

#endif
