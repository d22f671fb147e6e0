/* SPDX-License-Identifier: Apache-2.0 */
/* chat.c – makes text inert for Slack, Discord, Mattermost, Google Chat, Teams and
 * ntfy.
 *
 * The services have no escape in common, and a proxy or a self-hosted server hides
 * which one a URL leads to. So all get the same text, in which a zero-width space
 * interrupts each construct. */
#include "core/notify/notify.h"

#include "base/ascii.h"
#include "base/json_reader.h"

#define ZERO_WIDTH_SPACE "\xe2\x80\x8b"
/* Slack takes whatever is between < and > for a link or mention, so "<" is replaced. */
#define ANGLE_QUOTE "\xe2\x80\xb9"
/* Discord refuses longer messages. */
#define TEXT_BYTES_MAX 2000

static bool is_name_start(char c)
{
    return c != '_' && ascii_starts_name(c);
}

static bool needs_break_after(const char *at)
{
    switch (at[0]) {
    case '@': /* @everyone, @alice */
        return at[1] != '\0' && at[1] != ' ';
    case '&': /* Markdown decodes &#64; and &commat; */
        return at[1] == '#' || ascii_is_letter(at[1]);
    case ']': /* [text](url) */
        return at[1] == '(' || at[1] == ':';
    case ':': /* https:// */
        return at[1] == '/';
    case '.': /* example.com */
        return is_name_start(at[1]) && is_name_start(at[2]);
    default:
        return false;
    }
}

static char *inert_text(const char *text)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    const char *last_closing = strrchr(text, '>');
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '<' && last_closing != NULL && at < last_closing) {
            strbuf_adds(&out, ANGLE_QUOTE);
        } else {
            strbuf_addc(&out, *at);
        }
        strbuf_adds(&out, needs_break_after(at) ? ZERO_WIDTH_SPACE : "");
    }
    return mem_printf("%.*s", STR_ARG(str_head(strbuf_str(&out), TEXT_BYTES_MAX)));
}

/* Teams' Workflows post the cards among the attachments. A TextRun is not Markdown. */
static void put_card(json_t *body, const char *text)
{
    json_put_str(body, "type", "message");
    json_put(body, "attachments",
             json_pack("[{s:s, s:n, s:{s:s, s:s, s:s, s:[{s:s, s:[{s:s, s:o}]}]}}]",
                       "contentType", "application/vnd.microsoft.card.adaptive",
                       "contentUrl", "content", "$schema",
                       "http://adaptivecards.io/schemas/adaptive-card.json", "type",
                       "AdaptiveCard", "version", "1.2", "body", "type",
                       "RichTextBlock", "inlines", "type", "TextRun", "text",
                       json_utf8(text)));
}

/* ntfy displays the body as it is, unless the URL has a template, which reads JSON. */
bool chat_takes_plain_text(const char *url)
{
    AUTO_FREE char *origin = url_origin(url);
    const struct str query = str_from(strchr(url, '?'));
    return str_contains(str_from(origin), "://ntfy.") && !str_contains(query, "tpl=")
           && !str_contains(query, "template=");
}

char *chat_payload(const char *url, const json_t *notification)
{
    const struct str address = str_from(url);
    AUTO_FREE char *text = inert_text(json_text(notification, "text"));
    if (chat_takes_plain_text(url)) {
        return mem_take(&text);
    }
    /* Google Chat rejects fields that it does not know. */
    bool is_google = str_contains(address, "/v1/spaces/");
    AUTO_JSON json_t *body = is_google ? json_object() : json_deep_copy(notification);
    json_put_str(body, "text", text);
    if (!is_google) {
        json_put_str(body, "content", text);
    }
    if (str_contains(address, "/triggers/manual/paths/invoke")) {
        put_card(body, text);
    } else if (str_contains(address, "/api/") && str_contains(address, "/webhooks/")) {
        /* Discord, where the API's version may come between the two. */
        json_put(body, "allowed_mentions", json_pack("{s:[]}", "parse"));
    }
    return json_dump_line(body);
}
