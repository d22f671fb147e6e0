/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_agents.c – `winnow agents` lists the agents of a coordinator; `winnow drain`
 * stops or resumes assigning trials to one. */
#include "cli/io/io.h"

#include <string.h>

#include "agent/batch/batch.h"
#include "base/json_reader.h"
#include "cli/io/output.h"

/* Trials listed in a table cell; -o json has all of them. */
#define TRIALS_SHOWN_MAX 8u

static bool is_running(const json_t *agent)
{
    return json_int(agent, "running") > 0;
}

static const char *state_of(const json_t *agent)
{
    if (!json_flag(agent, "connected")) {
        return "away";
    }
    if (json_flag(agent, "leaving")) {
        return "leaving";
    }
    if (json_flag(agent, "drained")) {
        return is_running(agent) ? "draining" : "drained";
    }
    if (json_object_get(agent, "aside") != NULL) {
        return "set aside";
    }
    return is_running(agent) ? "working" : "idle";
}

/* A disconnected agent is listed only while it has trials or is drained. */
static bool is_listed(const json_t *agent)
{
    return json_flag(agent, "connected") || is_running(agent)
           || json_flag(agent, "drained");
}

static void put_trials_text(json_t *agent)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const json_t *trials = json_object_get(agent, "trials");
    size_t len = json_array_size(trials);
    for (size_t i = 0; i < len && i < TRIALS_SHOWN_MAX; i++) {
        strbuf_addf(&text, "%s%s", i > 0 ? ", " : "",
                    json_string_value(json_array_get(trials, i)));
    }
    if (len > TRIALS_SHOWN_MAX) {
        strbuf_addf(&text, " and %zu more", len - TRIALS_SHOWN_MAX);
    }
    json_put_str(agent, "trials", strbuf_cstr(&text));
}

/* An agent appends its batch task to its version. */
static void put_task(json_t *agent)
{
    const char *task = strstr(json_text(agent, "program"), AGENT_TASK);
    if (task != NULL) {
        json_put_str(agent, "task", task + strlen(AGENT_TASK));
    }
}

static json_t *rows_of(const json_t *agents, enum output_format format)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(agents); i++) {
        json_t *agent = json_array_get(agents, i);
        if (!is_listed(agent)) {
            continue;
        }
        json_put_str(agent, "state", state_of(agent));
        put_task(agent);
        if (format != OUTPUT_JSON) {
            put_trials_text(agent);
        }
        json_push(rows, json_incref(agent));
    }
    return rows;
}

static enum err_code request(const struct opts *opts,
                             const char *verb,
                             const json_t *args,
                             json_t **out,
                             struct err *err)
{
    return where_ask_running(opts, verb, args, "no agent is connected", out, err);
}

static int cmd_agents(const struct opts *opts)
{
    static const struct output_column columns[] = {
        { "id", "agent", OUTPUT_TEXT },
        { "host", "host", OUTPUT_TEXT },
        { "task", "task", OUTPUT_TEXT },
        { "state", "state", OUTPUT_TEXT },
        { "slots", "slots", OUTPUT_TEXT },
        { "running", "running", OUTPUT_TEXT },
        { "cpus", "cpus", OUTPUT_TEXT },
        { "memory", "memory", OUTPUT_SIZE },
        { "gpus", "gpus", OUTPUT_RARE },
        { "trials", "trials", OUTPUT_TEXT },
        { "aside", "quarantine reason", OUTPUT_TEXT },
    };
    AUTO_JSON json_t *agents = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (output_format_get(opts, &format, &err) != ERR_OK
        || request(opts, "agents", NULL, &agents, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_JSON json_t *rows = rows_of(agents, format);
    output_rows(rows, columns, ARRAY_LEN(columns), format, output_width(), &out);
    return output_flush_as(&out, format);
}

static void print_drained(const json_t *response, struct strbuf *out)
{
    long long running = json_int(response, "running");
    output_clean(json_text(response, "agent"), out);
    if (!json_flag(response, "drained")) {
        strbuf_adds(out, " accepts trials again\n");
    } else if (running == 0) {
        strbuf_adds(out, " is drained: no trials are running\n");
    } else {
        strbuf_addf(out, " accepts no new trials; %lld trial%s still run%s there\n",
                    running, running == 1 ? "" : "s", running == 1 ? "s" : "");
    }
}

static int cmd_drain(const struct opts *opts)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    json_put_str(args, "agent", opts->args[0]);
    json_put_bool(args, "undo", opt_given(opts, OPT_UNDO));
    if (output_format_get(opts, &format, &err) != ERR_OK
        || request(opts, "drain", args, &response, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format == OUTPUT_TABLE) {
        print_drained(response, &out);
    } else {
        output_object(response, format, &out);
    }
    return output_flush_as(&out, format);
}

/* clang-format off */
const struct verb cli_agents = {
    .name = "agents", .fn = cmd_agents, .options = OPTS(QUERY_OPTIONS),
    .summary = "List agents with their resources and running trials",
    .text = "The state of an agent is one of:\n"
            "  working, idle       connected, with or without running trials\n"
            "  draining, drained   gets no new trials; see `winnow drain`\n"
            "  leaving             shutting down\n"
            "  set aside           quarantined after repeated failures; see `winnow explain`\n"
            "  away                disconnected\n",
    .example = "  winnow agents --connect tcp://127.0.0.1:5570\n",
};

const struct verb cli_drain = {
    .name = "drain", .fn = cmd_drain, .args = "AGENT", .args_min = 1, .args_max = 1,
    .options = OPTS(QUERY_OPTIONS, OPT_UNDO),
    .says = { { OPT_UNDO, "assign trials to the agent again" } },
    .summary = "Stop assigning trials to an agent, for example for maintenance",
    .text = "Running trials are allowed to finish. The agent stays drained across restarts,\n"
            "until you use --undo. AGENT is a name from `winnow agents`, a prefix of one, or a\n"
            "host: then all its agents are drained, and pools start no new jobs there.\n",
    .example = "  winnow drain node7\n"
               "  winnow drain node7 --undo\n",
};
/* clang-format on */
