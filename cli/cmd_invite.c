/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_invite.c – `winnow invite`: a token for agents of other machines.
 * Owns the usual length and number. Knows the keys folder of a home, and what a running
 * coordinator says of its address. Does not know who joins. */
#include "cli/io/cmd.h"

#include "agent/join/invite.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/times.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "proto/invites.h"
#include "proto/join_token.h"
#include "proto/keys.h"
#include "proto/places.h"

#define FOR_MS_DEFAULT ((int64_t)3600 * MS_PER_S)
#define USES_DEFAULT   100u

static enum err_code make_token(const char *keys_dir,
                                const char *places,
                                struct join_token *out,
                                struct err *err)
{
    struct keys_coordinator keys;
    enum err_code code = keys_load_coordinator(keys_dir, &keys, err);
    if (code == ERR_OK) {
        code = join_token_make(keys.public_key, places, out, err);
        keys_wipe_coordinator(&keys);
    }
    return code;
}

enum err_code
invite_print(const struct invite_wish *wish, struct strbuf *out, struct err *err)
{
    AUTO_FREE char *places = NULL;
    AUTO_FREE char *dir = fsx_path_join(wish->home, "keys");
    char span[NUM_TEXT_SIZE];
    struct join_token token;
    struct keys_agent keys;
    int64_t now_ms = clock_wall().ms;
    struct invite invite = {
        .made_ms = now_ms,
        .ends_ms =
            num_add_sat_i64(now_ms, wish->for_ms > 0 ? wish->for_ms : FOR_MS_DEFAULT),
        .uses = wish->uses > 0 ? wish->uses : USES_DEFAULT,
    };
    enum err_code code = places_find(wish->endpoint, wish->address, &places, err);
    if (code == ERR_OK) {
        code = make_token(dir, places, &token, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    join_token_keys(&token, &keys);
    memcpy(invite.public_key, keys.public_key, sizeof invite.public_key);
    keys_wipe_agent(&keys);
    code = invites_add(dir, &invite, err);
    if (code == ERR_OK) {
        AUTO_FREE char *word = join_token_print(&token);
        num_format_duration_ms(invite.ends_ms - now_ms, span);
        strbuf_addf(out, "winnow agent --join %s\n", word);
        output_say(
            "for %s this line starts agents on machines that reach %s, up to %llu",
            span, places, (unsigned long long)invite.uses);
    }
    return code;
}

/* Where the coordinator of the home listens for holders of keys. */
static enum err_code
ask_endpoint(const struct where *where, json_t **out, struct err *err)
{
    bool keys = false;
    enum err_code code = where_request(where, "ping", NULL, out, err);
    if (code == ERR_CLOSED) {
        return err_set(err, ERR_CLOSED,
                       "no coordinator holds '%s': start it with `winnow coordinator "
                       "--invite`",
                       where->home);
    }
    if (code != ERR_OK) {
        return code;
    }
    struct json_reader r = json_reader(*out, err);
    json_read_opt_bool(&r, "keys", &keys);
    if (json_text(*out, "listen")[0] == '\0') {
        return err_set(
            err, ERR_STATE,
            "this coordinator is of an older version, or listens on no port: "
            "start it again with --invite");
    }
    return keys ? ERR_OK
                : err_set(err, ERR_STATE,
                          "this coordinator uses no keys, so that only this machine "
                          "reaches it: start it again with --invite");
}

int cmd_invite(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *answer = NULL;
    struct where where;
    struct err err = { 0 };
    where_resolve_home(opts, &where);
    struct invite_wish wish = { .home = where.home,
                                .address = opts->values[OPT_ADDRESS] };
    struct opt_reader r = { .opts = opts, .err = &err };
    opt_duration_ms(&r, OPT_FOR, &wish.for_ms);
    opt_u32(&r, OPT_USES, 1, &wish.uses);
    if (r.code != ERR_OK || ask_endpoint(&where, &answer, &err) != ERR_OK) {
        return output_fail(&err);
    }
    wish.endpoint = json_text(answer, "listen");
    return invite_print(&wish, &out, &err) == ERR_OK ? output_flush(&out)
                                                     : output_fail(&err);
}
