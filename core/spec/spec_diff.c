/* SPDX-License-Identifier: Apache-2.0 */
/* spec_diff.c – in which keys two specs differ.
 * Owns nothing. Knows that equal specs print equal trees, so it compares the printed
 * files: whatever is printed is compared. Does not know single keys, except that the
 * order of parameters and an MLproject's command matter too, and that `run.checkpoint`
 * can only be turned on. */
#include "core/spec/sweep_spec.h"

#include "base/assert.h"
#include "base/yaml.h"
#include "core/spec/space_map.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_keys.h"
#include "core/spec/spec_set.h"

#include <string.h>

enum {
    DEPTH = 3,
    DIFF_TEXT_MAX = 64 * 1024 * 1024
};

struct frame {
    const struct yaml_node *a, *b; /* maps */
    size_t at;                     /* next key: those of a, then those only in b */
};

struct differ {
    const struct sweep_spec *specs[2];
    struct spec_change worst;
    struct frame frames[DEPTH];
    const char *names[DEPTH]; /* the key each frame above stands at */
    size_t depth;
    size_t found;
    struct strbuf *keys;
    bool with_values;           /* one key per line */
    const char *const *allowed; /* keys that may differ, allowed_len of them */
    size_t allowed_len;
    bool others; /* another one does */
};

/* `params` are printed as part of the space. Whether a file has the parameter there,
 * and neither file searches it. */
static bool is_fixed_param(const struct differ *d, const char *name)
{
    bool is_listed = false;
    for (size_t i = 0; i < ARRAY_LEN(d->specs); i++) {
        const struct sweep_spec *spec = d->specs[i];
        AUTO_YAML struct yaml_node *root = NULL;
        ptrdiff_t at = space_find(spec->space, name);
        if ((at >= 0 && spec->space->params[at].low < spec->space->params[at].high)
            || yaml_parse(spec->text, strlen(spec->text), "", &root, NULL) != ERR_OK) {
            return false;
        }
        is_listed = is_listed || yaml_get(yaml_get(root, "params"), name) != NULL;
    }
    return is_listed;
}

static bool is_allowed(const struct differ *d, const char *key)
{
    bool found = false;
    for (size_t i = 0; i < d->allowed_len && !found; i++) {
        size_t len = strlen(d->allowed[i]);
        found = strncmp(key, d->allowed[i], len) == 0
                && (key[len] == '.' || key[len] == '\0');
    }
    return found;
}

static void report(struct differ *d, const char *key)
{
    AUTO_STRBUF struct strbuf whole = STRBUF_INIT(DIFF_TEXT_MAX);
    bool is_fixed =
        d->depth == 2 && strcmp(d->names[0], "space") == 0 && is_fixed_param(d, key);
    for (size_t i = 0; i + 1 < d->depth; i++) {
        strbuf_addf(&whole, "%s.", is_fixed ? "params" : d->names[i]);
    }
    strbuf_adds(&whole, key);
    strbuf_adds(d->keys, d->found == 0 ? "" : d->with_values ? "\n" : ", ");
    strbuf_add_str(d->keys, strbuf_str(&whole));
    const struct spec_change change = spec_key_change(strbuf_str(&whole));
    d->worst = change.kind > d->worst.kind ? change : d->worst;
    d->others = d->others || !is_allowed(d, strbuf_cstr(&whole));
    d->found++;
}

/* Parameters are compared whole; other maps key by key. */
static bool
descends(const struct differ *d, const struct yaml_node *a, const struct yaml_node *b)
{
    bool in_space = d->depth > 1 && strcmp(d->names[0], "space") == 0;
    return a->kind == YAML_MAP && b->kind == YAML_MAP && d->depth < DEPTH && !in_space;
}

/* yaml_equal takes 007 for 7, but a program gets the text. The values under the key
 * are equal, so both spaces have the same names there. */
static bool same_spelling(const struct differ *d, const char *key)
{
    bool whole = d->depth == 1 && strcmp(key, "space") == 0;
    bool one = d->depth == 2 && strcmp(d->names[0], "space") == 0;
    for (size_t i = 0; (whole || one) && i < d->specs[0]->space->len; i++) {
        const struct param *param = &d->specs[0]->space->params[i];
        const struct space *other = d->specs[1]->space;
        if ((whole || strcmp(param->name, key) == 0)
            && !space_same_spelling(param,
                                    &other->params[space_find(other, param->name)])) {
            return false;
        }
    }
    return true;
}

static void
put_value(const char *before, const struct yaml_node *value, struct strbuf *out)
{
    strbuf_adds(out, before);
    if (value != NULL) {
        spec_print_flow(value, out);
    } else {
        strbuf_adds(out, "(none)");
    }
}

