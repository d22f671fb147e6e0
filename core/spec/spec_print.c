/* SPDX-License-Identifier: Apache-2.0 */
/* spec_print.c – sections of a spec as in a canonical sweep file.
 * Owns nothing. Knows how text is quoted so that YAML reads it
 * back as what it was. Does not know defaults: every value is printed. */
#include "core/spec/spec_option.h"
#include "core/spec/spec_sections.h"
#include "core/spec/sweep_spec.h"

#include "base/compiler.h"
#include "base/json.h"
#include "base/yaml.h"
#include "core/spec/expr.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

/* ---- scalars ---- */

/* Words that a flow collection takes unquoted and that read back as strings. */
static bool is_plain(struct str text)
{
    static const char inner[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                "0123456789_ ./()<>=!+*%-";
    static const char first[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                "0123456789_./(";
    char copy[128];
    if (text.len == 0 || text.len >= sizeof copy || strchr(first, text.ptr[0]) == NULL
        || text.ptr[text.len - 1] == ' ') {
        return false;
    }
    memcpy(copy, text.ptr, text.len);
    copy[text.len] = '\0';
    if (strspn(copy, inner) != text.len) {
        return false;
    }
    const struct yaml_node node = { .kind = YAML_SCALAR,
                                    .text = copy,
                                    .text_len = text.len };
    return yaml_scalar_kind(&node) == YAML_STR;
}

void spec_print_text(const char *text, struct strbuf *out)
{
    if (is_plain(str_from(text))) {
        strbuf_adds(out, text);
    } else {
        json_emit_str(str_from(text), out);
    }
}

void spec_print_number(double number, struct strbuf *out)
{
    value_print((struct value){ .kind = VALUE_FLOAT, .as.real = number }, out);
}

/* A float keeps its point, so that it reads back as one. */
static void put_value(struct value value, struct strbuf *out)
{
    if (value.kind == VALUE_STR) {
        spec_print_text(value.as.str, out);
    } else {
        value_print_source(value, out);
    }
}

/* ---- program ---- */

void spec_print_program(const struct sweep_spec *spec, struct strbuf *out)
{
    /* Without a command (ask-tell) a default project would ask for an MLproject file.
     */
    if (spec->command == NULL && spec_project_is_default(&spec->project)) {
        return;
    }
    spec_print_project(spec, out);
    if (spec->command == NULL || spec->command_from_entry) {
        return;
    }
    strbuf_adds(out, "command: ");
    spec_print_words(spec->command, out);
    strbuf_addc(out, '\n');
}

void spec_print_words(const struct command_template *command, struct strbuf *out)
{
    strbuf_addc(out, '[');
    for (size_t i = 0; i < command_words_len(command); i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        spec_print_text(command_word(command, i), out);
    }
    strbuf_addc(out, ']');
}

/* ---- space ---- */

static void put_bound(const struct space *space,
                      size_t i,
                      double number,
                      const char *name,
                      struct strbuf *out)
{
    if (name != NULL) {
        spec_print_text(name, out);
    } else {
        space_print_bound(space, i, number, out);
    }
}

static void
put_numbers(const char *key, const double *numbers, size_t len, struct strbuf *out)
{
    strbuf_addf(out, ", %s: [", key);
    for (size_t k = 0; k < len; k++) {
        spec_print_number(numbers[k], out);
        strbuf_adds(out, k + 1 < len ? ", " : "]");
    }
}

static void put_range(const struct space *space, size_t i, struct strbuf *out)
{
    const struct param *param = &space->params[i];
    strbuf_addf(out, "%s: [", param->kind == PARAM_INT ? "int" : "float");
    put_bound(space, i, param->low, param->low_name, out);
    strbuf_adds(out, ", ");
    put_bound(space, i, param->high, param->high_name, out);
    strbuf_addf(out, "], scale: %s", param->log ? "log" : "linear");
    if (param->step != 0.0) {
        strbuf_adds(out, ", step: ");
        space_print_bound(space, i, param->step, out);
    }
    if (param->grid != 0) {
        strbuf_addf(out, ", grid: %" PRIu32, param->grid);
    }
    strbuf_adds(out, param->is_fidelity ? ", fidelity: true" : "");
}

static void put_choice(const struct param *param, struct strbuf *out)
{
    bool numbers = true;
    strbuf_adds(out, "choice: [");
    for (size_t i = 0; i < param->items_len; i++) {
        double number = 0.0;
        numbers = numbers && value_number(param->items[i], &number);
        strbuf_adds(out, i > 0 ? ", " : "");
        put_value(param->items[i], out);
    }
    strbuf_addc(out, ']');
    if (numbers) {
        strbuf_addf(out, ", ordered: %s", param->ordered ? "true" : "false");
    }
}

void sweep_spec_print_param(const struct space *space, size_t i, struct strbuf *out)
{
    const struct param *param = &space->params[i];
    strbuf_addc(out, '{');
    if (param->computed != nullptr) {
        strbuf_adds(out, "value: ");
        spec_print_text(expr_text(param->computed), out);
    } else if (param->kind == PARAM_CHOICE) {
        put_choice(param, out);
    } else {
        put_range(space, i, out);
    }
    if (param->weights != nullptr) {
        put_numbers("weights", param->weights, param->items_len, out);
    } else if (param->sigma > 0) {
        put_numbers("normal", (double[]){ param->center, param->sigma }, 2, out);
    }
    if (param->has_guess) {
        strbuf_adds(out, ", guess: ");
        put_value(space_value(space, i, param->guess), out);
    }
    if (param->when != NULL) {
        strbuf_adds(out, ", when: ");
        spec_print_text(expr_text(param->when), out);
    }
    strbuf_addc(out, '}');
}

static void put_fixed(const struct space *space, struct strbuf *out)
{
    for (size_t i = 0; i < space_len_all(space); i++) {
        strbuf_addf(out, "%s  %s: ", i == 0 ? "params:\n" : "", space->params[i].name);
        if (space->params[i].when != NULL || i >= space->len) {
            sweep_spec_print_param(space, i, out);
        } else {
            put_value(space->params[i].items[0], out);
        }
        strbuf_addc(out, '\n');
    }
}

void sweep_spec_print_space(const struct sweep_spec *spec, struct strbuf *out)
{
    const struct space *space = spec->space;
    if (spec->once) {
        put_fixed(space, out);
        return;
    }
    strbuf_adds(out, space->len > 0 ? "space:\n" : "space: open\n");
    for (size_t i = 0; i < space_len_all(space); i++) {
        strbuf_addf(out, "  %s: ", space->params[i].name);
        sweep_spec_print_param(space, i, out);
        strbuf_addc(out, '\n');
    }
    strbuf_adds(out, space->open && space->len > 0 ? "open: true\n" : "");
    if (space->forbids_len > space->bounds_len) {
        strbuf_adds(out, "forbid:\n");
    }
    for (size_t i = space->bounds_len; i < space->forbids_len; i++) {
        strbuf_adds(out, "  - ");
        spec_print_text(expr_text(space->forbids[i]), out);
        strbuf_addc(out, '\n');
    }
}

/* ---- options ---- */

static void put_path(const char *kind, const char *path, struct strbuf *out)
{
    strbuf_addf(out, "  - {%s: ", kind);
    json_emit_str(str_from(path), out);
    strbuf_adds(out, "}\n");
}

void spec_print_metrics(const struct sweep_spec *spec, struct strbuf *out)
{
    strbuf_adds(out, "metrics:\n");
    for (size_t i = 0; i < spec->metrics_len; i++) {
        const struct metric_source *source = &spec->metrics[i];
        switch (source->kind) {
        case METRIC_OUTPUT:
            strbuf_adds(out, "  - output\n");
            continue;
        case METRIC_PATTERN:
            strbuf_adds(out, "  - {pattern: ");
            json_emit_str(str_from(source->text), out);
            strbuf_adds(out, ", scale: ");
            spec_print_number(source->scale, out);
            strbuf_adds(out, "}\n");
            continue;
        case METRIC_PRESET:
            strbuf_addf(out, "  - {preset: %s}\n", source->text);
            continue;
        case METRIC_FILE:
            put_path("file", source->text, out);
            continue;
        case METRIC_CSV:
            put_path("csv", source->text, out);
            continue;
        case METRIC_TENSORBOARD:
            put_path("tensorboard", source->text, out);
            continue;
        case METRIC_WANDB:
            strbuf_adds(out, "  - wandb\n");
            continue;
        case METRIC_SOURCE_NR:
            break;
        }
        UNREACHABLE();
    }
}

void sweep_spec_print_point(const struct space *space,
                            const double *x,
                            struct strbuf *out)
{
    bool first = true;
    strbuf_adds(out, "{");
    for (size_t i = 0; i < space->len; i++) {
        if (isnan(x[i])) {
            continue;
        }
        strbuf_addf(out, "%s%s: ", first ? "" : ", ", space->params[i].name);
        put_value(space_value(space, i, x[i]), out);
        first = false;
    }
    strbuf_adds(out, "}");
}

void sweep_spec_print_enqueue(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->enqueued_len == 0 || spec->continues != NULL) {
        return;
    }
    strbuf_adds(out, "enqueue:\n");
    for (size_t i = 0; i < spec->enqueued_len; i++) {
        strbuf_adds(out, "  - ");
        sweep_spec_print_point(spec->space, &spec->enqueued[i * spec->space->len], out);
        strbuf_addc(out, '\n');
    }
}

void spec_print_tags(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->tags_len > 0) {
        strbuf_adds(out, "tags:\n");
    }
    for (size_t i = 0; i < spec->tags_len; i++) {
        strbuf_adds(out, "  ");
        spec_print_text(spec->tags[i].key, out);
        strbuf_adds(out, ": ");
        spec_print_text(spec->tags[i].value, out);
        strbuf_addc(out, '\n');
    }
}

void spec_print_search(const struct sweep_spec *spec, struct strbuf *out)
{
    const struct sampler_ops *ops = spec->sampler;
    strbuf_addf(out, "search: {sampler: %s", ops->name);
    struct option_list options = { .defs = ops->options, .len = ops->options_len };
    spec_print_options(options, spec->sampler_options, out);
    strbuf_addf(out, ", seed: %" PRIu64 ", duplicates: %s}\n", spec->seed,
                spec->avoid_duplicates ? "avoid" : "allow");
}

void spec_print_version(const struct sweep_spec *, struct strbuf *out)
{
    strbuf_addc(out, '1');
}

void spec_print_name(const struct sweep_spec *spec, struct strbuf *out)
{
    spec_print_text(spec->name, out);
}

void spec_print_spelling_rule(const struct sweep_spec *spec, struct strbuf *out)
{
    if (!spec->space->keeps_spelling) {
        strbuf_adds(out, "canonical");
    }
}
