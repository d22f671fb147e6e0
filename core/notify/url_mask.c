/* SPDX-License-Identifier: Apache-2.0 */
/* url_mask.c – masks URLs in the text of a sweep file, and checks the result by parsing
 * it, because YAML has many ways to spell a string. */
#include "core/notify/notify.h"

#include "base/yaml.h"
#include "core/spec/spec_set.h"

#define MASK "***"
/* What ends a URL in YAML or in a shell command. */
#define URL_ENDS " \t\r\n\"',}]"

size_t url_scheme_len(struct str text)
{
    return str_starts(text, STR_LIT("https://"))  ? strlen("https://")
           : str_starts(text, STR_LIT("http://")) ? strlen("http://")
                                                  : 0;
}

char *url_origin(const char *url)
{
    size_t scheme = url_scheme_len(str_from(url));
    struct str host = str_from_n(url + scheme, strcspn(url + scheme, "/?#"));
    while (str_chr(host, '@') < host.len) {
        host = str_sub(host, str_chr(host, '@') + 1, host.len);
    }
    return mem_printf("%.*s%.*s", (int)scheme, url, STR_ARG(host));
}

/* Appends the URLs and commands of the rules, one a line. */
static void add_targets(const struct yaml_node *root, struct strbuf *out)
{
    const struct yaml_node *rules = yaml_get(root, "notify");
    size_t len = rules == NULL ? 0 : rules->kind == YAML_SEQ ? rules->len : 1;
    for (size_t i = 0; i < len; i++) {
        const struct yaml_node *rule =
            rules->kind == YAML_SEQ ? rules->items[i] : rules;
        const struct yaml_node *url = yaml_get(rule, "url");
        const struct yaml_node *target = url != NULL ? url : yaml_get(rule, "command");
        if (target != NULL && target->text != NULL) {
            strbuf_addf(out, "%s\n", target->text);
        }
    }
}

/* Masks the URLs of one line that are among the targets or in a comment on hooks. */
static void mask_line(struct str line, const struct str *targets, struct strbuf *out)
{
    bool about_hooks = str_contains(line, "url") || str_contains(line, "hook");
    size_t comment = about_hooks ? str_chr(line, '#') : line.len;
    for (size_t at = 0; at < line.len;) {
        size_t scheme = url_scheme_len(str_sub(line, at, line.len));
        struct str url =
            str_sub(line, at, scheme > 0 ? strcspn(line.ptr + at, URL_ENDS) : 1);
        if (scheme > 0 && (at > comment || str_find(*targets, url) < targets->len)) {
            strbuf_addf(out, "%.*s" MASK, (int)scheme, url.ptr);
        } else {
            strbuf_add(out, url.ptr, url.len);
        }
        at += url.len;
    }
}

static bool is_masked(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_STRBUF struct strbuf targets = STRBUF_INIT(SIZE_MAX / 2);
    if (yaml_parse(text, strlen(text), "", &root, NULL) != ERR_OK) {
        return false;
    }
    add_targets(root, &targets);
    for (const char *at = strbuf_cstr(&targets); (at = strstr(at, "://")) != NULL;) {
        at += strlen("://");
        if (strncmp(at, MASK, strlen(MASK)) != 0
            || strchr(" \n\"'", at[strlen(MASK)]) == NULL) {
            return false;
        }
    }
    return true;
}

char *url_mask_sweep_text(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    if (yaml_parse(text, strlen(text), "", &root, NULL) != ERR_OK) {
        return mem_strdup("");
    }
    add_targets(root, &list);
    const struct str targets = strbuf_str(&list);
    for (const char *at = text; *at != '\0';) {
        size_t len = strcspn(at, "\n");
        len += at[len] == '\n' ? 1 : 0;
        mask_line(str_from_n(at, len), &targets, &out);
        at += len;
    }
    if (targets.len == 0 || is_masked(strbuf_cstr(&out))) {
        return strbuf_take(&out);
    }
    /* Escapes or a folded line: show the file without `notify`. */
    AUTO_FREE char *rest = mem_strdup(text);
    return spec_text_replace(&rest, "notify", NULL, NULL) == ERR_OK ? mem_take(&rest)
                                                                    : mem_strdup("");
}
