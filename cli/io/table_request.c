/* SPDX-License-Identifier: Apache-2.0 */
/* table_request.c – reads the options of a table from the command line and a file. */
#include "cli/io/option_readers.h"

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/io.h"
#include "core/spec/table_options.h"
#include "package/rules/file_rules.h"

static void put_options(const struct opts *opts, json_t *args)
{
    AUTO_STRBUF struct strbuf by = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < opts->repeats_len; i++) {
        if (opts->repeats[i].id == OPT_BY) {
            strbuf_addf(&by, "%s%s", by.len > 0 ? "," : "", opts->repeats[i].value);
        }
    }
    json_put_optional(args, "by", opt_given(opts, OPT_BY) ? strbuf_cstr(&by) : NULL);
    static const enum opt_id others[] = { OPT_OVER,   OPT_SHOW,     OPT_AVERAGE,
                                          OPT_BOLD,   OPT_DECIMALS, OPT_PERCENT,
                                          OPT_SPREAD, OPT_NAMES };
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        json_put_optional(args, opt_name(others[i]) + strlen("--"),
                          opts->values[others[i]]);
    }
}

enum err_code table_request_read(const struct opts *opts,
                                 const char *ref,
                                 struct table_request *out,
                                 struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_JSON json_t *section = NULL;
    *out = (struct table_request){ .options = json_object() };
    put_options(opts, out->options);
    if (file_role_of(ref, false) != ROLE_CONFIG || !fsx_exists(ref)) {
        out->ref = mem_strdup(ref);
        return ERR_OK;
    }
    if (fsx_read_text(ref, &text, err) != ERR_OK
        || table_options_of_file(strbuf_cstr(&text), ref, &out->ref, &section, err)
               != ERR_OK) {
        return err->code;
    }
    json_put(out->options, "section",
             section != NULL ? mem_take(&section) : json_object());
    return ERR_OK;
}

void table_request_fini(struct table_request *request)
{
    mem_free(request->ref);
    json_decref(request->options);
}
