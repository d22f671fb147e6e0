/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_keygen.c – `winnow keygen`: a key pair for an agent or a client.
 * Knows the keys folder of a home. Does not know what the keys are used for. */
#include "cli/io/io.h"

#include <string.h>
#include <strings.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "client/connection/connection.h"
#include "proto/addresses.h"
#include "proto/keys.h"

static enum err_code
list_users(const struct where *where, json_t **out, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *request = json_object();
    enum err_code code = look_open(where, &look, err);
    return code == ERR_OK ? look_track(look, EP_USER_LIST, request, out, err) : code;
}

/* The user whom --user or else the key's name specifies, borrowed from `users`; "" for
 * none. */
static enum err_code find_user(const struct opts *opts,
                               const json_t *users,
                               const char **out,
                               struct err *err)
{
    const char *name = opts->args[0];
    const char *wanted = opt_given(opts, OPT_USER) ? opts->values[OPT_USER] : name;
    *out = "";
    for (size_t i = 0; i < json_array_size(users); i++) {
        const char *user = json_text(json_array_get(users, i), "name");
        if (strcasecmp(user, name) == 0
            && (strcmp(user, name) != 0 || strcmp(user, wanted) != 0)) {
            return err_set(
                err, ERR_INVALID,
                "key '%s' would be mistaken for user '%s': choose another name", name,
                user);
        }
        *out = strcmp(user, wanted) == 0 ? user : *out;
    }
    return (*out)[0] == '\0' && opt_given(opts, OPT_USER) ? err_set(
               err, ERR_NOTFOUND, "no user '%.100s'; `winnow users` lists them", wanted)
                                                          : ERR_OK;
}

/* With the coordinator's address, the key file is also an access file. */
static void
explain_user_key(const struct where *where, const char *file, const char *user)
{
    AUTO_JSON json_t *ping = NULL;
    struct keys_agent keys;
    IGNORE_ERR(where_request(where, "ping", NULL, &ping, NULL),
               "it need not be running");
    AUTO_FREE char *endpoint = host_connect_address(json_str(ping, "listen"));
    bool has_address = endpoint != NULL && endpoint[0] != '\0'
                       && keys_load_agent(file, &keys, NULL) == ERR_OK
                       && access_save(file, endpoint, &keys, NULL) == ERR_OK;
    keys_wipe_agent(&keys);
    if (has_address) {
        output_say("give this file to %s to save as ~/" ACCESS_FILE " with mode 600; "
                   "commands below that directory then use the coordinator at %s",
                   user, endpoint);
    } else {
        output_say("give this file to %s to save with mode 600, and to set "
                   "WINNOW_KEY=FILE and WINNOW_CONNECT=tcp://HOST:PORT",
                   user);
    }
    if (ping != NULL && !json_is_true(json_object_get(ping, "keys"))) {
        output_say("restart the coordinator, which was started without keys");
    }
}

static int cmd_keygen(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *response = NULL;
    const char *name = opts->args[0];
    const char *user = "";
    struct where where;
    struct err err = {};
    where_resolve_home(opts, &where);
    AUTO_FREE char *dir = fsx_path_join(where.home, "keys");
    AUTO_FREE char *file = mem_printf("%s/%s.key", dir, name);
    if (list_users(&where, &response, &err) != ERR_OK && opt_given(opts, OPT_USER)) {
        return output_fail(&err);
    }
    const json_t *users = json_object_get(response, "users");
    if (keys_name_check(name, &err) != ERR_OK
        || find_user(opts, users, &user, &err) != ERR_OK
        || keys_generate_for(dir, name, user, &err) != ERR_OK) {
        return output_fail(&err);
    }
    strbuf_addf(&out, "%s\n", file);
    if (user[0] != '\0') {
        explain_user_key(&where, file, user);
    } else if (json_array_size(users) > 0) {
        output_say("warning: '%s' is not a user, so no permissions limit this key; use "
                   "--user for a colleague, or winnow invite for an agent",
                   name);
    } else {
        output_say(
            "copy this file to '%s' and run: winnow agent --connect tcp://HOST:PORT "
            "--key %s.key",
            name, name);
    }
    return output_flush_as(&out, OUTPUT_TSV);
}

/* clang-format off */
const struct verb cli_keygen = {
    .name = "keygen", .fn = cmd_keygen, .args = "NAME", .args_min = 1, .args_max = 1,
    .options = OPTS(OPT_HOME, OPT_USER),
    .says = { { OPT_USER, "the user whose permissions the key has (default: the user called NAME)" } },
    .summary = "Create an authentication key for an agent or client",
    .text = "Prints the path of the key file to copy to the other machine or user. The first\n"
            "key also creates the coordinator's key pair. From the coordinator's next start,\n"
            "every TCP connection requires a key. A key without a user has access to\n"
            "everything except administration. To revoke a key, delete\n"
            "HOME/keys/agents/NAME.pub.\n",
    .example = "  winnow keygen node7 --home lab\n"
               "  winnow keygen alice-laptop --user alice --home lab\n",
};
/* clang-format on */
