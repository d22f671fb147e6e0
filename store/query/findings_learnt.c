/* SPDX-License-Identifier: Apache-2.0 */
/* findings_learnt.c – the findings about scales and divergence, as JSON. */
#include "store/query/internal.h"

#include "analysis/findings/findings.h"
#include "samplers/gp/adapt/adapt.h"

static json_t *divergence_json(const struct trials *trials, const struct learnt *learnt)
{
    const struct rule *rule = &learnt->divergence;
    const struct condition *condition = &rule->conditions[0];
    json_t *object =
        json_object_with("parameter", trials->space->params[condition->trait].name);
    json_put_str(
        object, "side",
        side_name(condition->kind == CONDITION_BELOW ? SIDE_LOWER : SIDE_UPPER));
    json_put_f64(object, "from", condition->value);
    json_put_i64(object, "trials", (int64_t)rule->inside);
    json_put_i64(object, "diverged", (int64_t)rule->inside_failed);
    json_put_f64(object, "value",
                 trials->maximize ? -learnt->least_diverged : learnt->least_diverged);
    return object;
}

static json_t *scale_json(const struct param *param)
{
    enum side side = param->warp > 0 ? SIDE_LOWER : SIDE_UPPER;
    json_t *object = json_object_with("parameter", param->name);
    json_put_str(object, "side", side_name(side));
    json_put_f64(object, "bound", limits_bound(param, side));
    json_put_f64(object, "pole", scales_pole(param, side == SIDE_LOWER ? 1 : -1));
    return object;
}

void findings_put_learnt(const struct trials *trials,
                         const struct learnt *learnt,
                         json_t *findings)
{
    json_t *scales = NULL;
    for (size_t p = 0; p < learnt->space.len; p++) {
        if (learnt->space.params[p].warp != 0) {
            scales = scales != NULL ? scales : put_array(findings, "scales");
            json_push(scales, scale_json(&learnt->space.params[p]));
        }
    }
    if (learnt->divergence.len > 0) {
        json_put(findings, "divergence", divergence_json(trials, learnt));
    }
}
