/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_ask_tell.c – lines in, lines out.
 * Owns the buffers between the pipe and the study. Knows that requests come many at a
 * time and are committed together. Does not know what they mean. */
#include "cli/io/io.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "cli/io/output.h"
#include "client/ask_tell/ask_tell.h"
#include "client/project/spec_file.h"
#include "client/project/spec_load.h"
#include "core/cause.h"
#include "core/error_json.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

/* Read at once; also the longest request. */
#define READ_BYTES ((size_t)256 * 1024)

struct lines {
    char *buf; /* READ_BYTES */
    size_t len;
    bool skipping; /* behind the start of a line that was too long */
    struct strbuf answers;
};

static enum err_code write_answers(struct lines *lines, struct err *err)
{
    const char *at = strbuf_cstr(&lines->answers);
    size_t left = lines->answers.len;
    while (left > 0) {
        ssize_t n = write(STDOUT_FILENO, at, left);
        if (n < 0 && errno != EINTR) {
            return err_set_errno(err, errno, "standard output");
        }
        at += MAX_OF(n, 0);
        left -= n > 0 ? (size_t)n : 0;
    }
    strbuf_reset(&lines->answers);
    return ERR_OK;
}

static void take_line(struct ask_tell *study, struct lines *lines, struct str line)
{
    if (lines->skipping) {
        lines->skipping = false; /* its end: it was answered */
    } else if (str_trim(line).len > 0) {
        ask_tell_request(study, &line, &lines->answers);
    }
}

/* Takes every whole line; keeps the rest. */
static void take_lines(struct ask_tell *study, struct lines *lines)
{
    size_t at = 0;
    char *end = NULL;
    while ((end = memchr(lines->buf + at, '\n', lines->len - at)) != NULL) {
        size_t len = (size_t)(end - (lines->buf + at));
        take_line(study, lines, (struct str){ lines->buf + at, len });
        at += len + 1;
    }
    lines->len -= at;
    memmove(lines->buf, lines->buf + at, lines->len);
    if (lines->len == READ_BYTES) {
        if (!lines->skipping) {
            AUTO_FREE char *text =
                mem_printf("a line of more than %zu bytes", READ_BYTES);
            error_json_add(ERR_TOOBIG, text, &lines->answers);
        }
        lines->skipping = true;
        lines->len = 0;
    }
}

static enum err_code serve(struct ask_tell *study, struct lines *lines, struct err *err)
{
    for (;;) {
        struct pollfd input = { .fd = STDIN_FILENO, .events = POLLIN };
        while (poll(&input, 1, ASK_TELL_IDLE_MS) == 0) {
            ask_tell_idle(study);
        }
        ssize_t n =
            read(STDIN_FILENO, lines->buf + lines->len, READ_BYTES - lines->len);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            return err_set_errno(err, errno, "standard input");
        }
        if (n == 0 && lines->len > 0) { /* a last line without its end */
            take_line(study, lines, (struct str){ lines->buf, lines->len });
        }
        lines->len += (size_t)n;
        if (n > 0) {
            take_lines(study, lines);
        } else {
            ask_tell_request(study, NULL, &lines->answers);
        }
        enum err_code code = ask_tell_check(study, err);
        if (code == ERR_OK) {
            code = write_answers(lines, err);
        }
        if (code != ERR_OK || n == 0) {
            return code;
        }
    }
}

/* Errors in the file itself are reported when it is submitted. */
static enum err_code prepare_start(const struct opts *opts,
                                   const struct where *where,
                                   struct spec_file *file,
                                   bool *has_command,
                                   struct err *err)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    const struct sweep_spec_input input = { .text = file->text,
                                            .text_len = file->text_len,
                                            .source = file->source,
                                            .mlproject = file->mlproject,
                                            .mlproject_len = file->mlproject_len,
                                            .mlproject_source = file->mlproject_source,
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all,
                                            .command_optional = true };
    if (sweep_spec_parse(&input, &spec, err) != ERR_OK) {
        return ERR_OK;
    }
    *has_command = spec->command != NULL;
    return spec_file_read_imports(file, spec, where, opt_given(opts, OPT_NEW), err);
}

