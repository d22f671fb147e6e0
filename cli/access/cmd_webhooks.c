/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_webhooks.c – `winnow webhooks`. */

#include "base/base.h"
#include "base/json_reader.h"
#include "cli/io/io.h"
#include "cli/io/output.h"

static const struct output_column columns[] = {
    { "name", "name", OUTPUT_TEXT },       { "url", "url", OUTPUT_TEXT },
    { "actions", "actions", OUTPUT_TEXT }, { "model", "model", OUTPUT_TEXT },
    { "pending", "pending", OUTPUT_TEXT }, { "error", "error", OUTPUT_TEXT },
};

static enum err_code send_request(const struct opts *opts,
                                  enum endpoint_id id,
                                  json_t **out,
                                  struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_LOOK struct look *look = NULL;
    struct where where;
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
    const char *name = opts->args_len > 0 ? opts->args[0] : "ls";
    const struct verb *sub = subcommand_find(&cli_webhooks, name);
    struct err err = {};
    if (sub == NULL) {
        (void)subcommand_unknown(&cli_webhooks, name, &err);
        return output_fail(&err);
    }
    enum endpoint_id id = *(const enum endpoint_id *)sub->data;
    if (subcommand_check(sub, opts, &err) != ERR_OK
        || output_format_get(opts, &format, &err) != ERR_OK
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
#define ENDPOINT(id) .data = &(const enum endpoint_id){ id }

static const struct verb subcommands[] = {
    { "webhooks ls", ENDPOINT(EP_WEBHOOK_LIST), .options = OPTS(QUERY_OPTIONS),
      .summary = "List the webhooks and their pending deliveries (the default)" },
    { "webhooks add", ENDPOINT(EP_WEBHOOK_CREATE), .args = "NAME URL", .args_min = 2,
      .args_max = 2, .options = OPTS(QUERY_OPTIONS, OPT_ACTION, OPT_OF_MODEL),
      .says = { { OPT_ACTION, "deliver only these actions, separated by commas" } },
      .summary = "Add a webhook, and print its signing secret once" },
    { "webhooks rm", ENDPOINT(EP_WEBHOOK_DELETE), .args = "NAME", .args_min = 1,
      .args_max = 1, .options = OPTS(QUERY_OPTIONS),
      .summary = "Remove a webhook and its pending deliveries" },
    { "webhooks skip", ENDPOINT(EP_WEBHOOK_SKIP), .args = "NAME", .args_min = 1,
      .args_max = 1, .options = OPTS(QUERY_OPTIONS),
      .summary = "Discard a webhook's oldest pending delivery" },
};

const struct verb cli_webhooks = {
    .name = "webhooks", .fn = cmd_webhooks, .args = "[SUBCOMMAND …]", .args_max = 3,
    .options = OPTS(QUERY_OPTIONS), SUBCOMMANDS(subcommands),
    .summary = "List, add or remove webhooks for registry changes",
    .text = "The coordinator posts each change in order, and retries until it is accepted.\n"
            "Only admins may use this command. See `winnow docs guides/teams`.\n",
    .example = "  winnow webhooks add deploy https://ci.example.org/hook --model digits\n",
};
/* clang-format on */
