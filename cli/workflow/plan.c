/* SPDX-License-Identifier: Apache-2.0 */
/* plan.c – prints the resolver's decision for each step of a workflow. */
#include "cli/workflow/workflow.h"

#include "base/json_reader.h"

/* Sets `action` and `reason`, and for a step that can be resolved its key and sweep. */
static enum err_code
describe_step(struct resolver *resolver, size_t index, json_t *row, struct err *err)
{
    static const char *const actions[] = {
        [STEP_REUSE] = "reused", [STEP_CONTINUE] = "continues", [STEP_RUN] = "runs"
    };
    const struct workflow *workflow = resolver_file(resolver)->workflow;
    const struct step *step = &workflow->steps[index];
    json_t *const *results = resolver_results(resolver);
    AUTO_STRBUF struct strbuf open = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_RESOLVED_STEP struct resolved_step resolved = { .reason = NULL };
    for (size_t i = 0; i < step->needs.len; i++) {
        const char *name = workflow->steps[step->needs.ptr[i]].name;
        json_push(json_object_get(row, "needs"), json_utf8(name));
        if (results[step->needs.ptr[i]] == NULL) {
            strbuf_addf(&open, "%s%s", open.len == 0 ? "for " : ", ", name);
        }
    }
    if (open.len > 0) {
        json_put_str(row, "action", "waits");
        json_put_str(row, "reason", strbuf_cstr(&open));
    } else if (step->kind == STEP_CHECK) {
        json_put_str(row, "action", "checks");
        json_put_str(row, "reason", "its requirements are checked on every run");
    } else if (resolver_step(resolver, index, &resolved, err) != ERR_OK) {
        return err_wrap(err, "step '%s'", step->name);
    } else {
        bool has_sweep = resolved.action != STEP_RUN;
        json_put_str(row, "action", actions[resolved.action]);
        json_put(row, "reason",
                 resolved.reason != NULL ? json_utf8(resolved.reason) : json_null());
        json_put_str(row, "key", resolved.key.hex);
        json_put(row, "run", has_sweep ? json_utf8(resolved.sweep_id) : json_null());
    }
    return ERR_OK;
}

static void print_step(const json_t *row, struct strbuf *out)
{
    const char *action = json_text(row, "action");
    strbuf_addf(out, "%s: %s", json_text(row, "name"), action);
    if (json_str(row, "reason") != NULL) {
        strbuf_adds(out, strcmp(action, "waits") == 0 ? " " : ", ");
        output_clean(json_text(row, "reason"), out);
    }
    strbuf_addc(out, '\n');
}

enum err_code workflow_plan(const struct opts *opts,
                            enum output_format format,
                            struct strbuf *out,
                            struct err *err)
{
    struct where where;
    AUTO_RESOLVER struct resolver *resolver = NULL;
    where_resolve(opts, &where);
    if (workflow_options_open(opts, &where, where.connect == NULL, NULL, &resolver, err)
        != ERR_OK) {
        return err->code;
    }
    const struct workflow *workflow = resolver_file(resolver)->workflow;
    AUTO_JSON json_t *plan = json_object_with("workflow", workflow->name);
    json_t *rows = json_array();
    json_put(plan, "steps", rows);
    for (size_t i = 0; i < workflow->len; i++) {
        json_t *row = json_object_with("name", workflow->steps[i].name);
        json_push(rows, row);
        json_put_str(row, "kind", step_kind_name(workflow->steps[i].kind));
        json_put(row, "needs", json_array());
        if (describe_step(resolver, i, row, err) != ERR_OK) {
            return err->code;
        }
        if (format == OUTPUT_TABLE) {
            print_step(row, out);
        }
    }
    if (format == OUTPUT_JSON) {
        output_object(plan, format, out);
    } else if (format != OUTPUT_TABLE) {
        output_rows(rows, NULL, 0, format, 0, out);
    }
    return ERR_OK;
}
