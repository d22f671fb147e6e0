/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_doctor.c – `winnow doctor`: prints the checks of this machine and a home. */
#include "cli/io/io.h"

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "client/doctor/doctor.h"

/* Not as a table, which would cut the advice. */
static void add_lines(const json_t *checks, struct strbuf *out)
{
    for (size_t i = 0; i < json_array_size(checks); i++) {
        const json_t *check = json_array_get(checks, i);
        strbuf_addf(out, "%-13s  %-4s  ", json_text(check, "check"),
                    json_text(check, "status"));
        output_clean(json_text(check, "detail"), out);
        strbuf_addc(out, '\n');
    }
}

static int cmd_doctor(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *checks = json_array();
    enum output_format format = OUTPUT_TABLE;
    struct where where;
    struct err err = {};
    if (output_format_get(opts, &format, &err) != ERR_OK) {
        return output_fail(&err);
    }
    where_resolve_home(opts, &where);
    bool passed = doctor_check(where.home, checks);
    if (format == OUTPUT_TABLE) {
        add_lines(checks, &out);
    } else {
        output_rows(checks, NULL, 0, format, 0, &out);
    }
    int status = output_flush_as(&out, format);
    return passed ? status : 1;
}

/* clang-format off */
const struct verb cli_doctor = {
    .name = "doctor", .fn = cmd_doctor, .options = OPTS(OPT_HOME, OPT_OUTPUT),
    .summary = "Check this machine and the home for problems",
    .text = "Checks libraries, resource limits, free space and the database, and verifies the\n"
            "hashes of all artifacts and packages. Artifacts in a bucket are checked for up\n"
            "to 10 seconds.\n\n"
            "Exit status: 0 if no check failed, 1 otherwise.\n",
    .example = "  winnow doctor --home lab\n",
};
/* clang-format on */
