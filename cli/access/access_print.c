/* SPDX-License-Identifier: Apache-2.0 */
/* access_print.c – tables and messages for users, groups, tokens and grants. */
#include "cli/access/access_print.h"

#include <string.h>

#include "base/json_reader.h"
#include "cli/io/output.h"

#define OUTPUT_BYTES_MAX ((size_t)256 * 1024 * 1024)
/* Users who are named when other grants outweigh a change. */
#define EXCEPTIONS_SHOWN_MAX 10

/* clang-format off */
#define TEXT(name) { name, name, OUTPUT_TEXT }
#define TIME(name) { name "_time", name, OUTPUT_TIME }
static const struct {
    const char *key; /* of the rows in a response */
    size_t len;
    struct output_column columns[8];
} tables[] = {
    { "users", 5, { TEXT("name"), TEXT("admin"), TEXT("groups"), TEXT("account"), TIME("created") } },
    { "groups", 3, { TEXT("name"), TEXT("users"), TIME("created") } },
    { "tokens", 8, { TEXT("id"), TEXT("user"), TEXT("read_only"), TEXT("state"), TIME("expires"),
                     TIME("created"), TEXT("created_by"), TEXT("description") } },
    { "grants", 3, { TEXT("object"), TEXT("subject"), TEXT("level") } },
    { "permissions", 3, { TEXT("object"), TEXT("level"), TEXT("actions") } },
};
/* clang-format on */

/* Tables have no lists: replaces those of an object by text, and null by nothing. */
static void join_lists(json_t *object)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(object, key, value)
    {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_BYTES_MAX);
        for (size_t i = 0; i < json_array_size(value); i++) {
            strbuf_addf(&text, "%s%s", i > 0 ? "," : "",
                        json_string_value(json_array_get(value, i)));
        }
        if (json_is_array(value) || json_is_null(value)) {
            json_put_str(object, key, strbuf_cstr(&text));
        }
    }
}

/* Appends the first list of the response that has a table. */
static void add_table(json_t *response, enum output_format format, struct strbuf *out)
{
    size_t at = 0;
    while (at + 1 < ARRAY_LEN(tables)
           && !json_is_array(json_object_get(response, tables[at].key))) {
        at++;
    }
    json_t *rows = json_object_get(response, tables[at].key);
    for (size_t i = 0; format != OUTPUT_JSON && i < json_array_size(rows); i++) {
        join_lists(json_array_get(rows, i));
    }
    if (format == OUTPUT_TABLE && json_array_size(rows) == 0) {
        output_say("no %s", tables[at].key);
        return;
    }
    output_rows(rows, tables[at].columns, tables[at].len, format, output_width(), out);
}

static void add_identity(json_t *response, struct strbuf *out)
{
    AUTO_JSON json_t *head = json_object();
    const char *keys[] = { "name",   "kind",   "admin", "read_only",
                           "groups", "object", "level", "actions" };
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        json_copy_member(response, keys[i], head, keys[i]);
    }
    join_lists(head);
    output_object(head, OUTPUT_TABLE, out);
    json_object_del(response, "groups");
    if (json_object_get(response, "permissions") != NULL) {
        strbuf_addc(out, '\n');
        add_table(response, OUTPUT_TABLE, out);
    }
}

/* "token 3 (expires 2027-01-31 12:00:00 UTC)" */
static void describe_token(const json_t *token, struct strbuf *out)
{
    const json_t *expires = json_object_get(token, "expires_time");
    const char *state = json_text(token, "state");
    strbuf_addf(out, "%stoken %lld (",
                json_flag(token, "read_only") ? "read-only " : "",
                (long long)json_int(token, "id"));
    if (strcmp(state, "active") != 0) {
        strbuf_adds(out, state);
    } else if (json_is_integer(expires)) {
        strbuf_adds(out, "expires ");
        output_cell_as(expires, OUTPUT_TIME, out);
        strbuf_adds(out, " UTC");
    } else {
        strbuf_adds(out, "never expires");
    }
    strbuf_addc(out, ')');
}

static void add_change(const char *done, const json_t *response, struct strbuf *out)
{
    const json_t *grants = json_object_get(response, "grants");
    const json_t *user = json_object_get(response, "user");
    const json_t *token = json_object_get(response, "token");
    for (size_t i = 0; i < json_array_size(grants); i++) {
        const json_t *grant = json_array_get(grants, i);
        strbuf_addf(out, "%s %s on ", done,
                    json_str(grant, "level") != NULL ? json_str(grant, "level")
                                                     : "the grant");
        output_clean(json_text(grant, "object"), out);
        strbuf_addf(out, " for %s\n", json_text(grant, "subject"));
    }
    if (grants != NULL) {
        return;
    }
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const json_t *named = user != NULL ? user : json_object_get(response, "group");
    strbuf_addf(&line, "%s ", done);
    if (named != NULL) {
        strbuf_addf(&line, "%s '%s'%s", user != NULL ? "user" : "group",
                    json_text(named, "name"), token != NULL ? " with " : "");
    }
    if (token != NULL) {
        describe_token(token, &line);
    }
    /* Only the secret goes to stdout, so that scripts can capture it. */
    const char *secret = json_str(response, "secret");
    if (secret != NULL) {
        output_say("%s; the token is shown only once", strbuf_cstr(&line));
    }
    strbuf_addf(out, "%s\n", secret != NULL ? secret : strbuf_cstr(&line));
}

static void print_warnings(enum endpoint_id id, const json_t *response)
{
    const json_t *exceptions = json_object_get(response, "exceptions");
    size_t len = json_array_size(exceptions);
    const json_t *grant = json_array_get(json_object_get(response, "grants"), 0);
    bool is_run = strcmp(json_text(grant, "level"), "RUN") == 0;
    for (size_t i = 0; i < len && i < EXCEPTIONS_SHOWN_MAX; i++) {
        const json_t *row = json_array_get(exceptions, i);
        output_say("%s has %s on %s%s", json_text(row, "user"),
                   is_run && json_flag(row, "run") ? "RUN" : json_text(row, "level"),
                   json_text(row, "object"),
                   is_run && !json_flag(row, "run")
                       ? ", and needs EDIT to submit sweeps there"
                       : " through another grant, the default or admin rights");
    }
    if (len > EXCEPTIONS_SHOWN_MAX) {
        output_say("the same applies in %zu more cases", len - EXCEPTIONS_SHOWN_MAX);
    }
    int64_t sweeps = json_int(json_object_get(response, "user"), "active_sweeps");
    if (id == EP_USER_DELETE && sweeps > 0) {
        output_say("the user's running or paused sweeps (%lld) are not stopped; see "
                   "`winnow ls` and `winnow stop`",
                   (long long)sweeps);
    }
}

int access_print(enum endpoint_id id,
                 const char *done,
                 json_t *response,
                 enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_BYTES_MAX);
    if (done == NULL && id != EP_WHOAMI) {
        add_table(response, format, &out);
    } else if (format != OUTPUT_TABLE) {
        output_object(response, format, &out);
    } else if (id == EP_WHOAMI) {
        add_identity(response, &out);
    } else {
        add_change(done, response, &out);
    }
    int status = output_flush_as(&out, format);
    print_warnings(id, response);
    return status;
}
