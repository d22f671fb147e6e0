/* SPDX-License-Identifier: Apache-2.0 */
/* try_scaled.c – compares the evidence for a numeric parameter between two trials. */
#include "client/plan/plan.h"

#include <float.h>
#include <math.h>

#include "base/json_reader.h"

/* NaN: there is none, or it is not a number. */
static double reported_number(const json_t *row)
{
    double number = (double)NAN;
    IGNORE_ERR(num_parse_f64(str_from(json_text(row, "value")), &number),
               "it stays NaN");
    return number;
}

bool try_may_be_scaled(const json_t *row)
{
    return strcmp(json_text(row, "status"), "contradicted") == 0
           && json_is_number(json_object_get(row, "given"))
           && !isnan(reported_number(row));
}

static bool same_field(const json_t *a, const json_t *b, const char *key)
{
    return json_equal(json_object_get(a, key), json_object_get(b, key));
}

bool try_evidence_changed(const json_t *row, const json_t *delivery)
{
    for (size_t i = 0; i < json_array_size(delivery); i++) {
        const json_t *second = json_array_get(delivery, i);
        if (same_field(row, second, "parameter")) {
            return same_field(row, second, "key") && !same_field(row, second, "given")
                   && islessgreater(reported_number(row), reported_number(second));
        }
    }
    return false;
}

bool try_evidence_is_multiple(const json_t *row)
{
    double ratio = reported_number(row) / json_num(row, "given");
    double factor = fmax(ratio, 1 / ratio);
    const json_t *fallback = json_object_get(row, "default");
    bool is_default =
        json_is_number(fallback) && json_number_value(fallback) == reported_number(row);
    return !is_default && factor > 1 && isfinite(factor)
           && fabs(factor - nearbyint(factor)) <= factor * (double)FLT_EPSILON;
}