static enum err_code
open_study(const struct opts *opts, struct ask_tell **out, struct err *err)
{
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    uint8_t random[16];
    bool has_command = false;
    struct where where;
    /* The environment alone does not make a study persistent. */
    if (opt_given(opts, OPT_CONNECT)) {
        where_resolve(opts, &where);
    } else {
        where_resolve_home(opts, &where);
    }
    enum err_code code = spec_file_read(opts->args[0], &file, err);
    code =
        code == ERR_OK ? prepare_start(opts, &where, &file, &has_command, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    struct ev_submit submit = spec_file_submit(&file, opt_given(opts, OPT_NEW));
    clock_entropy(random, sizeof random);
    submit.run_id = run_id_from_bytes(random);
    submit.command_optional = true;
    if (where.connect == NULL) {
        where.home = opts->values[OPT_HOME];
    }
    code = ask_tell_open(&where, has_command, &submit, out, err);
    if (code == ERR_OK) {
        spec_file_report_imports(&file, ask_tell_status(*out), output_say);
    }
    return code;
}

/* The JSON goes to stderr, because a line on stdout would pass for a response. */
static int fail(enum output_format format, const struct err *err)
{
    if (format != OUTPUT_JSON) {
        return output_fail(err);
    }
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(READ_BYTES);
    error_json_add(err->code, err->msg, &line);
    output_chatter(strbuf_cstr(&line));
    return err_exit_status(err->code);
}

static int cmd_ask_tell(const struct opts *opts)
{
    struct ask_tell *study = NULL;
    struct err err = {};
    enum output_format format = OUTPUT_TABLE;
    if (output_format_get(opts, &format, &err) != ERR_OK
        || open_study(opts, &study, &err) != ERR_OK) {
        return fail(format, &err);
    }
    struct lines lines = { .buf = mem_alloc(READ_BYTES),
                           .answers = STRBUF_INIT(SIZE_MAX / 2) };
    enum err_code code = serve(study, &lines, &err);
    ask_tell_close(study);
    strbuf_fini(&lines.answers);
    mem_free(lines.buf);
    return code == ERR_OK ? 0 : fail(format, &err);
}

/* clang-format off */
const struct verb cli_ask_tell = {
    .name = "ask-tell", .fn = cmd_ask_tell, .args = "FILE", .args_min = 1,
    .args_max = 1, .options = OPTS(OPT_HOME, OPT_CONNECT, OPT_KEY, OPT_NEW, OPT_OUTPUT),
    .says = { { OPT_HOME, "store the study in this directory (default: in memory)" },
              { OPT_CONNECT, "store the study in the coordinator at this address" },
              { OPT_OUTPUT, "json: print a fatal error as JSON, on stderr" } },
    .summary = "Drive a sweep from your own program with JSON lines",
    .text = "Your program evaluates the trials; no agents are used. Write one JSON request\n"
            "per line to stdin, and read one response per line from stdout, in the same\n"
            "order. Requests can be pipelined. `command`, `project` and `budget` are optional\n"
            "in the sweep file.\n\n"
            "  {\"ask\":true}                        {\"trial\":0,\"params\":{\"x\":0.5}}, or\n"
            "                                      {\"wait\":\"outstanding\"}, {\"done\":\"budget\"}\n"
            "  {\"report\":0,\"step\":1,\"value\":0.5}   {\"trial\":0,\"stop\":false}\n"
            "  {\"tell\":0,\"value\":0.93}             {\"ok\":true}\n"
            "  {\"tell\":0,\"values\":{\"a\":1,\"b\":2}}   {\"ok\":true}, with several objectives\n"
            "  {\"tell\":0,\"state\":\"failed\"}         {\"ok\":true}\n"
            "  {\"suggest\":0,\"name\":\"x\",           {\"value\":0.5}, see `winnow suggest`\n"
            "   \"spec\":{\"float\":[0,1]}}\n"
            "  {\"release\":0}                       {\"ok\":true}; ask returns it again\n"
            "  {\"claim\":0}                         as ask, for an open or interrupted trial\n"
            "  {\"enqueue\":[{\"lr\":0.1}]}            {\"ok\":true}; runs these points next\n"
            "  {\"best\":true}                       {\"trial\":0,\"value\":0.93}\n"
            "  {\"info\":true}                       id, objectives, space and trials done\n\n"
            "A report also accepts \"values\", to send other objectives and constraints early.\n"
            "A tell accepts \"tags\", a map of strings, and the \"cause\" of a failure.\n"
            "A simulation can give its own times: \"seconds\" in a tell is the trial's\n"
            "duration, and \"clock\" in an ask is the seconds of budget.time used so far.\n"
            "After \"stop\":true, end the trial with {\"tell\":0,\"state\":\"pruned\"}. An invalid\n"
            "request returns {\"error\":…}. At the end of its input, the command releases all\n"
            "open trials and exits.\n\n"
            "With --home or --connect, every change is on disk before its response is\n"
            "printed, and restarting resumes the study. Trials without a result can then be\n"
            "reported and told, or ask returns them, as new attempts. Several clients can\n"
            "share a study.\n",
    .example = "  winnow ask-tell sweep.yaml --home lab\n",
};
/* clang-format on */
