/* SPDX-License-Identifier: Apache-2.0 */
/* cell_identity.c – collects the parts of an identity in a JSON object. Pure. */
#include "core/spec/cell_identity.h"

#include <math.h>
#include <stdlib.h>

#include "base/json_reader.h"
#include "base/text.h"
#include "core/spec/command_internal.h"
#include "core/spec/expr.h"
#include "core/spec/input_spec.h"
#include "core/spec/point.h"
#include "core/spec/results.h"
#include "core/spec/space_map.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_keys.h"
#include "core/spec/spec_set.h"

static bool is_never_active(const struct param *param)
{
    return param->when != NULL && strcmp(expr_text(param->when), "false") == 0;
}

bool param_varies(const struct param *param)
{
    return (param->low < param->high || param->when != NULL) && !is_never_active(param);
}

static void
put_part(json_t *parts, const char *section, const char *name, const char *text)
{
    AUTO_FREE char *key = mem_printf("%s.%s", section, name);
    json_put_str(parts, key, text);
}

static bool fixes_param(const struct sweep_spec *spec, const char *name)
{
    int32_t at = spec != NULL ? space_find(spec->space, name) : -1;
    return at >= 0 && !param_varies(&spec->space->params[at]);
}

static void put_command_and_params(const struct sweep_spec *spec,
                                   const struct sweep_spec *other,
                                   bool has_digest,
                                   json_t *parts)
{
    const struct space *space = spec->space;
    AUTO_FREE double *x = mem_alloc_array(space_len_all(space), sizeof *x);
    AUTO_FREE bool *varies = mem_alloc_array(space_len_all(space), sizeof *varies);
    bool gets_all = (spec->config != NULL && !has_digest) || spec->wandb != NULL
                    || spec_uses(spec, PLACEHOLDER_ARGS_JSON_FILE);
    for (size_t i = 0; i < space_len_all(space); i++) {
        const struct param *param = &space->params[i];
        AUTO_STRBUF struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
        x[i] = is_never_active(param) ? (double)NAN : param->low;
        varies[i] = param_varies(param);
        bool is_covered = has_digest ? !config_entries_use_param(&spec->config->set, i)
                                     : command_uses_param(spec->command, i);
        if (varies[i] && param->low < param->high) {
            /* A null would drop its optional group. */
            x[i] = space_value(space, i, x[i]).kind == VALUE_NULL ? param->high : x[i];
            if (!space_is_on_request(space, i)) { /* those appear as trials run */
                put_part(parts, "space", param->name, "");
            }
        } else if (!isnan(x[i])
                   && (gets_all || varies[i] || fixes_param(other, param->name)
                       || !is_covered)) {
            point_print_value(space, i, x[i], &value);
            strbuf_addf(&value, " %d", (int)space_value(space, i, x[i]).kind);
            put_part(parts, "params", param->name, strbuf_cstr(&value));
        }
    }
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(SIZE_MAX / 2);
    command_print_fixed(spec->command,
                        &(struct command_place){ .space = space, .x = x }, varies,
                        &words);
    json_put_str(parts, "command", strbuf_cstr(&words));
}

static void
put_if_incomparable(json_t *parts, const char *key, const struct yaml_node *value)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    if (spec_key_change(str_from(key)).kind >= CHANGE_PROGRAM) {
        spec_print_flow(value, &text);
        json_put_str(parts, key, strbuf_cstr(&text));
    }
}

/* The keys whose class says that a change makes results incomparable. */
static void put_keys(const struct sweep_spec *spec, json_t *parts)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_YAML struct yaml_node *root = NULL;
    sweep_spec_print(spec, &text);
    if (yaml_parse(strbuf_cstr(&text), text.len, "", &root, NULL) != ERR_OK) {
        json_put_str(parts, "file", spec->text); /* it exceeds the limits of YAML */
        return;
    }
    for (size_t i = 0; i < root->len; i++) {
        const char *key = root->keys[i]->text;
        const struct yaml_node *value = root->items[i];
        if (str_list_has(STR_LIT("name command params"), ' ', key)) {
            continue;
        }
        if (value->kind != YAML_MAP) {
            put_if_incomparable(parts, key, value);
        }
        for (size_t k = 0; value->kind == YAML_MAP && k < value->len; k++) {
            AUTO_FREE char *inner = mem_printf("%s.%s", key, value->keys[k]->text);
            put_if_incomparable(parts, inner, value->items[k]);
        }
    }
}

