/* SPDX-License-Identifier: Apache-2.0 */
/* send_request.c – `send_request --home|--connect PLACE VERB ARGS` prints the response
 * that a command would get. No command prints every response unchanged. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "client/connection/where.h"
#include "coordinator/files/artifact_files.h"

static enum err_code print_response(const struct where *where,
                                    const char *verb,
                                    const json_t *args,
                                    struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *response = NULL;
    if (strcmp(verb, ARTIFACT_READ_VERB) == 0) {
        return look_open(where, &look, err) == ERR_OK
                   ? look_receive(look, json_text(args, "hash"), STDOUT_FILENO, err)
                   : err->code;
    }
    if (where_call(where, verb, args, &response, err) != ERR_OK) {
        return err->code;
    }
    return json_dumpf(response, stdout, JSON_ENCODE_ANY) == 0 ? ERR_OK : ERR_IO;
}

int main(int argc, char **argv)
{
    ASSERT(argc == 5);
    bool is_home = strcmp(argv[1], "--home") == 0;
    const struct where where = { .home = is_home ? argv[2] : "",
                                 .connect = is_home ? NULL : argv[2] };
    AUTO_JSON json_t *args = json_loads(argv[4], 0, NULL);
    struct err err = {};
    if (print_response(&where, argv[3], args, &err) != ERR_OK) {
        (void)fprintf(stderr, "%s\n", err.msg);
        return 1;
    }
    return 0;
}
