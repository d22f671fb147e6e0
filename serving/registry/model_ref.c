/* SPDX-License-Identifier: Apache-2.0 */
/* model_ref.c – finds the model or version that a text names.
 * Owns the spelling, which is that of MLflow's models:/ addresses. Does not know what
 * is done with what it finds. */
#include "serving/registry/registry.h"

#include <string.h>
#include <strings.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/str.h"
#include "base/vec.h"

void model_ref_fini(struct model_ref *ref)
{
    json_decref(ref->model);
    *ref = (struct model_ref){ .model = NULL };
}

const char *model_path(const char *text)
{
    static const char scheme[] = "file:";
    if (strncmp(text, scheme, strlen(scheme)) == 0) {
        text += strlen(scheme);
        return strncmp(text, "///", 3) == 0 ? text + 2 : text;
    }
    bool is_path = text[0] == '/' || strcmp(text, ".") == 0 || strcmp(text, "..") == 0
                   || strncmp(text, "./", 2) == 0 || strncmp(text, "../", 3) == 0;
    return is_path ? text : NULL;
}

static enum err_code
get_model(struct look *look, const char *name, json_t **out, struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *answer = NULL;
    json_put_str(request, "name", name);
    enum err_code code = look_track(look, EP_MODEL_GET, request, &answer, err);
    if (code == ERR_OK) {
        *out = json_incref(json_object_get(answer, "registered_model"));
    }
    return code;
}

/* ERR_NOTFOUND with the nearest of the first thousand names. */
static enum err_code not_found(struct look *look, const char *name, struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *answer = NULL;
    VEC(const char *) names = {};
    json_put_i64(request, "max_results", 1000);
    enum err_code code = look_track(look, EP_MODEL_SEARCH, request, &answer, err);
    const json_t *all = json_object_get(answer, "registered_models");
    for (size_t i = 0; i < json_array_size(all); i++) {
        vec_push(&names, json_str(json_array_get(all, i), "name"));
    }
    if (code == ERR_OK) {
        const char *near = str_nearest(str_from(name), names.ptr, names.len);
        code = err_set(err, ERR_NOTFOUND, "no model '%.100s'%s%.100s%s", name,
                       near != NULL ? ", did you mean '" : "", near != NULL ? near : "",
                       near != NULL ? "'?" : "");
    }
    vec_fini(&names);
    return code;
}

static int64_t version_of(const json_t *object)
{
    int64_t version = 0;
    IGNORE_ERR(json_opt_i64(object, "version", "", &version, NULL), "it is a number");
    return version;
}

/* "latest" or a stage; 0: the model has none there. */
static int64_t find_latest(const json_t *model, const char *word)
{
    const json_t *latest = json_object_get(model, "latest_versions");
    int64_t found = 0;
    for (size_t i = 0; i < json_array_size(latest); i++) {
        const json_t *row = json_array_get(latest, i);
        const char *stage = json_str(row, "current_stage");
        bool fits = strcasecmp(word, "latest") == 0 || strcasecmp(word, stage) == 0;
        int64_t version = fits ? version_of(row) : 0;
        found = MAX_OF(version, found);
    }
    return found;
}

int64_t alias_holder(const struct model_ref *ref, const char *alias)
{
    const json_t *aliases = json_object_get(ref->model, "aliases");
    for (size_t i = 0; i < json_array_size(aliases); i++) {
        const json_t *row = json_array_get(aliases, i);
        if (strcmp(json_str(row, "alias"), alias) == 0) {
            return version_of(row);
        }
    }
    return 0;
}

const char *model_protected_name(const struct model_ref *ref, const char *name)
{
    const json_t *protections = json_object_get(ref->model, "protections");
    for (size_t i = 0; i < json_array_size(protections); i++) {
        const char *target = json_text(json_array_get(protections, i), "target");
        if (strcasecmp(target, name) == 0) {
            return target;
        }
    }
    return NULL;
}

