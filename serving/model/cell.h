/* SPDX-License-Identifier: Apache-2.0 */
/* cell.h – validates a cell against its column and writes it for the model
 * (work.h). */
#ifndef SERVING_MODEL_CELL_H
#define SERVING_MODEL_CELL_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "serving/model/signature.h"

/* JSON has no infinity; all parsers read this number as it. */
#define CELL_INFINITY STR_LIT("1e999")

enum cell_rules {
    CELL_STRICT = 1u << 0, /* of parameters and type hints: "5" is no number */
    CELL_TEXTS = 1u << 1,  /* of `inputs`: binary is the text itself, not base64, and in
                              a column of texts 5 is "5" */
    CELL_INNER = 1u << 2   /* within an object: null is allowed if not required */
};

struct cells {
    unsigned rules;     /* of enum cell_rules */
    struct strbuf room; /* for texts with escapes */
    bool shifted;       /* a datetime had an offset from UTC */
};

/* Appends a value of JSON (base/json_view.h). field: NULL: anything. ERR_USAGE without
 * the place, which the caller knows, and without the value, which may be private. */
enum err_code cell_add_json(struct cells *cells,
                            const struct field *field,
                            struct str value,
                            struct strbuf *out,
                            struct err *err) MUST_USE;

#endif