/* What no edit can change, although its key can be edited. */
static void put_fixed_facts(const struct sweep_spec *spec, json_t *parts)
{
    for (size_t i = 0; i < spec->inputs.len; i++) {
        put_part(parts, "inputs", spec->inputs.ptr[i].name,
                 text_or(spec->inputs.ptr[i].hash, ""));
    }
    for (size_t i = 0; i < spec->outputs_len; i++) {
        put_part(parts, "outputs", spec->outputs[i].path, "");
    }
    for (size_t i = 0; spec->more_len > 0 && i < objectives_len(spec); i++) {
        const struct objective *objective = results_at(spec, i);
        AUTO_FREE char *how =
            mem_printf("%zu %d %d", i, (int)objective->goal, (int)objective->read);
        put_part(parts, "objectives", objective->metric, how);
    }
    json_put_bool(parts, "space", spec->once);
    json_put_bool(parts, "search.sampler", spec->sampler->count != NULL);
}

/* Values that `other` (may be NULL) fixes too are listed even if the command has them.
 */
static json_t *collect_parts(const struct sweep_spec *spec,
                             const struct sweep_spec *other,
                             const char *digest)
{
    json_t *parts = json_object();
    put_command_and_params(spec, other, digest != NULL, parts);
    put_keys(spec, parts);
    put_fixed_facts(spec, parts);
    json_put_optional(parts, "config (the content of its file)",
                      spec->config != NULL ? text_or(digest, spec->config->sha256)
                                           : NULL);
    return parts;
}

char *cell_identity(const struct sweep_spec *spec)
{
    return cell_identity_with_config(spec, NULL);
}

char *cell_identity_with_config(const struct sweep_spec *spec, const char *digest)
{
    AUTO_JSON json_t *parts = collect_parts(spec, NULL, digest);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_FREE const char **keys =
        mem_alloc_array(json_object_size(parts), sizeof *keys);
    size_t len = 0;
    for (void *at = json_object_iter(parts); at != NULL;
         at = json_object_iter_next(parts, at)) {
        keys[len++] = json_object_iter_key(at);
    }
    qsort(keys, len, sizeof *keys, compare_texts);
    for (size_t i = 0; i < len; i++) {
        json_emit_str(str_from(keys[i]), &text);
        json_emit(json_object_get(parts, keys[i]), &text, false);
    }
    return strbuf_take(&text);
}

char *cell_difference(const struct sweep_spec *was, const struct sweep_spec *now)
{
    AUTO_JSON json_t *before = collect_parts(was, now, NULL);
    AUTO_JSON json_t *after = collect_parts(now, was, NULL);
    AUTO_JSON json_t *all = json_copy(before);
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(SIZE_MAX / 2);
    json_object_update(all, after);
    json_object_del(all, "command"); /* it differs whenever one of its values does */
    for (void *at = json_object_iter(all); at != NULL;
         at = json_object_iter_next(all, at)) {
        const char *key = json_object_iter_key(at);
        if (!json_equal(json_object_get(before, key), json_object_get(after, key))) {
            strbuf_addf(&keys, "%s%s", keys.len > 0 ? ", " : "", key);
        }
    }
    return mem_strdup(keys.len > 0 ? keys.ptr : "command");
}

char *cell_search_difference(const struct sweep_spec *was, const struct sweep_spec *now)
{
    AUTO_STRBUF struct strbuf all = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(SIZE_MAX / 2);
    IGNORE_ERR(sweep_spec_diff(was, now, &all), "`all` says it");
    struct str rest = strbuf_str(&all);
    struct str key;
    while (str_split_next(&rest, ',', &key)) {
        key = str_trim(key);
        AUTO_FREE char *section = mem_strndup(key.ptr, str_chr(key, '.'));
        if (str_list_has(STR_LIT("space forbid enqueue search stop repeats budget"),
                         ' ', section)) {
            strbuf_addf(&keys, "%s%.*s", keys.len > 0 ? ", " : "", STR_ARG(key));
        }
    }
    return keys.len > 0 ? strbuf_take(&keys) : NULL;
}

bool cell_may_continue(const struct sweep_spec *was, const struct sweep_spec *now)
{
    AUTO_JSON json_t *before = json_object();
    AUTO_JSON json_t *after = json_object();
    put_fixed_facts(was, before);
    put_fixed_facts(now, after);
    return json_equal(before, after) && sweep_spec_change(was, now).kind != CHANGE_FIXED
           && (!was->once || space_same_points(was->space, now->space));
}
