/* SPDX-License-Identifier: Apache-2.0 */
/* authorize.c – finds the object of a verb and asks the policy about it.
 *
 * A sweep file refers to other objects, and its trials can print whatever it names. So
 * each reference needs a permission too. Operators have all of these, and their
 * requests are not examined. */
#include "coordinator/requests/internal.h"

#include "base/yaml.h"
#include "coordinator/access/current.h"
#include "coordinator/engine/selection.h"
#include "coordinator/files/files.h"
#include "coordinator/requests/requests.h"
#include "coordinator/wiring.h"
#include "core/spec/input_spec.h"
#include "core/step_tags.h"
#include "store/store.h"

struct home_caller request_caller(const struct request *request)
{
    return (struct home_caller){ .home = request->c->home,
                                 .policy = coordinator_policy(request->c),
                                 .who = request->who };
}

static enum err_code
check_home(const struct request *request, enum policy_action action, struct err *err)
{
    return policy_check(coordinator_policy(request->c), request->who, action,
                        (struct policy_target){ .scope = SCOPE_HOME }, NULL, err);
}

bool request_is_operator(const struct request *request)
{
    return check_home(request, MAY_OPERATE, NULL) == ERR_OK;
}

/* ---- the object of a verb ---- */

static enum err_code check_member(const struct request *request,
                                  const struct request_row *verb,
                                  uint32_t sweep,
                                  const char *name,
                                  struct err *err)
{
    const struct policy *policy = coordinator_policy(request->c);
    const struct policy_target target = sweep_policy_target(request->c, sweep);
    enum err_code code = ERR_OK;
    if (verb->object == VERB_ON_CONTROLLED_SWEEP) {
        code = policy_check(policy, request->who, MAY_CONTROL, target, name, err);
    }
    return code == ERR_OK
               ? policy_check(policy, request->who, verb->action, target, name, err)
               : code;
}

static enum err_code check_sweep(const struct request *request,
                                 const struct request_row *verb,
                                 struct err *err)
{
    struct found_sweep sweep;
    struct json_reader r = json_reader(request->args, err);
    const char *ref = json_read_str(&r, "sweep");
    enum err_code code =
        r.code == ERR_OK ? sweep_scope_find(request->c, request->who, ref, &sweep, err)
                         : r.code;
    if (code != ERR_OK) {
        /* The handler fails too, but first names a mistyped argument. */
        bool is_absent = r.code != ERR_OK || code == ERR_NOTFOUND;
        return is_absent && request_is_operator(request) ? ERR_OK : code;
    }
    AUTO_SWEEP_SELECTION struct sweep_selection selection =
        engine_select(request->c->engine, sweep.key, ref);
    AUTO_FREE char *name = mem_printf("sweep '%s'", selection.summary.name);
    json_put_str(request->args, "sweep", selection.summary.run_id.hex);
    /* The cells of a matrix need not have the same owner. */
    for (size_t i = 0; code == ERR_OK && i < selection.keys.len; i++) {
        code = check_member(request, verb, selection.keys.ptr[i], name, err);
    }
    /* Handlers that know no matrices use the cell that the id resolves to. */
    if (code == ERR_OK && selection.is_matrix) {
        code = sweep_scope_find(request->c, request->who, selection.summary.run_id.hex,
                                &sweep, err);
        code =
            code == ERR_OK ? check_member(request, verb, sweep.key, name, err) : code;
    }
    return code;
}

static enum err_code
check_run(const struct request *request, enum policy_action action, struct err *err)
{
    const struct home_caller caller = request_caller(request);
    const char *run = json_str(request->args, "run");
    return run == NULL || request_is_operator(request)
               ? check_home(request, MAY_OPERATE, err)
               : rights_check_run(&caller, action, run, err);
}

