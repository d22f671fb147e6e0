/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_access.c – `winnow users`, `groups`, `tokens`, `grant`, `revoke`, `grants` and
 * `whoami`. Each command line becomes one request to an endpoint below access/. */

#include "base/base.h"
#include "base/json_reader.h"
#include "cli/access/access_print.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "cli/io/pages.h"
#include "store/store.h"

/* The `data` of a command or subcommand. */
struct action {
    enum endpoint_id endpoint;
    const char *fields[3]; /* for the arguments; "users" takes all the rest */
    const char *done;      /* what a change reports */
};

static const struct verb *find_subcommand(const struct verb *verb,
                                          const struct opts *opts)
{
    const char *name = opts->args_len > 0 ? opts->args[0] : "ls";
    name = strcmp(name, "list") == 0 ? "ls" : strcmp(name, "remove") == 0 ? "rm" : name;
    return subcommand_find(verb, name);
}

/* `skip` is 1 if the first argument names a subcommand. */
static void put_arguments(const struct action *action,
                          const struct opts *opts,
                          size_t skip,
                          json_t *request)
{
    size_t len = opts->args_len - skip;
    AUTO_JSON json_t *users = json_array();
    for (size_t i = 0; i < len; i++) {
        const char *arg = opts->args[skip + i];
        if (i > 0 && strcmp(action->fields[1], "users") == 0) {
            json_push(users, json_utf8(arg));
            json_put(request, "users", json_incref(users));
        } else {
            /* `revoke WHO OBJECT` leaves out the level. */
            bool is_object = action->endpoint == EP_GRANT_DELETE && len == 2 && i == 1
                             && strpbrk(arg, ":*") != NULL;
            json_put_str(request, is_object ? "object" : action->fields[i], arg);
        }
    }
}

static enum err_code
check_options(const struct action *action, const struct opts *opts, struct err *err)
{
    bool any = opt_given(opts, OPT_GROUPS) || opt_given(opts, OPT_ADMIN)
               || opt_given(opts, OPT_NO_ADMIN) || opt_given(opts, OPT_ACCOUNT);
    if (opt_given(opts, OPT_ADMIN) && opt_given(opts, OPT_NO_ADMIN)) {
        return err_set(err, ERR_USAGE, "specify either --admin or --no-admin");
    }
    return any || action->endpoint != EP_USER_UPDATE
               ? ERR_OK
               : err_set(err, ERR_USAGE,
                         "nothing to change: specify --groups, --admin, --no-admin or "
                         "--account");
}

static enum err_code
put_options(const struct opts *opts, json_t *request, struct err *err)
{
    json_put_optional(request, "user", opts->values[OPT_USER]);
    json_put_optional(request, "account", opts->values[OPT_ACCOUNT]);
    json_put_optional(request, "description", opts->values[OPT_MESSAGE]);
    if (opt_given(opts, OPT_READ_ONLY)) {
        json_put_bool(request, "read_only", true);
    }
    if (opt_given(opts, OPT_ADMIN) || opt_given(opts, OPT_NO_ADMIN)) {
        json_put_bool(request, "admin", opt_given(opts, OPT_ADMIN));
    }
    if (opt_given(opts, OPT_GROUPS)) {
        json_t *groups = json_array();
        struct str rest = str_trim(str_from(opts->values[OPT_GROUPS]));
        for (struct str one; rest.len > 0 && str_split_next(&rest, ',', &one);) {
            AUTO_FREE char *name = mem_printf("%.*s", STR_ARG(str_trim(one)));
            json_push(groups, json_utf8(name));
        }
        json_put(request, "groups", groups);
    }
    struct opt_reader reader = { .opts = opts, .err = err };
    if (strcmp(text_or(opts->values[OPT_FOR], ""), "never") == 0) {
        json_put_bool(request, "never_expires", true);
    } else if (opt_given(opts, OPT_FOR)) {
        int64_t lifetime_ms = 0;
        opt_duration_ms(&reader, OPT_FOR, &lifetime_ms);
        json_put_i64(request, "lifetime_ms", lifetime_ms);
    }
    return reader.code;
}

/* A team can be set up before the coordinator has ever run. */
static enum err_code create_home(const struct where *where, struct err *err)
{
    struct store *store = NULL;
    if (where_check_home(where, NULL) != ERR_NOTFOUND) {
        return ERR_OK;
    }
    enum err_code code = where_prepare_home(where, err);
    code = code == ERR_OK ? store_open(where->home, &store, err) : code;
    if (code == ERR_OK) {
        store_close(store);
        output_say("created a new home in '%s'", where->home);
    }
    return code == ERR_LOCKED ? ERR_OK : code; /* another command was faster */
}

