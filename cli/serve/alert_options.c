/* SPDX-License-Identifier: Apache-2.0 */
/* alert_options.c – validates requirements and URLs at the start, because an alert may
 * come only weeks later. */
#include "cli/serve/internal.h"

#include "base/json_reader.h"
#include "coordinator/notify/notify.h"

static bool is_web_url(const char *text)
{
    AUTO_STRBUF struct strbuf url = STRBUF_INIT(PATH_BYTES_MAX);
    return notice_expand_url(text, &url, NULL) == ERR_OK
           && (str_starts(strbuf_str(&url), STR_LIT("http://"))
               || str_starts(strbuf_str(&url), STR_LIT("https://")));
}

enum err_code alert_options_open(const struct opts *opts,
                                 struct recorder_config *watch,
                                 struct err *err)
{
    static const char *const kinds[OPT_NR] = { [OPT_REQUIRE] = "",
                                               [OPT_NOTIFY_URL] = "url",
                                               [OPT_NOTIFY_COMMAND] = "command",
                                               [OPT_ON_DRIFT] = "detached" };
    const bool is_watched =
        opt_given(opts, OPT_WATCH) || opt_given(opts, OPT_WATCH_FILE);
    AUTO_JSON json_t *requirements = json_array();
    AUTO_JSON json_t *targets = json_array();
    for (size_t i = 0; i < opts->repeats_len; i++) {
        const enum opt_id id = opts->repeats[i].id;
        const char *value = opts->repeats[i].value;
        if (kinds[id] != NULL && !is_watched) {
            return err_set(err, ERR_USAGE, "%s needs --watch", opt_name(id));
        }
        if (id == OPT_NOTIFY_URL && !is_web_url(value)) {
            return err_set(err, ERR_USAGE,
                           "--notify-url must begin with https:// or http://, and "
                           "each $NAME in it must be set");
        }
        if (id == OPT_REQUIRE) {
            json_push(requirements, json_utf8(value));
        } else if (kinds[id] != NULL) {
            json_push(targets, json_object_with(kinds[id], value));
        }
    }
    if (report_require(NULL, requirements, err) != ERR_OK) {
        return err->code;
    }
    if (is_watched) {
        watch->hooks = alerts_create(watch->where, json_incref(requirements),
                                     json_incref(targets));
    }
    return ERR_OK;
}
