/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_webhooks.c – `winnow webhooks`. */

#include "base/base.h"
#include "base/json_reader.h"
#include "cli/io/io.h"
#include "cli/io/output.h"

static const struct subcommand {
    const char *name;
    enum endpoint_id endpoint;
    size_t args_len;
} subcommands[] = { { "ls", EP_WEBHOOK_LIST, 0 },
                    { "add", EP_WEBHOOK_CREATE, 2 },
                    { "rm", EP_WEBHOOK_DELETE, 1 },
                    { "skip", EP_WEBHOOK_SKIP, 1 } };

static const struct output_column columns[] = {
    { "name", "name", OUTPUT_TEXT },       { "url", "url", OUTPUT_TEXT },
    { "actions", "actions", OUTPUT_TEXT }, { "model", "model", OUTPUT_TEXT },
    { "pending", "pending", OUTPUT_TEXT }, { "error", "error", OUTPUT_TEXT },
};

/* EP_NR: the arguments fit no subcommand. */
static enum endpoint_id endpoint_of(const struct opts *opts)
{
    for (size_t i = 0; i < ARRAY_LEN(subcommands); i++) {
        if (opts->args_len == subcommands[i].args_len + 1
            && strcmp(opts->args[0], subcommands[i].name) == 0) {
            return subcommands[i].endpoint;
        }
    }
    return opts->args_len == 0 ? EP_WEBHOOK_LIST : EP_NR;
}

static enum err_code send_request(const struct opts *opts,
                                  enum endpoint_id id,
                                  json_t **out,
                                  struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_LOOK struct look *look = NULL;
    struct where where;
    bool has_filter = opt_given(opts, OPT_ACTION) || opt_given(opts, OPT_OF_MODEL);
    if (id == EP_NR || (has_filter && id != EP_WEBHOOK_CREATE)) {
        return err_set(err, ERR_USAGE,
                       "expected: winnow webhooks ls, add NAME URL [--action …] "
                       "[--model …], rm NAME or skip NAME");
    }
    where_resolve(opts, &where);
    if (id == EP_WEBHOOK_LIST) {
        enum err_code code = look_open(&where, &look, err);
        return code == ERR_OK ? look_track(look, id, request, out, err) : code;
    }
    json_put_str(request, "name", opts->args[1]);
    json_put_optional(request, "url", opts->args_len > 2 ? opts->args[2] : NULL);
    json_put_optional(request, "model", opts->values[OPT_OF_MODEL]);
    if (opt_given(opts, OPT_ACTION)) {
        json_t *actions = json_array();
        struct str rest = str_from(opts->values[OPT_ACTION]);
        for (struct str one; str_split_next(&rest, ',', &one);) {
            AUTO_FREE char *action = mem_printf("%.*s", STR_ARG(str_trim(one)));
            json_push(actions, json_utf8(action));
        }
        json_put(request, "actions", actions);
    }
    return where_track(&where, id, request, out, err);
}

static int cmd_webhooks(const struct opts *opts)
{
    AUTO_JSON json_t *response = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(JSON_BYTES_MAX);
    enum output_format format = OUTPUT_TABLE;
    enum endpoint_id id = endpoint_of(opts);
    struct err err = { 0 };
    if (output_format_get(opts, &format, &err) != ERR_OK
        || send_request(opts, id, &response, &err) != ERR_OK) {
        return output_fail(&err);
    }
    const json_t *rows = json_object_get(response, "webhooks");
    if (id == EP_WEBHOOK_LIST && format == OUTPUT_TABLE && json_array_size(rows) == 0) {
        output_say("no webhooks");
    } else if (id == EP_WEBHOOK_LIST) {
        output_rows(rows, columns, ARRAY_LEN(columns), format, output_width(), &out);
    } else if (format != OUTPUT_TABLE) {
        output_object(response, format, &out);
    } else if (id == EP_WEBHOOK_CREATE) {
        output_say("added webhook '%s'; its signing secret is shown only once",
                   opts->args[1]);
        strbuf_addf(&out, "%s\n", json_text(response, "secret"));
    } else if (id == EP_WEBHOOK_SKIP) {
        strbuf_addf(&out, "skipped entry %lld\n",
                    (long long)json_int(response, "skipped"));
    } else {
        strbuf_addf(&out, "removed webhook '%s'\n", opts->args[1]);
    }
    return output_flush_as(&out, format);
}

/* clang-format off */
const struct verb cli_webhooks = {
    .name = "webhooks", .fn = cmd_webhooks, .args = "[COMMAND …]", .args_max = 3,
    .options = OPTS(QUERY_OPTIONS, OPT_ACTION, OPT_OF_MODEL),
    .says = { { OPT_ACTION, "deliver only these actions, separated by commas" } },
    .summary = "List, add or remove webhooks for registry changes",
    .text = "  ls             list the webhooks and their pending deliveries (the default)\n"
            "  add NAME URL   add a webhook, and print its signing secret once\n"
            "  rm NAME        remove a webhook and its pending deliveries\n"
            "  skip NAME      give up the oldest pending delivery\n\n"
            "The coordinator posts each change in order, and retries until it is accepted.\n"
            "Only admins may use this command. See docs/guides/teams.md.\n",
    .example = "  winnow webhooks add deploy https://ci.example.org/hook --model digits\n",
};
/* clang-format on */