static void compare_key(struct differ *d, const char *key)
{
    const struct frame *top = &d->frames[d->depth - 1];
    const struct yaml_node *a = yaml_get(top->a, key);
    const struct yaml_node *b = yaml_get(top->b, key);
    if (a != NULL && b != NULL && yaml_equal(a, b) && same_spelling(d, key)) {
        return;
    }
    if (a != NULL && b != NULL && descends(d, a, b)) {
        d->names[d->depth - 1] = key;
        d->frames[d->depth++] = (struct frame){ .a = a, .b = b };
        return;
    }
    report(d, key);
    if (d->with_values) {
        put_value(": ", a, d->keys);
        put_value(" -> ", b, d->keys);
    }
}

static void compare_trees(struct differ *d)
{
    while (d->depth > 0) {
        struct frame *top = &d->frames[d->depth - 1];
        size_t at = top->at++;
        if (at < top->a->len) {
            compare_key(d, top->a->keys[at]->text);
        } else if (at - top->a->len < top->b->len) {
            const char *key = top->b->keys[at - top->a->len]->text;
            if (yaml_get(top->a, key) == NULL) {
                compare_key(d, key);
            }
        } else {
            d->depth--;
        }
    }
}

static bool same_order(const struct space *a, const struct space *b)
{
    for (size_t i = 0; i < a->len && a->len == b->len; i++) {
        if (strcmp(a->params[i].name, b->params[i].name) != 0
            && space_find(b, a->params[i].name) >= 0) {
            return false;
        }
    }
    return true;
}

static struct yaml_node *print_and_parse(const struct sweep_spec *spec)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(DIFF_TEXT_MAX);
    struct yaml_node *root = NULL;
    sweep_spec_print(spec, &text);
    enum err_code code = yaml_parse(strbuf_cstr(&text), text.len, "spec", &root, NULL);
    return code == ERR_OK ? root : NULL;
}

static void
compare(struct differ *d, const struct sweep_spec *a, const struct sweep_spec *b)
{
    struct yaml_node *AUTO_YAML left = print_and_parse(a);
    struct yaml_node *AUTO_YAML right = print_and_parse(b);
    if (left == NULL || right == NULL) {
        /* Only a print beyond the limits of YAML files does not parse. */
        report(d, "the sweep file");
        return;
    }
    d->specs[0] = a;
    d->specs[1] = b;
    d->frames[0] = (struct frame){ .a = left, .b = right };
    d->depth = 1;
    compare_trees(d);
    d->depth = 1;
    if (a->run.checkpoint != CHECKPOINT_NONE
        && (a->run.checkpoint != b->run.checkpoint
            || a->run.keeps_checkpoint_dir != b->run.keeps_checkpoint_dir
            || !str_eq(str_from(a->run.checkpoint_path),
                       str_from(b->run.checkpoint_path)))) {
        d->worst = (struct spec_change){
            CHANGE_FIXED, "run.checkpoint",
            "trials could not resume from their existing checkpoints"
        };
    }
    if (!same_order(a->space, b->space)) {
        report(d, "space (order of parameters)");
    }
    bool entries = a->command_from_entry && b->command_from_entry;
    bool commands = !entries || command_eq(a->command, b->command);
    if (!commands || !env_source_eq(&a->mlproject_env, &b->mlproject_env)) {
        report(d, "project (its MLproject file)");
    }
    if (config_spec_base_differs(a->config, b->config)) {
        report(d, "config (the content of its file)");
    }
}

size_t sweep_spec_diff(const struct sweep_spec *a,
                       const struct sweep_spec *b,
                       struct strbuf *keys)
{
    struct differ d = { .keys = keys };
    compare(&d, a, b);
    return d.found;
}

struct spec_change sweep_spec_change(const struct sweep_spec *a,
                                     const struct sweep_spec *b)
{
    AUTO_STRBUF struct strbuf all = STRBUF_INIT(DIFF_TEXT_MAX);
    struct differ d = { .keys = &all };
    compare(&d, a, b);
    return d.worst;
}

void sweep_spec_diff_values(const struct sweep_spec *a,
                            const struct sweep_spec *b,
                            struct strbuf *lines)
{
    struct differ d = { .keys = lines, .with_values = true };
    compare(&d, a, b);
}

bool sweep_spec_differs_only_in(const struct sweep_spec *a,
                                const struct sweep_spec *b,
                                const char *const *keys,
                                size_t keys_len)
{
    struct strbuf AUTO_STRBUF all = STRBUF_INIT(DIFF_TEXT_MAX);
    struct differ d = { .keys = &all, .allowed = keys, .allowed_len = keys_len };
    compare(&d, a, b);
    return !d.others;
}
