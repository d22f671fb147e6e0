/* SPDX-License-Identifier: Apache-2.0 */
/* outputs.c – queries a sweep's outputs, and has the home offer them to agents. */
#include "client/connection/results.h"

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "coordinator/coordinator.h"
#include "coordinator/files/packages.h"

/* While another caller stages the same file. */
#define LOCKED_POLL_MS 50

/* Only a running coordinator may have the credentials for the bucket. */
static enum err_code stage_some(const struct where *where,
                                const json_t *file,
                                bool *whole_out,
                                struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("hash", json_text(file, "hash"));
    AUTO_JSON json_t *response = NULL;
    json_put_i64(args, "size", json_int(file, "size"));
    json_put_bool(args, "from_artifact", true);
    enum err_code code =
        where->connect != NULL || json_str(file, "place") != NULL
            ? where_call(where, PACKAGE_PUT_VERB, args, &response, err)
            : coordinator_offline(where->home, PACKAGE_PUT_VERB, args, &response, err);
    *whole_out = json_flag(response, "whole");
    return code;
}

static enum err_code
stage_file(const struct where *where, const json_t *file, struct err *err)
{
    for (bool whole = false; !whole;) {
        struct err why = {};
        enum err_code code = stage_some(where, file, &whole, &why);
        if (code == ERR_LOCKED) {
            clock_sleep_ms(LOCKED_POLL_MS);
        } else if (code != ERR_OK) {
            return err_set(err, code, "cannot pass '%s' to the next step: %s",
                           json_text(file, "path"), why.msg);
        }
    }
    return ERR_OK;
}

enum err_code where_outputs(const struct where *where,
                            const char *sweep,
                            bool stage,
                            json_t **out,
                            struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    enum err_code code = where_ask(where, "outputs", "sweep", sweep, &response, err);
    const json_t *files = stage && strcmp(json_text(response, "state"), "ready") == 0
                              ? json_object_get(response, "files")
                              : NULL;
    for (size_t i = 0; code == ERR_OK && i < json_array_size(files); i++) {
        code = stage_file(where, json_array_get(files, i), err);
    }
    if (code == ERR_OK) {
        *out = json_incref(response);
    }
    return code;
}
