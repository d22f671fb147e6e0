/* SPDX-License-Identifier: Apache-2.0 */
/* spec_schema.h – derives the JSON Schema of the sweep file from its parser. */
#ifndef CORE_SPEC_SPEC_SCHEMA_H
#define CORE_SPEC_SPEC_SCHEMA_H

#include "base/json.h"
#include "core/spec/sweep_spec.h"

enum spec_type {
    SPEC_BOOLEAN = 1 << 0,
    SPEC_INTEGER = 1 << 1,
    SPEC_NUMBER = 1 << 2,
    SPEC_STRING = 1 << 3,
    SPEC_NULL = 1 << 4,
    SPEC_LIST = 1 << 5,
    SPEC_MAP = 1 << 6,
    SPEC_SCALAR = SPEC_BOOLEAN | SPEC_NUMBER | SPEC_STRING
};

/* What the functions of spec_read.h were asked about the value that begins a line. */
struct spec_trace {
    uint32_t line;
    unsigned types;                   /* that they expected */
    json_t *keys, *words;             /* objects, used as ordered sets */
    bool has_all_keys, has_all_words; /* others are refused */
    bool is_refused;
};

/* sweep_spec.c: parses the file only to fill in *trace. */
void sweep_spec_trace(const struct sweep_spec_input *input, struct spec_trace *trace);

/* A new reference to a schema of draft 7. It checks keys, types and fixed words. */
json_t *spec_schema(const struct sampler_registry *samplers,
                    const struct pruner_registry *pruners) MUST_USE;

#endif
