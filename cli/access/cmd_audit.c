/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_audit.c – `winnow audit`. */

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "cli/io/pages.h"

#define OUTPUT_BYTES_MAX ((size_t)1024 * 1024 * 1024)

static const struct output_column columns[] = {
    { "id", "id", OUTPUT_TEXT },
    { "time", "time", OUTPUT_TIME },
    { "user", "user", OUTPUT_TEXT },
    { "user_kind", "as", OUTPUT_TEXT },
    { "claimed_user", "unverified", OUTPUT_TEXT },
    { "action", "action", OUTPUT_TEXT },
    { "object", "object", OUTPUT_TEXT },
    { "version", "version", OUTPUT_TEXT },
    { "details", "details", OUTPUT_TEXT },
};

/* A date, a time, or a duration before now. */
static enum err_code
put_time(const struct opts *opts, enum opt_id id, json_t *request, struct err *err)
{
    const char *text = opts->values[id];
    struct wall time = {};
    int64_t ago_ms = 0;
    if (text == NULL) {
        return ERR_OK;
    }
    AUTO_FREE char *midnight = mem_printf("%sT00:00:00", text);
    if (num_parse_duration_ms(str_from(text), &ago_ms) == ERR_OK) {
        time = wall_add_ms(clock_wall(), -ago_ms);
    } else if (!wall_parse_iso(str_from(text), &time)
               && !wall_parse_iso(str_from(midnight), &time)) {
        return err_set(err, ERR_USAGE,
                       "%s: expected a time such as 7d, 2026-01-31 or "
                       "2026-01-31T12:00:00, not '%.60s'",
                       opt_name(id), text);
    }
    json_put_i64(request, id == OPT_SINCE ? "since" : "until", time.ms);
    return ERR_OK;
}

static enum err_code
put_filters(const struct opts *opts, json_t *request, struct err *err)
{
    const char *object = opts->args_len > 0 ? opts->args[0] : NULL;
    if (object != NULL && strpbrk(object, ":*") == NULL) {
        return err_set(
            err, ERR_USAGE,
            "'%.60s' needs its kind, as in model:NAME, sweep:NAME or user:NAME",
            object);
    }
    json_put_optional(request, "object", object);
    json_put_optional(request, "user", opts->values[OPT_USER]);
    json_put_optional(request, "action", opts->values[OPT_ACTION]);
    enum err_code code = put_time(opts, OPT_SINCE, request, err);
    return code == ERR_OK ? put_time(opts, OPT_UNTIL, request, err) : code;
}

/* Replaces the details by "key=value …", without what other columns show. */
static void flatten_details(json_t *entry)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    const char *object = strchr(json_text(entry, "object"), ':');
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(json_object_get(entry, "details"), key, value)
    {
        AUTO_FREE char *shown = json_is_string(value)
                                    ? mem_strdup(json_string_value(value))
                                    : json_dump_line(value);
        bool is_name = strcmp(key, "name") == 0 && object != NULL
                       && strcmp(shown, object + 1) == 0;
        if (!is_name && strcmp(key, "version") != 0 && strcmp(key, "object") != 0) {
            strbuf_addf(&text, "%s%s=%s", text.len > 0 ? " " : "", key, shown);
        }
    }
    json_put_str(entry, "details", strbuf_cstr(&text));
}

static int cmd_audit(const struct opts *opts)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_PAGES struct pages pages = { .endpoint = EP_AUDIT_LIST, .member = "entries" };
    AUTO_JSON json_t *rows = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_BYTES_MAX);
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    struct where where;
    where_resolve(opts, &where);
    if (output_format_get(opts, &format, &err) != ERR_OK
        || pages_init(&pages, opts, NULL, &err) != ERR_OK
        || put_filters(opts, pages.args, &err) != ERR_OK
        || look_open(&where, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    pages.look = look;
    if (pages_all(&pages, &rows, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format == OUTPUT_TABLE && json_array_size(rows) == 0) {
        output_say("no entries match");
        return 0;
    }
    for (size_t i = 0; format == OUTPUT_TABLE && i < json_array_size(rows); i++) {
        flatten_details(json_array_get(rows, i));
    }
    output_rows(rows, columns, ARRAY_LEN(columns), format, output_width(), &out);
    return output_flush_as(&out, format);
}

/* clang-format off */
const struct verb cli_audit = {
    .name = "audit", .fn = cmd_audit, .args = "[OBJECT]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, OPT_USER, OPT_ACTION, OPT_SINCE, OPT_UNTIL, OPT_LIMIT, OPT_PAGE),
    .says = { { OPT_USER, "only changes by this verified user" } },
    .summary = "Show who changed what, newest first",
    .text = "Lists changes of the registry, users, tokens and grants, deletions, and the\n"
            "control of sweeps, as far as you may read their objects. OBJECT is model:NAME,\n"
            "sweep:NAME, experiment:NAME, user:NAME and so on, and may contain '*'.\n"
            "See `winnow docs guides/teams`.\n",
    .example = "  winnow audit model:digits\n"
               "  winnow audit --user alice --action 'sweeps/*' --since 7d\n",
};
/* clang-format on */
