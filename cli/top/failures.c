/* SPDX-License-Identifier: Apache-2.0 */
/* failures.c – finds the last error line in the logs of recently failed trials. */
#include "cli/top/internal.h"

#include "base/json_reader.h"
#include "base/minmax.h"
#include "core/error_line.h"

#define FAILURES_SHOWN 8
#define TAIL_BYTES     16384

/* Appends the last error line of a trial's newest attempt. */
static void read_last_error(struct look *look, const char *run, struct strbuf *out)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *size = NULL;
    AUTO_JSON json_t *tail = NULL;
    json_put_str(args, "run", run);
    json_put_i64(args, "limit", 0);
    if (look_query(look, "log", args, &size, NULL) != ERR_OK) {
        return;
    }
    int64_t from = json_int(size, "size") - TAIL_BYTES;
    json_put_i64(args, "offset", MAX_OF(from, 0));
    json_put_i64(args, "limit", TAIL_BYTES);
    if (look_query(look, "log", args, &tail, NULL) == ERR_OK) {
        error_line(str_from(json_text(tail, "data")), out);
    }
}

static json_t *failure_of(struct look *look, const json_t *trial)
{
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(ERROR_LINE_BYTES_MAX * 4);
    json_t *failure = json_object();
    const char *cause = json_text(trial, "cause");
    read_last_error(look, json_text(trial, "run_id"), &words);
    AUTO_FREE char *reason = words.len == 0 ? mem_strdup(cause)
                             : cause[0] == '\0'
                                 ? mem_strdup(strbuf_cstr(&words))
                                 : mem_printf("%s (%s)", strbuf_cstr(&words), cause);
    json_put(failure, "number", json_incref(json_object_get(trial, "number")));
    json_put_str(failure, "reason", reason);
    return failure;
}

json_t *top_failures(struct look *look, const char *sweep)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    json_t *failures = json_array();
    size_t i = 0;
    const json_t *trial = NULL;
    json_put_str(args, "sweep", sweep);
    json_put_str(args, "filter", "state = 'failed'");
    json_put_str(args, "order_by", "end_time desc");
    json_put_i64(args, "max_results", FAILURES_SHOWN);
    IGNORE_ERR(look_query(look, "search_trials", args, &response, NULL),
               "none are shown");
    json_array_foreach(json_object_get(response, "trials"), i, trial)
    {
        json_push(failures, failure_of(look, trial));
    }
    return failures;
}
