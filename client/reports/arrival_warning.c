/* SPDX-License-Identifier: Apache-2.0 */
/* arrival_warning.c – names the parameters of a finished sweep that were neither seen
 * to reach the program nor seen to change its result. Their best values may be chance.
 */
#include "client/reports/live_warnings.h"

#include "analysis/checks/checks.h"
#include "base/json_reader.h"
#include "client/connection/where.h"
#include "core/spec/python_command.h"

#define NAMES_BYTES_MAX ((size_t)4096)

static void add_important(const json_t *result, json_t *seen)
{
    const json_t *rows = json_object_get(result, "parameters");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (json_flag(row, "important")) {
            json_put_bool(seen, json_text(row, "parameter"), true);
        }
    }
}

/* Programs print their settings first, so the start of the log is enough. */
static void
add_confirmed(struct look *look, const json_t *trial, const char *command, json_t *seen)
{
    const char *id = json_text(trial, "run_id");
    AUTO_JSON json_t *log = NULL;
    AUTO_JSON json_t *run = NULL;
    AUTO_DELIVERY struct delivery *delivery =
        delivery_create(str_from(command), STR_LIT(""));
    struct delivery_param param = { .name = NULL };
    json_object_foreach(json_object_get(trial, "params"), param.name, param.given)
    {
        delivery_expect(delivery, &param);
    }
    if (look_ask(look, "log", "run", id, &log, NULL) == ERR_OK) {
        delivery_read_output(delivery, str_from(json_text(log, "data")), false);
    }
    if (look_ask(look, "show", "ref", id, &run, NULL) == ERR_OK) {
        delivery_read_logged(delivery, run, false);
    }
    AUTO_JSON json_t *rows = delivery_report(delivery);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (strcmp(json_text(row, "status"), "confirmed") == 0) {
            json_put_bool(seen, json_text(row, "parameter"), true);
        }
    }
}

/* Nothing stands between winnow and a Python program, and its parser rejects unknown
 * options. So if one argument arrived, all did. `winnow script` sets constants itself.
 */
static bool delivers_all(const struct command_template *template, const json_t *seen)
{
    struct python_command python;
    return python_command_of(template, &python)
           && (python.sets_constants || json_object_size(seen) > 0);
}

static void list_unseen(const struct sweep_spec *spec,
                        const json_t *trial,
                        const json_t *seen,
                        struct strbuf *names)
{
    for (size_t i = 0; i < spec->space->len; i++) {
        const char *name = spec->space->params[i].name;
        /* A config file or wandb.config that is not read has its own warning. */
        bool is_argument = command_uses_param(spec->command, i);
        bool is_in_file = spec->config != NULL || spec->wandb != NULL;
        if (json_object_get(json_object_get(trial, "params"), name) != NULL
            && json_object_get(seen, name) == NULL
            && space_cardinality(spec->space, i) != 1
            && (is_argument ? !delivers_all(spec->command, seen) : !is_in_file)) {
            strbuf_addf(names, "%s%s", names->len > 0 ? ", " : "", name);
        }
    }
}

char *arrival_warning(struct look *look,
                      const struct sweep_spec *spec,
                      const json_t *trial,
                      const json_t *importance)
{
    /* A program that asks for its parameters has received them. */
    if (spec->command == NULL || spec->space->open) {
        return NULL;
    }
    AUTO_JSON json_t *seen = json_object();
    AUTO_FREE char *command = command_usage_text(spec->command);
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(NAMES_BYTES_MAX);
    const json_t *objectives = json_object_get(importance, "objectives");
    add_important(importance, seen);
    for (size_t i = 0; i < json_array_size(objectives); i++) {
        add_important(json_array_get(objectives, i), seen);
    }
    add_confirmed(look, trial, command, seen);
    list_unseen(spec, trial, seen, &names);
    return names.len == 0
               ? NULL
               : mem_printf("no effect of %s was seen, and nothing confirms that the "
                            "program got the value; print or log it to be sure",
                            strbuf_cstr(&names));
}
