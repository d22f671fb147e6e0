/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_invite.c – `winnow invite`: prints a join token for agents on other machines. */
#include "cli/io/io.h"

#include <unistd.h>

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "proto/invites.h"

/* Pings the coordinator, which must listen on TCP with key authentication. */
static enum err_code
query_endpoint(const struct where *where, json_t **out, struct err *err)
{
    bool keys = false;
    enum err_code code = where_request(where, "ping", NULL, out, err);
    if (code == ERR_CLOSED && where->connect == NULL) {
        return err_set(err, ERR_CLOSED,
                       "no coordinator is running in '%s': start one with `winnow "
                       "coordinator --invite`",
                       where->home);
    }
    if (code != ERR_OK) {
        return code;
    }
    struct json_reader r = json_reader(*out, err);
    json_read_opt_bool(&r, "keys", &keys);
    if (json_text(*out, "listen")[0] == '\0') {
        return err_set(err, ERR_STATE,
                       "this coordinator has no TCP port: restart it with --invite");
    }
    return keys ? ERR_OK
                : err_set(err, ERR_STATE,
                          "this coordinator runs without authentication, so only this "
                          "machine can reach it: restart it with --invite");
}

/* The coordinator checks the caller's rights, and creates the token. */
static int invite_remotely(const struct where *where,
                           const struct invite_request *invite)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    struct err err = {};
    json_put_optional(args, "user", invite->user);
    json_put_optional(args, "address", invite->address);
    json_put_i64(args, "for_ms", invite->for_ms);
    json_put_i64(args, "uses", invite->uses);
    if (where_request(where, "invite", args, &response, &err) != ERR_OK) {
        return output_fail(&err);
    }
    output_say("%s", json_text(response, "note"));
    strbuf_adds(&out, json_text(response, "command"));
    return output_flush(&out);
}

static int cmd_invite(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf note = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *response = NULL;
    struct where where;
    struct err err = {};
    where_resolve_home(opts, &where);
    bool is_owner = access(where.home, W_OK) == 0;
    if (opts->values[OPT_CONNECT] != NULL || !is_owner) {
        where_resolve(opts, &where);
    }
    struct invite_request invite = { .home = where.home,
                                     .address = opts->values[OPT_ADDRESS],
                                     .user = opts->values[OPT_USER] };
    struct opt_reader r = { .opts = opts, .err = &err };
    opt_duration_ms(&r, OPT_FOR, &invite.for_ms);
    opt_u32(&r, OPT_USES, 1, &invite.uses);
    if (r.code != ERR_OK || query_endpoint(&where, &response, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (where.connect != NULL || !is_owner || invite.user != NULL) {
        return invite_remotely(&where, &invite);
    }
    invite.endpoint = json_text(response, "listen");
    if (invite_create(&invite, &out, &note, &err) != ERR_OK) {
        return output_fail(&err);
    }
    output_say("%s", strbuf_cstr(&note));
    return output_flush(&out);
}

/* clang-format off */
const struct verb cli_invite = {
    .name = "invite", .fn = cmd_invite,
    .options = OPTS(OPT_HOME, OPT_CONNECT, OPT_KEY, OPT_FOR, OPT_USES, OPT_ADDRESS, OPT_USER),
    .summary = "Print a command that adds another machine as an agent",
    .text = "The printed command contains a token with the coordinator's addresses, its\n"
            "public key and a secret. The token expires after --for, or when --uses agents\n"
            "have joined. Each agent receives its own key, which stays valid after that and\n"
            "only lets it work as an agent. Agents that a user invites, or an admin with\n"
            "--user, run only that user's sweeps.\n",
    .example = "  winnow invite --home lab\n"
               "  winnow invite --for 3d --uses 1000\n"
               "  winnow invite --address lab.example.org:15570\n",
};
/* clang-format on */
