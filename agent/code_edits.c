/* SPDX-License-Identifier: Apache-2.0 */
/* code_edits.c – refuses to start a trial whose code differs from that with which its
 * sweep began in the user's directory. */
#include "agent/in_place.h"

#include "agent/agent_internal.h"
#include "agent/prepare/code_use.h"
#include "base/glob.h"
#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "core/cause.h"
#include "core/project_tags.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_config.h"
#include "package/rules/file_rules.h"
#include "package/show.h"

static void
set_code(struct in_place_sweep *sweep, const struct trial *trial, json_t *code)
{
    json_t *copy = json_copy(code);
    json_decref(sweep->code);
    mem_free(sweep->root);
    mem_free(sweep->package);
    map_u64_fini(&sweep->refused);
    sweep->code = copy;
    sweep->root = mem_strdup(trial->sweep->root);
    sweep->package = mem_strdup(trial->sweep->package.hex);
    sweep->since_ms = clock_wall().ms;
    sweep->digest = 0;
}

/* A cell of a matrix may begin long after the first one. */
static json_t *first_code(const struct trial *trial)
{
    const struct in_place_sweep *first = nullptr;
    void *item = nullptr;
    for (size_t at = 0;
         map_u64_next(&trial->agent->in_place.sweeps, &at, nullptr, &item);) {
        const struct in_place_sweep *other = item;
        if (other->code != nullptr && other->since_ms >= trial->sweep->created_ms
            && strcmp(other->root, trial->sweep->root) == 0
            && strcmp(other->package, trial->sweep->package.hex) == 0
            && (first == nullptr || other->since_ms < first->since_ms)) {
            first = other;
        }
    }
    return first != nullptr ? first->code : trial->code.files;
}

bool code_edit_counts(const char *name)
{
    return file_role_of(name, false) == ROLE_CODE
           || glob_match_any("*.yaml *.yml *.toml", text_base_name(name));
}

/* Trials get the base file of `config` as it was. */
static bool is_input(const struct trial *trial, const char *name, const json_t *hash)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    AUTO_FREE char *base =
        spec->config != nullptr
            ? project_path_from_top(spec->project.workdir, spec->config->path)
            : nullptr;
    return code_edit_counts(name) && strcmp(name, text_or(base, "")) != 0
           && strcmp(json_string_value(hash), CODE_HASH_OUTPUT) != 0
           && !in_place_is_generated(trial, name);
}

/* Adds the files that are new to `code`. */
static const char *find_edited(const struct trial *trial, json_t *code)
{
    const char *name = nullptr;
    json_t *hash = nullptr;
    json_object_foreach(trial->code.files, name, hash)
    {
        const json_t *first = json_object_get(code, name);
        if (first == nullptr) {
            json_put(code, name, json_incref(hash));
        } else if (!json_equal(first, hash) && is_input(trial, name, hash)) {
            return name;
        }
    }
    return nullptr;
}

static bool keeps_code(const struct trial *trial)
{
    return trial->agent->preparer.in_place
           && trial->sweep->spec->project.copying != PROJECT_COPYING_OFF;
}

bool code_was_edited(const struct trial *trial, const char *name)
{
    const json_t *first = json_object_get(trial->code.files, show_path(name).text);
    if (first == nullptr || !keeps_code(trial) || trial->sweep->spec->once
        || !is_input(trial, name, first)) {
        return false;
    }
    AUTO_FREE char *path = fsx_path_join(trial->prepared->root, name);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CODE_FILE_BYTES_MAX);
    struct blob_hash hash;
    if (fsx_read_file(path, &text, nullptr) != ERR_OK) {
        return false;
    }
    code_hash(path, &text, &hash);
    return strncmp(hash.hex, json_string_value(first), CODE_DIGEST_LEN) != 0;
}

enum err_code code_edits_check(const struct trial *trial, struct err *err)
{
    bool is_copy = trial->project != nullptr;
    /* A package may be older than the code that ran in place, so it is checked too. */
    if (!keeps_code(trial)
        || (trial->in_place == nullptr && !trial->follows_in_place)) {
        return ERR_OK;
    }
    struct in_place_sweep *sweep = in_place_sweep_of(trial);
    uint64_t key = (uint64_t)trial->key.trial << 1 | is_copy;
    if (sweep->code == nullptr) {
        set_code(sweep, trial, is_copy ? trial->code.files : first_code(trial));
    }
    /* A new package, or the return of a refused trial: the user wants the edit. */
    if ((sweep->package[0] != '\0'
         && strcmp(sweep->package, trial->sweep->package.hex) != 0)
        || map_u64_has(&sweep->refused, key)) {
        set_code(sweep, trial, trial->code.files);
    }
    const char *edited =
        sweep->digest != trial->code.digest ? find_edited(trial, sweep->code) : nullptr;
    if (edited == nullptr) {
        sweep->digest = trial->code.digest;
        return ERR_OK;
    }
    map_u64_set(&sweep->refused, key, sweep);
    return err_set(err, ERR_STATE, "'%s' %s", edited, cause_text(CAUSE_CODE_EDITED));
}
