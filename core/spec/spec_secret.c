/* SPDX-License-Identifier: Apache-2.0 */
/* spec_secret.c – removes credentials from a sweep file's text.
 *
 * The rest of the text stays as written where possible. The result is parsed again, and
 * must have the same meaning. */
#include "core/spec/spec_secret.h"

#include "base/json.h"
#include "base/minmax.h"
#include "base/url_secret.h"
#include "base/yaml.h"
#include "core/spec/spec_set.h"

static struct yaml_node *parse(struct str text)
{
    struct yaml_node *root = NULL;
    return yaml_parse(text.ptr, text.len, "", &root, NULL) == ERR_OK ? root : NULL;
}

static const struct yaml_node *url_of(const struct yaml_node *root)
{
    const struct yaml_node *project = root != NULL ? yaml_get(root, "project") : NULL;
    const struct yaml_node *url = project != NULL ? yaml_get(project, "git") : NULL;
    return url != NULL && url->kind == YAML_SCALAR ? url : NULL;
}

/* ---- the URL ---- */

/* Replaces the URL where it stands; false when it is written in another way there. */
static bool
replace_url(struct str text, const char *url, const char *shown, struct strbuf *out)
{
    size_t at = str_find(text, str_from(url));
    if (at == text.len) {
        return false;
    }
    strbuf_add(out, text.ptr, at);
    strbuf_adds(out, shown);
    strbuf_add_str(out, str_sub(text, at + strlen(url), text.len));
    struct yaml_node *AUTO_YAML root = parse(strbuf_str(out));
    const struct yaml_node *now = url_of(root);
    return now != NULL && strcmp(now->text, shown) == 0;
}

/* Takes the text and gives it back without the password. */
static char *hide_url(char *text)
{
    AUTO_FREE char *taken = text;
    struct yaml_node *AUTO_YAML root = parse(str_from(taken));
    const struct yaml_node *url = url_of(root);
    AUTO_FREE char *shown = url != NULL ? url_without_secret(url->text) : NULL;
    if (shown == NULL || strcmp(shown, url->text) == 0) {
        return mem_take(&taken);
    }
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    if (!replace_url(str_from(taken), url->text, shown, &out)) {
        AUTO_STRBUF struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
        json_emit_str(str_from(shown), &value);
        strbuf_reset(&out);
        IGNORE_ERR(
            spec_text_set(taken, "", "project.git", strbuf_cstr(&value), &out, NULL),
            "the text was read just now, and the key is there");
    }
    return strbuf_take(&out);
}

/* ---- comments ---- */

/* Where the line's comment begins, or its end. In a text with '#' it may be wrong. */
static size_t comment_of(struct str line)
{
    size_t at = str_chr(line, '#');
    while (at < line.len && at > 0 && strchr(" \t", line.ptr[at - 1]) == NULL) {
        at += 1 + str_chr(str_sub(line, at + 1, line.len), '#');
    }
    return MIN_OF(at, line.len);
}

/* Takes the text and gives it back with its comments changed, if it says the same. */
static char *hide_in_comments(char *text)
{
    AUTO_FREE char *taken = text;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    struct str rest = str_from(taken);
    while (rest.len > 0) {
        size_t end = str_chr(rest, '\n');
        struct str line = str_sub(rest, 0, end);
        size_t comment = comment_of(line);
        strbuf_add(&out, line.ptr, comment);
        url_hide_secrets(str_sub(line, comment, line.len), &out);
        strbuf_adds(&out, end < rest.len ? "\n" : "");
        rest = str_sub(rest, end + 1, rest.len);
    }
    if (strcmp(strbuf_cstr(&out), taken) == 0) {
        return mem_take(&taken);
    }
    struct yaml_node *AUTO_YAML was = parse(str_from(taken));
    struct yaml_node *AUTO_YAML is = parse(strbuf_str(&out));
    bool same = was != NULL && is != NULL && yaml_equal(was, is);
    return same ? strbuf_take(&out) : mem_take(&taken);
}

char *spec_text_without_secret(const char *text, size_t len)
{
    struct str whole = str_from_n(text, len);
    char *copy = mem_strndup(text, len);
    /* Most files have no such URL, and need not be read twice. A '@' may be written as
     * an escape. */
    bool may_have = str_chr(whole, '@') < len || str_chr(whole, '\\') < len;
    return may_have ? hide_in_comments(hide_url(copy)) : copy;
}