/* The version that `word` means, which stands behind `mark`. */
static enum err_code find_version(struct look *look,
                                  struct model_ref *ref,
                                  char mark,
                                  const char *word,
                                  struct err *err)
{
    bool is_number = mark == '/'
                     && num_parse_i64(str_from(word), &ref->version) == ERR_OK
                     && ref->version > 0;
    if (is_number) {
        AUTO_JSON json_t *request = model_ref_args(ref);
        AUTO_JSON json_t *answer = NULL;
        enum err_code code = look_track(look, EP_VERSION_GET, request, &answer, err);
        return code == ERR_NOTFOUND ? err_set(
                   err, code, "'%.100s' has no version %.20s", ref->name, word)
                                    : code;
    }
    ref->version =
        mark == '@' ? alias_holder(ref, word) : find_latest(ref->model, word);
    return ref->version != 0
               ? ERR_OK
               : err_set(err, ERR_NOTFOUND,
                         mark == '@' ? "'%.100s' has no alias '%.60s'"
                                     : "'%.100s' has no version '%.60s': expected a "
                                       "number, latest, or a stage that has a version",
                         ref->name, word);
}

enum err_code
model_find(struct look *look, const char *text, struct model_ref *out, struct err *err)
{
    static const char prefix[] = "models:/";
    struct model_ref ref = { .model = NULL };
    bool is_address = str_starts(str_from(text), str_from(prefix));
    AUTO_FREE char *name = mem_strdup(text + (is_address ? strlen(prefix) : 0));
    enum err_code code = get_model(look, name, &ref.model, err);
    char *mark = strrchr(name, '/'); /* imported names may have some, too */
    char *at = strrchr(mark != NULL ? mark : name, '@');
    mark = at != NULL ? at : mark;
    char kind = '\0';
    if (code == ERR_NOTFOUND && mark != NULL) {
        kind = *mark;
        *mark = '\0';
        code = get_model(look, name, &ref.model, err);
    } else {
        mark = NULL; /* part of a name */
    }
    if (code != ERR_OK) {
        return code == ERR_NOTFOUND ? not_found(look, name, err) : code;
    }
    ref.name = json_str(ref.model, "name");
    if (mark != NULL) {
        code = find_version(look, &ref, kind, mark + 1, err);
    }
    if (code != ERR_OK) {
        model_ref_fini(&ref);
        return code;
    }
    *out = ref;
    return ERR_OK;
}

enum err_code model_find_version(struct look *look,
                                 const char *text,
                                 struct model_ref *out,
                                 struct err *err)
{
    enum err_code code = model_find(look, text, out, err);
    if (code != ERR_OK || out->version != 0) {
        return code;
    }
    int64_t latest = find_latest(out->model, "latest");
    return latest != 0
               ? err_set(err, ERR_USAGE,
                         "specify a version of '%.90s'; the latest is %.90s/%lld",
                         out->name, out->name, (long long)latest)
               : err_set(err, ERR_NOTFOUND, "'%.100s' has no version", out->name);
}

json_t *model_ref_args(const struct model_ref *ref)
{
    json_t *args = json_object_with("name", ref->name);
    if (ref->version != 0) {
        json_put_i64(args, "version", ref->version);
    }
    return args;
}

/* Somebody may load it by a name that does not say which version it is. */
static bool is_served(const json_t *object)
{
    const char *stage = json_text(object, "current_stage");
    return json_array_size(json_object_get(object, "aliases")) > 0
           || strcmp(stage, "Staging") == 0 || strcmp(stage, "Production") == 0;
}

enum err_code model_check_unused(struct look *look,
                                 const struct model_ref *ref,
                                 const char *text,
                                 struct err *err)
{
    AUTO_JSON json_t *request = model_ref_args(ref);
    AUTO_JSON json_t *answer = NULL;
    const json_t *latest = json_object_get(ref->model, "latest_versions");
    enum err_code code = ERR_OK;
    bool served = false;
    if (ref->version != 0) {
        code = look_track(look, EP_VERSION_GET, request, &answer, err);
        served = is_served(json_object_get(answer, "model_version"));
    } else {
        served = is_served(ref->model);
        for (size_t i = 0; i < json_array_size(latest); i++) {
            served = served || is_served(json_array_get(latest, i));
        }
    }
    return code == ERR_OK && served
               ? err_set(err, ERR_USAGE,
                         "'%.100s' is in use: it has an alias, or is in Staging or "
                         "Production; remove the alias or change the stage first",
                         text)
               : code;
}
