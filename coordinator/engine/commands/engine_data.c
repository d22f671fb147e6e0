/* SPDX-License-Identifier: Apache-2.0 */
/* engine_data.c – keeps each sweep to one version of its data, and finds the sweep of a
 * step by its key. The engine never sees the data; clients compute hashes and keys. */
#include "coordinator/engine/commands/commands.h"

#include "base/base.h"
#include "coordinator/engine/engine_sweep.h"
#include "core/spec/input_spec.h"
#include "core/spec/spec_continue.h"
#include "core/step_tags.h"

enum err_code data_check_pinned(const struct sweep_spec *spec, struct err *err)
{
    for (size_t i = 0; i < spec->inputs.len; i++) {
        if (!input_is_pinned(&spec->inputs.ptr[i])) {
            return err_set(
                err, ERR_INVALID,
                "input '%s' has not been hashed; send the file with the run, "
                "submit or edit command of this version of winnow",
                spec->inputs.ptr[i].name);
        }
    }
    return spec->continues != NULL && spec->continues->sources.len == 0
               ? err_set(err, ERR_INVALID,
                         "the trials of 'continue' have not been chosen; send the file "
                         "with winnow run or submit")
               : ERR_OK;
}

/* The first input of `a` that `b` lacks or has in another version. Programs choose a
 * format by a file's name, so that counts too. */
static const struct input_spec *find_changed(const struct input_list *a,
                                             const struct input_list *b)
{
    for (size_t i = 0; i < a->len; i++) {
        const struct input_spec *input = &a->ptr[i];
        const struct input_spec *other = input_list_find(b, str_from(input->name));
        if (other == NULL || other->kind != input->kind
            || strcmp(other->hash, input->hash) != 0
            || (input->kind == INPUT_FILE
                && strcmp(text_base_name(other->path), text_base_name(input->path))
                       != 0)) {
            return input;
        }
    }
    return NULL;
}

enum err_code data_check_same(const struct sweep_spec *was,
                              const struct sweep_spec *spec,
                              struct err *err)
{
    const struct input_spec *old = find_changed(&was->inputs, &spec->inputs);
    const struct input_spec *now =
        old != NULL ? input_list_find(&spec->inputs, str_from(old->name))
                    : find_changed(&spec->inputs, &was->inputs);
    if (old == NULL && now == NULL) {
        return ERR_OK;
    }
    if (old == NULL || now == NULL) {
        return err_set(
            err, ERR_STATE,
            "input '%s' cannot be %s sweep '%s', because all its trials must "
            "use the same data; start a new sweep with --new",
            old != NULL ? old->name : now->name,
            old != NULL ? "removed from" : "added to", was->name);
    }
    if (strcmp(old->hash, now->hash) == 0) {
        return err_set(err, ERR_STATE,
                       "input '%s' of sweep '%s' must keep the file name '%s', which "
                       "the program sees; "
                       "restore it, or start a new sweep with --new",
                       old->name, was->name, text_base_name(old->path));
    }
    return err_set(err, ERR_STATE,
                   "input '%s' has changed since sweep '%s' began (%.8s, now %.8s), so "
                   "results would not be comparable; restore the data, or start a new "
                   "sweep with --new",
                   old->name, was->name, old->hash, now->hash);
}

/* As on the sweep's run, the file's tags override those of the request. */
static const char *submitted_tag(const struct ev_submit *submit,
                                 const struct sweep_spec *spec,
                                 const char *key)
{
    for (size_t i = 0; i < spec->tags_len; i++) {
        if (strcmp(spec->tags[i].key, key) == 0) {
            return spec->tags[i].value;
        }
    }
    for (size_t i = 0; i < submit->origin.tags_len; i++) {
        if (strcmp(submit->origin.tags[i].name, key) == 0) {
            return submit->origin.tags[i].value;
        }
    }
    return NULL;
}

bool step_is_submitted(const struct ev_submit *submit, const struct sweep_spec *spec)
{
    return submitted_tag(submit, spec, TAG_STEP_KEY) != NULL;
}

/* Clients compute the keys, so another user's sweep is no proof of the same result. */
static struct sweep *newest_with_key(const struct engine *engine,
                                     const struct ev_submit *submit,
                                     const char *name,
                                     const char *key)
{
    struct sweep *newest = NULL;
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        struct sweep *sweep = item;
        if (!sweep->leaving && sweep->step_key != NULL
            && strcmp(sweep->step_key, key) == 0 && strcmp(sweep->spec->name, name) == 0
            && sweep_is_own(engine, sweep, submit->user)
            && !sweep_scope_hides(submit->scope, sweep->key)
            && (newest == NULL || sweep->key > newest->key)) {
            newest = sweep;
        }
    }
    return newest;
}

struct sweep *step_find_sweep(const struct engine *engine,
                              const struct ev_submit *submit,
                              const struct sweep_spec *spec)
{
    struct sweep *sweep = newest_with_key(engine, submit, spec->name,
                                          submitted_tag(submit, spec, TAG_STEP_KEY));
    if (sweep == NULL || sweep->misfit || sweep->state == SWEEP_FAILED) {
        return NULL;
    }
    if (!sweep_state_is_final(sweep->state)) {
        return sweep; /* even with `new`, so that two callers get one sweep */
    }
    const char *replaced = text_or(submitted_tag(submit, spec, TAG_STEP_REPLACES), "");
    if (submit->force_new || strcmp(replaced, sweep->run_id.hex) == 0) {
        return NULL;
    }
    enum sweep_end end = SWEEP_END_NONE;
    bool usable =
        sweep->state == SWEEP_FINISHED
            ? sweep->counts[TRIAL_FINISHED] > 0
            : !spec->once && !sweep_has_used_up(engine, sweep, &spec->budget, &end);
    return usable ? sweep : NULL;
}