/* --create: lets an object be hidden before anything is in it. */
static enum err_code
create_object(const struct where *where, const char *object, struct err *err)
{
    bool is_model = text_has_head(object, "model", ':');
    if ((!is_model && !text_has_head(object, "experiment", ':'))
        || strcmp(strchr(object, ':'), ":*") == 0) {
        return err_set(err, ERR_USAGE, "--create needs experiment:NAME or model:NAME");
    }
    AUTO_JSON json_t *request = json_object_with("name", strchr(object, ':') + 1);
    AUTO_JSON json_t *response = NULL;
    enum err_code code =
        where_track(where, is_model ? EP_MODEL_CREATE : EP_EXPERIMENT_CREATE, request,
                    &response, err);
    return code == ERR_EXISTS ? ERR_OK : code;
}

static enum err_code send_request(const struct action *action,
                                  const struct opts *opts,
                                  json_t *request,
                                  json_t **response_out,
                                  struct err *err)
{
    struct where where;
    enum endpoint_id id = action->endpoint;
    enum err_code code = ERR_OK;
    where_resolve(opts, &where);
    if (!endpoint_get(id)->writes) {
        AUTO_LOOK struct look *look = NULL;
        code = look_open(&where, &look, err);
        return code == ERR_OK ? look_track(look, id, request, response_out, err) : code;
    }
    if (id == EP_USER_CREATE || id == EP_GROUP_ADD || id == EP_TOKEN_CREATE
        || id == EP_GRANT_SET) {
        code = create_home(&where, err);
    }
    if (code == ERR_OK && opt_given(opts, OPT_CREATE)) {
        code = create_object(&where, json_text(request, "object"), err);
    }
    return code == ERR_OK ? where_track(&where, id, request, response_out, err) : code;
}

static void warn_of_approver(const json_t *model, const char *subject)
{
    const json_t *protections = json_object_get(model, "protections");
    for (size_t i = 0; i < json_array_size(protections); i++) {
        const json_t *protection = json_array_get(protections, i);
        const json_t *approvers = json_object_get(protection, "approvers");
        for (size_t k = 0; k < json_array_size(approvers); k++) {
            if (str_eq_nocase_c(
                    str_from(json_string_value(json_array_get(approvers, k))),
                    subject)) {
                output_say(
                    "%s was %s approver for '%s' of model '%s': name others with "
                    "`winnow models protect`",
                    subject, json_array_size(approvers) == 1 ? "the only" : "an",
                    json_text(protection, "target"), json_text(model, "name"));
            }
        }
    }
}

/* Requests may wait for ever for a removed user or group. */
static void
warn_of_protections(const struct opts *opts, const char *name, bool is_group)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *models = NULL;
    AUTO_FREE char *subject =
        mem_printf("%s%s", is_group && name[0] != '@' ? "@" : "", name);
    struct where where;
    struct err err = {};
    where_resolve(opts, &where);
    if (look_open(&where, &look, &err) != ERR_OK) {
        return; /* the caller may have removed themselves */
    }
    AUTO_PAGES struct pages pages = { .endpoint = EP_MODEL_SEARCH,
                                      .member = "registered_models",
                                      .look = look };
    if (pages_init(&pages, opts, NULL, &err) == ERR_OK
        && pages_all(&pages, &models, &err) == ERR_OK) {
        for (size_t i = 0; i < json_array_size(models); i++) {
            warn_of_approver(json_array_get(models, i), subject);
        }
    }
}

