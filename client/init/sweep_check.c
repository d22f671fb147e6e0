/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_check.c – validates a drafted sweep file. */
#include "client/init/init.h"

#include "core/spec/sweep_spec.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

enum err_code sweep_check_parse(struct str text,
                                struct str mlproject,
                                struct sweep_spec **out,
                                struct err *err)
{
    const struct sweep_spec_input input = {
        .text = text.ptr,
        .text_len = text.len,
        .source = "the new file",
        .mlproject = mlproject.len > 0 ? mlproject.ptr : NULL,
        .mlproject_len = mlproject.len,
        .mlproject_source = "MLproject",
        .samplers = &sampler_registry_all,
        .pruners = &pruner_registry_all,
    };
    return sweep_spec_parse(&input, out, err);
}

enum err_code sweep_check(struct str text, struct str mlproject, struct err *err)
{
    struct sweep_spec *AUTO_SWEEP_SPEC spec = NULL;
    return sweep_check_parse(text, mlproject, &spec, err);
}
