/* SPDX-License-Identifier: Apache-2.0 */
/* notice_send.c – expands the variables in a URL and posts to it, or runs a command
 * with the notification in its environment. */
#include "coordinator/notify/notify.h"

#include <stdlib.h>

#include "base/ascii.h"
#include "base/sys/command.h"
#include "base/sys/log.h"
#include "base/sys/shell_state.h"
#include "core/notify/notify.h"

/* Only an error line is needed from a command's output. */
#define OUTPUT_BYTES_MAX ((size_t)16 * 1024)
#define COMMAND_SHOWN    60

/* Runs $1 in the background, where it would otherwise lose its input. */
static const char detach_script[] =
    "exec 3<&0; { /bin/sh -c \"$1\" <&3 3<&- || { s=$?; [ $s = 99 ] && "
    "s='99 (in a workflow: the model was refused or awaits approval)'; "
    "echo \"winnow: the command for '$WINNOW_EVENT' exited with status $s\"; }; } &";

/* ---- to a command ---- */

struct variables {
    VEC(char *) list; /* "NAME=value"; ends in NULL */
};

static void variables_fini(struct variables *variables)
{
    vec_destroy_all(&variables->list, mem_free);
}

static void
add_variable(struct variables *variables, const char *name, const char *value)
{
    char *entry = mem_printf("WINNOW_%s=%s", name, value);
    for (size_t i = 0; entry[i] != '='; i++) {
        entry[i] = (char)(entry[i] >= 'a' && entry[i] <= 'z' ? entry[i] - 'a' + 'A'
                                                             : entry[i]);
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&variables->list, entry);
}

static void fill_variables(struct variables *variables, json_t *body, const char *home)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(body, name, value)
    {
        AUTO_FREE char *text = json_is_string(value)
                                   ? mem_strdup(json_string_value(value))
                                   : json_dump_line(value);
        add_variable(variables, name, text);
    }
    add_variable(variables, "home", home);
    char *end = NULL;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&variables->list, end);
}

static const char **shell_of(const struct notice *notice)
{
    return shell_state_words((struct str){ notice->shell, notice->shell_len });
}

static enum err_code send_to_command(const struct notice *notice,
                                     const char *home,
                                     int64_t limit_ms,
                                     struct err *err)
{
    AUTO_FREE const char **shell = shell_of(notice);
    const char *const argv[] = { "/bin/sh",
                                 "-c",
                                 "cd \"$0\" 2>/dev/null; exec /bin/sh -c \"$1\"",
                                 shell != NULL ? shell[0] : ".",
                                 notice->command,
                                 NULL };
    const char *const detach[] = { "/bin/sh",       "-c", detach_script, "sh",
                                   notice->command, NULL };
    AUTO_JSON json_t *body = NULL;
    AUTO_STRBUF struct strbuf said = STRBUF_INIT(OUTPUT_BYTES_MAX);
    struct variables CLEANUP(variables_fini) variables = { .list = {} };
    enum err_code code = json_parse(notice->body, strlen(notice->body), &body, err);
    if (code != ERR_OK) {
        return code;
    }
    fill_variables(&variables, body, home);
    struct command command = { .argv = notice->is_detached ? detach : argv,
                               .environment = (const char *const *)variables.list.ptr,
                               .inherited = shell != NULL ? shell + 1 : NULL,
                               .timeout_ms = limit_ms,
                               .input = str_from(notice->body),
                               .alone = true,
                               .leaves_children = notice->is_detached };
    return command_run(&command, &said, err);
}

/* ---- to a URL ---- */

/* `shell` is from shell_state_words; NULL: this process's. */
static const char *find_variable(const char *const *shell, const char *name)
{
    for (size_t i = 1; shell != NULL && shell[i] != NULL; i++) {
        if (text_has_head(shell[i], name, '=')) {
            return shell[i] + strlen(name) + 1;
        }
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): nobody sets any */
    return shell == NULL ? getenv(name) : NULL;
}

static enum err_code expand_url(const char *text,
                                const char *const *shell,
                                struct strbuf *out,
                                struct err *err)
{
    while (*text != '\0') {
        if (*text != '$') {
            strbuf_addc(out, *text++);
            continue;
        }
        bool braces = *++text == '{';
        text += braces ? 1 : 0;
        size_t len = 0;
        while (ascii_is_word(text[len])) {
            len++;
        }
        AUTO_FREE char *name = mem_strndup(text, len);
        const char *value = find_variable(shell, name);
        if (value == NULL) {
            return err_set(
                err, ERR_INVALID,
                "the environment variable '%s' is not set where the sweep was started",
                name);
        }
        strbuf_adds(out, value);
        text += len;
        text += braces && *text == '}' ? 1 : 0;
    }
    return ERR_OK;
}

enum err_code notice_expand_url(const char *text, struct strbuf *out, struct err *err)
{
    return expand_url(text, NULL, out, err);
}

static enum err_code
send_to_url(const struct notice *notice, struct send_times *times, struct err *err)
{
    AUTO_STRBUF struct strbuf url = STRBUF_INIT(PATH_BYTES_MAX);
    AUTO_JSON json_t *body = NULL;
    AUTO_FREE const char **shell = shell_of(notice);
    enum err_code code = expand_url(notice->url, shell, &url, err);
    if (code == ERR_OK) {
        code = json_parse(notice->body, strlen(notice->body), &body, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *payload = chat_payload(strbuf_cstr(&url), body);
    return webhook_post(strbuf_cstr(&url), payload, NULL, times, err);
}

enum err_code notice_send(const struct notice *notice,
                          const char *home,
                          struct send_times *times,
                          struct err *err)
{
    return notice->command != NULL ? send_to_command(notice, home, times->limit_ms, err)
                                   : send_to_url(notice, times, err);
}

char *notice_target(const char *command, const char *url)
{
    if (command == NULL) {
        return url_origin(url);
    }
    /* Readers see this, so it ends before any URL. */
    size_t len = str_find(str_head(str_from(command), COMMAND_SHOWN), STR_LIT("://"));
    return mem_printf("command '%.*s%s'", (int)len, command,
                      strlen(command) > len ? "…" : "");
}

char *notice_failure_fields(const char *target, const char *words)
{
    char to[256];
    char reason[ERR_MSG_SIZE * 2];
    return mem_printf("to=%s reason=%s", log_quote(str_from(target), to, sizeof to),
                      log_quote(str_from(words), reason, sizeof reason));
}