static int run_command(const struct verb *verb, const struct opts *opts)
{
    const struct verb *sub = find_subcommand(verb, opts);
    const struct action *action = sub != NULL ? sub->data : verb->data;
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *response = NULL;
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (action == NULL) {
        (void)subcommand_unknown(verb, opts->args[0], &err);
        return output_fail(&err);
    }
    if (sub != NULL && subcommand_check(sub, opts, &err) != ERR_OK) {
        return output_fail(&err);
    }
    put_arguments(action, opts, sub != NULL && opts->args_len > 0, request);
    if (check_options(action, opts, &err) != ERR_OK
        || put_options(opts, request, &err) != ERR_OK
        || output_format_get(opts, &format, &err) != ERR_OK
        || send_request(action, opts, request, &response, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (action->endpoint == EP_USER_DELETE || action->endpoint == EP_GROUP_DELETE) {
        warn_of_protections(opts, json_text(request, "name"),
                            action->endpoint == EP_GROUP_DELETE);
    }
    return access_print(action->endpoint, action->done, response, format);
}

#define COMMAND(name)                                                                  \
    static int cmd_##name(const struct opts *opts)                                     \
    {                                                                                  \
        return run_command(&cli_##name, opts);                                         \
    }
COMMAND(users)
COMMAND(groups)
COMMAND(tokens)
COMMAND(grant)
COMMAND(revoke)
COMMAND(grants)
COMMAND(whoami)

/* clang-format off */
#define ACTION(...) .data = &(const struct action){ .endpoint = __VA_ARGS__ }
#define USER_OPTIONS QUERY_OPTIONS, OPT_GROUPS, OPT_ADMIN, OPT_NO_ADMIN, OPT_ACCOUNT
#define LIFETIME_HELP { OPT_FOR, "lifetime of the token, such as 30d, or never (default 365d)" }

static const struct verb user_subcommands[] = {
    { "users ls", ACTION(EP_USER_LIST), .options = OPTS(QUERY_OPTIONS),
      .summary = "List the users (the default)" },
    { "users add", ACTION(EP_USER_CREATE, { "name" }, "added"),
      .args = "NAME", .args_min = 1, .args_max = 1,
      .options = OPTS(USER_OPTIONS, OPT_FOR), .says = { LIFETIME_HELP },
      .summary = "Add a user, and print a token that is not shown again" },
    { "users set", ACTION(EP_USER_UPDATE, { "name" }, "changed"),
      .args = "NAME", .args_min = 1, .args_max = 1, .options = OPTS(USER_OPTIONS),
      .summary = "Change a user's groups, admin rights or Unix account" },
    { "users rm", ACTION(EP_USER_DELETE, { "name" }, "removed"),
      .args = "NAME", .args_min = 1, .args_max = 1, .options = OPTS(QUERY_OPTIONS),
      .summary = "Revoke a user's tokens, keys and grants; the name is never reused" },
};

const struct verb cli_users = {
    .name = "users", .fn = cmd_users, .args = "[SUBCOMMAND …]", .args_max = 2,
    .options = OPTS(QUERY_OPTIONS), SUBCOMMANDS(user_subcommands),
    .summary = "List, add, change or remove users",
    .text = "New users can read everything that is not hidden, and create experiments and\n"
            "models. Submitting sweeps needs RUN. See `winnow docs guides/teams`.\n",
    .example = "  winnow users add alice --groups lab\n"
               "  winnow users set alice --account alice\n",
};

static const struct verb group_subcommands[] = {
    { "groups ls", ACTION(EP_GROUP_LIST), .options = OPTS(QUERY_OPTIONS),
      .summary = "List the groups (the default)" },
    { "groups add", ACTION(EP_GROUP_ADD, { "name", "users" }, "updated"),
      .args = "GROUP [USER…]", .args_min = 1, .args_max = OPT_ARGS_MAX, .options = OPTS(QUERY_OPTIONS),
      .summary = "Create a group if necessary, and add users to it" },
    { "groups rm-user", ACTION(EP_GROUP_REMOVE_USERS, { "name", "users" }, "updated"),
      .args = "GROUP USER…", .args_min = 2, .args_max = OPT_ARGS_MAX, .options = OPTS(QUERY_OPTIONS),
      .summary = "Remove users from a group" },
    { "groups rm", ACTION(EP_GROUP_DELETE, { "name" }, "removed"),
      .args = "GROUP", .args_min = 1, .args_max = 1, .options = OPTS(QUERY_OPTIONS),
      .summary = "Remove a group and its grants; the name is never reused" },
};

const struct verb cli_groups = {
    .name = "groups", .fn = cmd_groups, .args = "[SUBCOMMAND …]", .args_max = OPT_ARGS_MAX,
    .options = OPTS(QUERY_OPTIONS), SUBCOMMANDS(group_subcommands),
    .summary = "List, add, change or remove groups of users",
    .example = "  winnow groups add leads alice bob\n",
};

static const struct verb token_subcommands[] = {
    { "tokens ls", ACTION(EP_TOKEN_LIST), .options = OPTS(QUERY_OPTIONS),
      .summary = "List the tokens (the default)" },
    { "tokens create", ACTION(EP_TOKEN_CREATE, .done = "created"),
      .options = OPTS(QUERY_OPTIONS, OPT_USER, OPT_READ_ONLY, OPT_FOR, OPT_MESSAGE),
      .says = { LIFETIME_HELP, { OPT_MESSAGE, "description of the token" } },
      .summary = "Print a new token, which is not shown again",
      .text = "A read-only token without --user reads what `everybody` may read. It needs no\n"
              "users, and works immediately on a running coordinator.\n" },
    { "tokens expire", ACTION(EP_TOKEN_EXPIRE, { "id" }, "changed"),
      .args = "ID", .args_min = 1, .args_max = 1, .options = OPTS(QUERY_OPTIONS, OPT_FOR),
      .says = { { OPT_FOR, "remaining lifetime of the token, such as 1h" } },
      .summary = "Let a token expire now, or after the time given with --for" },
    { "tokens revoke", ACTION(EP_TOKEN_REVOKE, { "id" }, "revoked"),
      .args = "ID", .args_min = 1, .args_max = 1, .options = OPTS(QUERY_OPTIONS),
      .summary = "Revoke a token" },
};

const struct verb cli_tokens = {
    .name = "tokens", .fn = cmd_tokens, .args = "[SUBCOMMAND …]", .args_max = 2,
    .options = OPTS(QUERY_OPTIONS), SUBCOMMANDS(token_subcommands),
    .summary = "List, create, expire or revoke HTTP tokens",
    .example = "  winnow tokens create --read-only -m 'status screen'\n"
               "  winnow tokens create --user alice --for 30d\n",
};

const struct verb cli_grant = {
    .name = "grant", .fn = cmd_grant, .args = "WHO LEVEL [OBJECT]", .args_min = 2,
    .args_max = 3, .options = OPTS(QUERY_OPTIONS, OPT_CREATE),
    ACTION(EP_GRANT_SET, { "subject", "level", "object" }, "granted"),
    .summary = "Set a permission on an experiment or model",
    .text = "WHO is a user, @GROUP or everybody. LEVEL is NO_PERMISSIONS, READ, EDIT or\n"
            "MANAGE. OBJECT is experiment:NAME, model:NAME, 'experiment:*', 'model:*' or '*'.\n"
            "A user's own grant counts first, then the highest of the user's groups, then\n"
            "that of everybody, which is READ by default.\n\n"
            "The level RUN is the separate right to submit sweeps, and so to run code on\n"
            "agents. It also needs EDIT on the experiment. Without OBJECT it applies to all\n"
            "experiments.\n",
    .example = "  winnow grant @lab EDIT experiment:vision\n"
               "  winnow grant @lab RUN\n"
               "  winnow grant everybody NO_PERMISSIONS model:salaries\n",
};

const struct verb cli_revoke = {
    .name = "revoke", .fn = cmd_revoke, .args = "WHO [LEVEL] [OBJECT]", .args_min = 2,
    .args_max = 3, .options = OPTS(QUERY_OPTIONS),
    ACTION(EP_GRANT_DELETE, { "subject", "level", "object" }, "revoked"),
    .summary = "Remove a grant",
    .text = "Other grants and the default then apply. To deny access, grant NO_PERMISSIONS.\n"
            "RUN is revoked only if it is given as LEVEL.\n",
    .example = "  winnow revoke @lab experiment:vision\n"
               "  winnow revoke alice RUN\n",
};

const struct verb cli_grants = {
    .name = "grants", .fn = cmd_grants, .args = "[OBJECT]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS),
    ACTION(EP_GRANT_LIST, .fields = { "object" }),
    .summary = "List grants",
    .text = "Lists the grants on objects that you manage, and those that apply to you.\n",
    .example = "  winnow grants experiment:vision\n",
};

const struct verb cli_whoami = {
    .name = "whoami", .fn = cmd_whoami, .args = "[OBJECT]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, OPT_USER),
    .says = { { OPT_USER, "show the permissions of this user (admins only)" } },
    ACTION(EP_WHOAMI, .fields = { "object" }),
    .summary = "Show your identity and effective permissions",
    .example = "  winnow whoami --connect tcp://lab:5570 --key alice.key\n"
               "  winnow whoami --user alice model:digits\n",
};
/* clang-format on */