enum err_code
request_authorize(const struct request *request, enum verb_id id, struct err *err)
{
    const struct request_row *verb = verb_get(id);
    /* Agents forward nothing else, and must not use a trial's rights for more. */
    if (request->who->kind == PRINCIPAL_TRIAL && id != VERB_track
        && id != VERB_artifacts && id != VERB_artifact_bytes) {
        return err_set(err, ERR_DENIED, "trials may not send the request '%s'",
                       request->verb);
    }
    bool names_object = verb->object == VERB_ON_SWEEP || verb->object == VERB_ON_RUN
                        || verb->object == VERB_ON_CONTROLLED_SWEEP;
    enum err_code code =
        check_home(request, names_object ? MAY_READ : verb->action, err);
    if (code != ERR_OK || !names_object) {
        return code;
    }
    return verb->object == VERB_ON_RUN ? check_run(request, verb->action, err)
                                       : check_sweep(request, verb, err);
}

/* ---- sweep files ---- */

static enum err_code
check_local_actions(const struct request *request, const char *text, struct err *err)
{
    if (check_home(request, MAY_ADMIN, NULL) == ERR_OK
        || !spec_text_acts_here(text, strlen(text))) {
        return ERR_OK;
    }
    return err_set(
        err, ERR_DENIED,
        "only the coordinator's own user may define pools, or commands and variables "
        "in notify: use --home on its machine, ask an admin, or notify a plain url");
}

static bool may_name_hash(const struct home_caller *caller, const char *hex)
{
    struct blob_hash hash;
    return hex == NULL
           || (blob_hash_parse(str_from(hex), &hash) && receipts_allow(caller, &hash));
}

static bool may_name_diff(const struct home_caller *caller,
                          const char *text,
                          const struct origin *origin)
{
    AUTO_YAML struct yaml_node *root = NULL;
    bool allowed = yaml_parse(text, strlen(text), "", &root, NULL) == ERR_OK;
    const struct yaml_node *tags = allowed ? yaml_get(root, "tags") : NULL;
    const struct yaml_node *tag = tags != NULL ? yaml_get(tags, TAG_SOURCE_DIFF) : NULL;
    for (size_t i = 0; i < origin->tags_len; i++) {
        allowed = allowed
                  && (strcmp(origin->tags[i].name, TAG_SOURCE_DIFF) != 0
                      || may_name_hash(caller, origin->tags[i].value));
    }
    return allowed && may_name_hash(caller, tag != NULL ? tag->text : NULL);
}

/* origin_read has checked the package. */
static enum err_code check_hashes(const struct home_caller *caller,
                                  const char *text,
                                  const struct origin *origin,
                                  struct err *err)
{
    struct input_list CLEANUP(input_list_fini) inputs = { .len = 0 };
    enum err_code code = input_list_of_text(text, &inputs, err);
    for (size_t i = 0; code == ERR_OK && i < inputs.len; i++) {
        if (!may_name_hash(caller, inputs.ptr[i].blob)) {
            code = err_set(err, ERR_NOTFOUND,
                           "input '%s' has not been uploaded to the coordinator",
                           inputs.ptr[i].name);
        }
    }
    return code != ERR_OK || may_name_diff(caller, text, origin)
               ? code
               : err_set(err, ERR_NOTFOUND,
                         "the file of the tag " TAG_SOURCE_DIFF
                         " has not been uploaded to the coordinator");
}

/* As on the sweep's run, the file's tags override those of the request. */
static const char *
tag_of(const struct sweep_spec *spec, const struct origin *origin, const char *key)
{
    const char *value = NULL;
    for (size_t i = 0; i < origin->tags_len; i++) {
        value = strcmp(origin->tags[i].name, key) == 0 ? origin->tags[i].value : value;
    }
    for (size_t i = 0; i < spec->tags_len; i++) {
        value = strcmp(spec->tags[i].key, key) == 0 ? spec->tags[i].value : value;
    }
    return value;
}

