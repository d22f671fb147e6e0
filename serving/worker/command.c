/* SPDX-License-Identifier: Apache-2.0 */
/* command.c – runs a model that is the user's program: one line in and one line
 * out per row.
 *
 * The process stays alive between requests. It reads the CSV header once, so a
 * different header restarts it. A surplus output line kills it, because lines
 * could no longer be matched to rows. */
#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "serving/model/request.h"
#include "serving/worker/child.h"
#include "serving/worker/program_ops.h"
#include "serving/worker/responses.h"

struct command {
    struct program program;
    struct child *child;
    bool over;
    char *head;   /* of the last batch, parsed into the fields below */
    char *header; /* NULL: none */
    bool whole;   /* the request is a single line */
    char *read;   /* the header that the process has read; NULL: none */
    struct responses responses;
    VEC(uint32_t) counts; /* rows of each request that wait for their line */
    size_t at;            /* request that the next line belongs to */
    uint32_t rows;        /* lines that it has */
    char *later;          /* rows for the next process; NULL: none */
    size_t later_len;
};

static struct command *command_of(struct program *program)
{
    return container_of(program, struct command, program);
}

static bool is_sent(const struct command *command)
{
    return command->at < command->counts.len;
}

/* ---- responses ---- */

/* Requests without rows, too, have a response: an empty list. */
static void close_requests(struct command *command)
{
    while (is_sent(command) && command->rows == command->counts.ptr[command->at]) {
        if (!command->whole) {
            strbuf_adds(&command->responses.text, command->rows == 0 ? "[]" : "]");
        }
        responses_next(&command->responses, ERR_OK);
        command->at++;
        command->rows = 0;
    }
}

static void add_line(struct command *command, struct str line)
{
    struct strbuf *text = &command->responses.text;
    if (!command->whole) {
        strbuf_adds(text, command->rows == 0 ? "[" : ", ");
    }
    response_add_line(line, text);
    command->rows++;
}

static void on_line(void *ctx, struct str line)
{
    struct command *command = ctx;
    const struct program_config *config = &command->program.config;
    AUTO_FREE char *why = NULL;
    if (!is_sent(command)) {
        why = mem_printf("it printed more lines than it received rows: '%.*s'",
                         STR_ARG(str_head(line, 80)));
    } else if (!str_is_utf8(line)) {
        why = mem_strdup("its output is neither JSON nor UTF-8 text");
    }
    if (why != NULL) {
        child_end(command->child, why);
        return;
    }
    add_line(command, line);
    close_requests(command);
    if (!is_sent(command)) {
        config->cb.completed(config->ctx, responses_list(&command->responses),
                             command->responses.list.len);
    }
}

/* ---- requests ---- */

static void read_head(struct command *command, const char *head)
{
    if (command->head != NULL && strcmp(command->head, head) == 0) {
        return;
    }
    AUTO_JSON json_t *form = NULL;
    IGNORE_ERR(json_parse(head, strlen(head), &form, NULL), "then nothing is said");
    const char *name = json_str(form, "form");
    const char *header = json_str(form, "header");
    mem_free(command->head);
    mem_free(command->header);
    command->head = mem_strdup(head);
    command->header = mem_strdup(header);
    command->whole = name != NULL && strcmp(name, "whole") == 0;
}

static void send_rows(struct command *command, struct str rows)
{
    bool is_new = command->header != NULL && command->read == NULL;
    struct str parts[] = { str_from(is_new ? command->header : ""),
                           str_from(is_new ? "\n" : ""), rows };
    if (is_new) {
        command->read = mem_strdup(command->header);
    }
    child_write(command->child, parts, ARRAY_LEN(parts));
}

static void command_predict(struct program *program, const struct batch *batch)
{
    struct command *command = command_of(program);
    read_head(command, batch->head);
    responses_reset(&command->responses);
    vec_reset(&command->counts);
    for (size_t i = 0; i < batch->counts_len; i++) {
        vec_push(&command->counts, batch->counts[i]);
    }
    command->at = 0;
    command->rows = 0;
    if (command->header != NULL && command->read != NULL
        && strcmp(command->header, command->read) != 0) {
        command->later = mem_strndup(batch->rows.ptr, batch->rows.len);
        command->later_len = batch->rows.len;
        child_end(command->child, "restarting it for a request with different columns");
    } else {
        send_rows(command, batch->rows);
    }
}

/* ---- its life ---- */

static enum err_code start_child(struct command *command, struct err *err);

static void command_free(struct program *program)
{
    struct command *command = command_of(program);
    mem_free(command->head);
    mem_free(command->header);
    mem_free(command->read);
    mem_free(command->later);
    responses_fini(&command->responses);
    vec_fini(&command->counts);
    mem_free(command);
}

/* The next process, which reads another header. */
static bool submit_next(struct command *command, struct err *err)
{
    AUTO_FREE char *rows = mem_take(&command->later);
    mem_free(command->read);
    command->read = NULL;
    if (start_child(command, err) != ERR_OK) {
        return false;
    }
    send_rows(command, str_from_n(rows, command->later_len));
    return true;
}

static void on_ended(void *ctx, const char *why)
{
    struct command *command = ctx;
    struct err err = { 0 };
    bool again = command->later != NULL && !command->over;
    if (!again || !submit_next(command, &err)) {
        program_is_over(&command->program, again ? err.msg : why);
    }
}

static enum err_code start_child(struct command *command, struct err *err)
{
    const struct program_config *config = &command->program.config;
    char shell[] = "/bin/sh";
    char option[] = "-c";
    char *argv[] = { shell, option, config->model->run, NULL };
    struct child_config child = { .loop = config->loop,
                                  .folder = config->folder,
                                  .argv = argv,
                                  .line = on_line,
                                  .ended = on_ended,
                                  .ctx = command };
    return child_start(&child, &command->child, err);
}

static void command_end(struct program *program)
{
    struct command *command = command_of(program);
    command->over = true;
    child_end(command->child, "it was stopped");
}

static const struct program_ops command_ops = { .submit = command_predict,
                                                .end = command_end,
                                                .free = command_free };

enum err_code command_start(const struct program_config *config,
                            struct program **out,
                            struct err *err)
{
    struct command *command = mem_alloc(sizeof *command);
    responses_init(&command->responses);
    program_init(&command->program, config, &command_ops);
    enum err_code code = start_child(command, err);
    if (code == ERR_OK) {
        program_is_ready(&command->program);
        *out = &command->program;
    } else {
        program_was_nothing(&command->program);
    }
    return code;
}
