/* SPDX-License-Identifier: Apache-2.0 */
/* config_file.c – the encoding and the format of a config file. */
#include "core/config/config.h"

#include "base/base.h"
#include "base/plain_text.h"

#define UTF8_BOM "\xef\xbb\xbf"

static enum config_encoding encoding_of(struct str bytes)
{
    if (str_starts(bytes, STR_LIT("\xff\xfe"))) {
        return CONFIG_UTF16_LE;
    }
    if (str_starts(bytes, STR_LIT("\xfe\xff"))) {
        return CONFIG_UTF16_BE;
    }
    return str_starts(bytes, STR_LIT(UTF8_BOM)) ? CONFIG_UTF8_BOM : CONFIG_UTF8;
}

static bool has_extension(const char *name, const char *extensions)
{
    const char *dot = strrchr(name, '.');
    struct str rest = str_from(extensions);
    struct str one;
    while (dot != NULL && str_split_next(&rest, ' ', &one)) {
        if (str_eq_nocase_c(one, dot + 1)) {
            return true;
        }
    }
    return false;
}

static enum config_format format_of(const char *name, struct str text)
{
    AUTO_DOCUMENT struct document doc = {};
    if (has_extension(name, "yaml yml toml")) {
        return has_extension(name, "toml") ? CONFIG_TOML : CONFIG_YAML;
    }
    bool is_json = has_extension(name, "json jsonc json5")
                   || (document_parse_json(text, name, &doc, NULL) == ERR_OK
                       && doc.nodes.ptr[0].flow);
    return is_json ? CONFIG_JSON : CONFIG_YAML;
}

bool config_node_is_null(const struct doc_node *node)
{
    static const char *const words[] = { "", "null", "Null", "NULL", "~" };
    return node->kind == DOC_SCALAR && node->plain && node->tag.len == 0
           && text_is_one_of(node->text, words, ARRAY_LEN(words));
}

bool config_file_is_empty(const struct config_file *file)
{
    return file->doc.nodes.len == 0
           || file->doc.nodes.ptr[0].start == file->doc.nodes.ptr[0].end;
}

static enum err_code fail_format(const struct config_file *file, struct err *err)
{
    return err_set(
        err, ERR_INVALID,
        "%s is not a YAML, JSON or TOML map; for other formats, pass the parameters "
        "in the command",
        file->name);
}

static enum err_code fail_size(const struct config_file *file, struct err *err)
{
    return err_set(err, ERR_TOOBIG,
                   "%s is larger than %zu bytes, the limit for 'config'", file->name,
                   YAML_BYTES_MAX);
}

/* Leftovers of pasting from a web page, which a syntax error does not name. */
static void add_hint(struct str text, struct err *err)
{
    const char *hint = str_contains(text, "```") ? "remove the Markdown code fences"
                       : str_contains(text, "\xc2\xa0") ? "the file has no-break spaces"
                                                        : NULL;
    if (err != NULL && hint != NULL) {
        struct err cause = *err;
        (void)err_set(err, cause.code, "%s; %s", cause.msg, hint);
    }
}

static enum err_code parse(struct config_file *file, struct err *err)
{
    struct str text = strbuf_str(&file->text);
    enum err_code code = file->format == CONFIG_TOML
                             ? document_parse_toml(text, file->name, &file->doc, err)
                         : file->format == CONFIG_JSON
                             ? document_parse_json(text, file->name, &file->doc, err)
                             : document_parse_yaml(text, file->name, &file->doc, err);
    if (code != ERR_OK) {
        add_hint(text, err);
    }
    return code == ERR_OK && !config_file_is_empty(file)
                   && file->doc.nodes.ptr[0].kind == DOC_SCALAR
               ? fail_format(file, err)
               : code;
}

enum err_code config_file_open(struct config_file *file,
                               const char *name,
                               struct str bytes,
                               struct err *err)
{
    *file = (struct config_file){ .name = name,
                                  .encoding = encoding_of(bytes),
                                  .text = STRBUF_INIT(YAML_BYTES_MAX) };
    if (has_extension(name, "ini py gin xml")) {
        return fail_format(file, err);
    }
    strbuf_add_str(&file->text, bytes);
    enum err_code code = file->text.toobig ? ERR_TOOBIG : plain_text(&file->text);
    if (code != ERR_OK) {
        return code == ERR_TOOBIG
                   ? fail_size(file, err)
                   : err_set(err, code, "%s is not valid UTF-16; save it as UTF-8",
                             name);
    }
    if (file->text.len > 0 && memchr(file->text.ptr, '\0', file->text.len) != NULL) {
        return err_set(err, ERR_INVALID,
                       "%s contains NUL bytes; save it as UTF-8, or as UTF-16 with a "
                       "byte-order mark",
                       name);
    }
    file->format = format_of(name, strbuf_str(&file->text));
    return parse(file, err);
}

enum err_code
config_file_replace(struct config_file *file, struct strbuf *text, struct err *err)
{
    document_fini(&file->doc);
    strbuf_fini(&file->text);
    file->text = *text;
    *text = STRBUF_INIT(YAML_BYTES_MAX);
    return file->text.toobig ? fail_size(file, err) : parse(file, err);
}

static void add_unit(uint32_t unit, bool big_endian, struct strbuf *out)
{
    strbuf_addc(out, (char)(big_endian ? unit >> 8 : unit & 0xFFU));
    strbuf_addc(out, (char)(big_endian ? unit & 0xFFU : unit >> 8));
}

static void encode_utf16(struct str text, bool big_endian, struct strbuf *out)
{
    add_unit(0xFEFF, big_endian, out);
    while (text.len > 0) {
        size_t len = str_utf8_len(text);
        uint32_t point = len > 0 ? str_code_point(str_sub(text, 0, len)) : 0xFFFD;
        if (point >= 0x10000) {
            add_unit(0xD800 + ((point - 0x10000) >> 10), big_endian, out);
            point = 0xDC00 + (point & 0x3FFU);
        }
        add_unit(point, big_endian, out);
        text = str_sub(text, len > 0 ? len : 1, SIZE_MAX);
    }
}

void config_file_encode(const struct config_file *file, struct strbuf *out)
{
    if (file->encoding == CONFIG_UTF16_LE || file->encoding == CONFIG_UTF16_BE) {
        encode_utf16(strbuf_str(&file->text), file->encoding == CONFIG_UTF16_BE, out);
        return;
    }
    strbuf_adds(out, file->encoding == CONFIG_UTF8_BOM ? UTF8_BOM : "");
    strbuf_add_str(out, strbuf_str(&file->text));
}

void config_file_fini(struct config_file *file)
{
    document_fini(&file->doc);
    strbuf_fini(&file->text);
}