/* Trials do not get the groups that a proxy reports, and would lose what they log. */
static enum err_code check_trial_rights(struct home_caller caller,
                                        const struct sweep_references *references,
                                        struct err *err)
{
    if (caller.who->groups[0] == 0) {
        return ERR_OK;
    }
    const struct principal trial = principal_make(PRINCIPAL_TRIAL, caller.who->name);
    struct err cause = {};
    caller.who = &trial;
    if (rights_check_sweep(&caller, references, &cause) == ERR_OK) {
        return ERR_OK;
    }
    return err_set(err, ERR_DENIED,
                   "groups from single sign-on do not apply to trials; ask an admin to "
                   "add '%s' to the group in winnow. Without them: %s",
                   trial.name, cause.msg);
}

enum err_code request_authorize_submit(const struct request *request,
                                       const struct ev_submit *submit,
                                       struct err *err)
{
    enum err_code code = check_local_actions(request, submit->text, err);
    if (code != ERR_OK || request_is_operator(request)) {
        return code;
    }
    const struct home_caller caller = request_caller(request);
    const struct sweep_spec_input input = {
        .text = submit->text,
        .text_len = submit->text_len,
        .source = submit->source,
        .mlproject = submit->mlproject,
        .mlproject_len = submit->mlproject != NULL ? strlen(submit->mlproject) : 0,
        .mlproject_source = "MLproject",
        .samplers = wiring_samplers(),
        .pruners = wiring_pruners(),
        .command_optional = submit->command_optional,
    };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    code = sweep_spec_parse(&input, &spec, err);
    if (code != ERR_OK) {
        return code;
    }
    const struct sweep_references references = {
        .spec = spec,
        .parent = tag_of(spec, &submit->origin, TAG_STEP_PARENT),
        .reproduces = tag_of(spec, &submit->origin, TAG_REPRODUCES),
    };
    code = rights_check_sweep(&caller, &references, err);
    code = code == ERR_OK ? check_trial_rights(caller, &references, err) : code;
    return code == ERR_OK ? check_hashes(&caller, submit->text, &submit->origin, err)
                          : code;
}

enum err_code request_authorize_edit(const struct request *request,
                                     struct ev_steer *steer,
                                     struct err *err)
{
    if (request_is_operator(request)) {
        return check_local_actions(request, steer->edit.text, err);
    }
    struct found_sweep sweep;
    enum err_code code =
        sweep_scope_find(request->c, request->who, steer->sweep, &sweep, err);
    if (code != ERR_OK) {
        return code;
    }
    if (sweep.owner == NULL || strcmp(sweep.owner, request->who->name) != 0) {
        steer->edit.keeps_program = true;
        steer->edit.origin.tags_len = 0;
        return ERR_OK;
    }
    const struct home_caller caller = request_caller(request);
    code = check_local_actions(request, steer->edit.text, err);
    return code == ERR_OK
               ? check_hashes(&caller, steer->edit.text, &steer->edit.origin, err)
               : code;
}

/* ---- tracking requests ---- */

enum err_code request_authorize_op(const struct request *request,
                                   struct track_op *op,
                                   struct err *err)
{
    const struct endpoint *endpoint = endpoint_get(op->endpoint);
    const struct home_caller caller = request_caller(request);
    op->who = *request->who;
    if (!endpoint->writes) {
        return check_home(request, endpoint->action, err);
    }
    if (op->endpoint == EP_WEBHOOK_PROGRESS) { /* it has no audit entry */
        return err_set(
            err, ERR_DENIED,
            "only the coordinator records deliveries: use winnow webhooks skip");
    }
    /* Agents name their trials' files in reports, so they do not need this request. */
    if (op->endpoint == EP_ARTIFACT_KEEP
        && (op->who.kind == PRINCIPAL_USER
            || (op->who.kind == PRINCIPAL_TRIAL && policy_has_users(caller.policy)))
        && !may_name_hash(&caller, json_text(op->request, "hash"))) {
        return err_set(err, ERR_STATE,
                       "the content of '%.100s' must be uploaded before it is added",
                       json_text(op->request, "path"));
    }
    return ERR_OK;
}
