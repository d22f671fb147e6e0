/* SPDX-License-Identifier: Apache-2.0 */
/* alias.c – a check moves an alias with the field `replaces`. The registry compares it
 * with the holder in the same transaction, and keeps it in its log, where it
 * distinguishes a check's move from a person's. */
#include "serving/check/internal.h"

#include "base/json_reader.h"
#include "core/model_origin.h"
#include "core/step_tags.h"

/* MLflow's JSON has some integers as strings. */
static int64_t integer_of(const json_t *object, const char *key)
{
    int64_t value = 0;
    IGNORE_ERR(json_opt_i64(object, key, "", &value, NULL), "the registry wrote it");
    return value;
}

enum err_code alias_validate(const char *alias, struct err *err)
{
    AUTO_JSON json_t *request = json_object_with("name", "model");
    json_put_str(request, "alias", alias);
    json_put_i64(request, "version", 1);
    return endpoint_check(EP_ALIAS_SET, request, err);
}

enum err_code
alias_check_spelling(const struct model_ref *ref, const char *alias, struct err *err)
{
    const json_t *aliases = json_object_get(ref->model, "aliases");
    for (size_t i = 0; i < json_array_size(aliases); i++) {
        const char *name = json_text(json_array_get(aliases, i), "alias");
        if (str_nearest(str_from(alias), &name, 1) != NULL) {
            return err_set(err, ERR_NOTFOUND,
                           "'%s' has no alias '%s', did you mean '%s'? If it is new, "
                           "set it once with `winnow models alias %s/%lld %s`",
                           ref->name, alias, name, ref->name, (long long)ref->version,
                           alias);
        }
    }
    return ERR_OK;
}

static char *
describe_rollback(const json_t *version, const json_t *former, const json_t *event)
{
    const char *alias = json_text(json_object_get(event, "request"), "alias");
    long long holder = integer_of(event, "version");
    AUTO_FREE char *change =
        holder != 0 ? mem_printf("moved it to version %lld", holder) : NULL;
    long long number = integer_of(former, "version");
    return mem_printf(
        "%s/%lld%s had the alias '%s' before %s %s", json_text(version, "name"), number,
        number != integer_of(version, "version") ? ", which is the same model," : "",
        alias, text_or(json_str(event, "user_id"), "a client"),
        text_or(change, "removed it"));
}

/* A search of the registry's log, newest first. */
struct scan {
    struct look *look;
    const json_t *version;
    const char *alias;
    json_t *manual; /* the oldest move so far that no check made; owned */
    json_t *holder; /* the version, or the same model, that had the alias; owned */
    bool is_done;
};

static struct model_origin origin_of(const json_t *version)
{
    return (struct model_origin){ json_text(version, "pinned_digest"),
                                  version_tag(version, TAG_STEP_KEY) };
}

/* Sets `holder` if the event gave the alias to the version or to the same model. */
static enum err_code
find_holder(struct scan *scan, const json_t *event, struct err *err)
{
    int64_t number = integer_of(event, "version");
    bool is_own = number == integer_of(scan->version, "version");
    if (number == 0) {
        return ERR_OK;
    }
    AUTO_JSON json_t *request =
        json_object_with("name", json_text(scan->version, "name"));
    AUTO_JSON json_t *response = NULL;
    json_put_i64(request, "version", number);
    enum err_code code =
        look_track(scan->look, EP_VERSION_GET, request, &response, err);
    json_t *other = json_object_get(response, "model_version");
    /* Older events are those of a deleted model of the same name. */
    if (code == ERR_OK
        && (is_own || model_is_same(origin_of(other), origin_of(scan->version)))
        && integer_of(event, "timestamp") >= integer_of(other, "creation_timestamp")) {
        scan->holder = json_incref(other);
        scan->is_done = true;
    }
    return code == ERR_NOTFOUND ? ERR_OK : code;
}

static enum err_code scan_event(struct scan *scan, json_t *event, struct err *err)
{
    const json_t *request = json_object_get(event, "request");
    if (strcmp(json_text(request, "alias"), scan->alias) != 0
        || text_has_head(json_text(event, "action"), "transition-requests", '/')) {
        return ERR_OK;
    }
    enum err_code code = find_holder(scan, event, err);
    if (!scan->is_done && json_object_get(request, "replaces") == NULL) {
        json_decref(scan->manual);
        scan->manual = json_incref(event);
    }
    return code;
}

enum err_code alias_find_rollback(const struct where *where,
                                  const json_t *version,
                                  const char *alias,
                                  char **out,
                                  struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *request = json_object_with("name", json_text(version, "name"));
    enum err_code code = look_open(where, &look, err);
    struct scan scan = { .look = look, .version = version, .alias = alias };
    while (code == ERR_OK && !scan.is_done) {
        AUTO_JSON json_t *page = NULL;
        code = look_track(look, EP_REGISTRY_EVENTS, request, &page, err);
        const json_t *events = json_object_get(page, "events");
        for (size_t i = 0;
             i < json_array_size(events) && code == ERR_OK && !scan.is_done; i++) {
            code = scan_event(&scan, json_array_get(events, i), err);
        }
        scan.is_done = scan.is_done || json_str(page, "next_page_token") == NULL;
        json_copy_member(page, "next_page_token", request, "page_token");
    }
    if (scan.holder != NULL && scan.manual != NULL) {
        *out = describe_rollback(version, scan.holder, scan.manual);
    }
    json_decref(scan.holder);
    json_decref(scan.manual);
    return code;
}

/* The store checks `replaces` too, but does not say where the alias has moved. */
static enum err_code check_holder(const struct where *where,
                                  const struct model_ref *ref,
                                  const char *alias,
                                  int64_t holder,
                                  struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_MODEL struct model_ref model = { .model = NULL };
    if (look_open(where, &look, err) != ERR_OK
        || model_find(look, ref->name, &model, err) != ERR_OK) {
        return err->code;
    }
    int64_t now = alias_holder(&model, alias);
    if (now == holder || now == ref->version) {
        return ERR_OK;
    }
    return now == 0
               ? err_set(err, ERR_STATE,
                         "'%s@%s' was removed during the check: run the check again",
                         ref->name, alias)
               : err_set(
                   err, ERR_STATE,
                   "'%s@%s' moved to version %lld during the check, which compared "
                   "with version %lld: run the check again",
                   ref->name, alias, (long long)now, (long long)holder);
}

enum err_code alias_move(const struct where *where,
                         const struct alias_change *change,
                         json_t **request_out,
                         struct err *err)
{
    AUTO_JSON json_t *request = model_ref_args(change->ref);
    AUTO_JSON json_t *response = NULL;
    json_put_str(request, "alias", change->alias);
    json_put_optional(request, "files", change->files);
    if (change->holder != ALIAS_ANY_HOLDER) {
        json_put_i64(request, "replaces", change->holder);
        if (check_holder(where, change->ref, change->alias, change->holder, err)
            != ERR_OK) {
            return err->code;
        }
    }
    enum err_code code = where_track(where, EP_ALIAS_SET, request, &response, err);
    if (code != ERR_DENIED || change->files == NULL) {
        return code;
    }
    json_put_bool(request, "if_new", true);
    code = where_track(where, EP_REQUEST_CREATE, request, &response, err);
    if (code == ERR_OK) {
        *request_out = request_shape(json_object_get(response, "request"));
    }
    return code;
}
