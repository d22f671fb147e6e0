/* SPDX-License-Identifier: Apache-2.0 */
/* v1.c – finds the request that an HTTP path names, and the arguments in the path. */
#include "coordinator/http/v1.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "core/tracking/path_form.h"

/* A number stays a number where verbs expect one. */
static void type_trial(json_t *args)
{
    int64_t number = 0;
    const char *text = json_str(args, "trial");
    if (text != NULL && num_parse_i64(str_from(text), &number) == ERR_OK) {
        json_put_i64(args, "trial", number);
    }
}

/* A trial is named by its sweep and number: "svm/17". */
static void join_number(json_t *args)
{
    static const char *const names[] = { "ref", "run" };
    const char *number = json_str(args, "number");
    for (size_t i = 0; number != NULL && i < ARRAY_LEN(names); i++) {
        const char *sweep = json_str(args, names[i]);
        if (sweep != NULL) {
            AUTO_FREE char *both = mem_printf("%s/%s", sweep, number);
            json_put_str(args, names[i], both);
        }
    }
    IGNORE_ERR(json_object_del(args, "number"), "mostly there is none");
}

const struct request_row *v1_find(const char *method, struct str path, json_t *args)
{
    for (enum verb_id id = 0; id < VERB_NR; id++) {
        const struct request_row *verb = verb_get(id);
        for (const struct verb_route *at = verb->routes; at->path != NULL; at++) {
            if (strcmp(at->method, method) == 0
                && path_form_fits(at->path, path, NULL)) {
                IGNORE_ERR(!path_form_fits(at->path, path, args),
                           "it was just seen to fit");
                type_trial(args);
                join_number(args);
                return verb;
            }
        }
    }
    return NULL;
}
