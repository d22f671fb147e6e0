/* SPDX-License-Identifier: Apache-2.0 */
/* decide.c – gets the decision from a dry run of the file as an edit. */
#include "client/start/decide.h"

#include "base/json_reader.h"
#include "base/limits.h"
#include "client/project/project.h"

bool start_has_ended(const json_t *sweep)
{
    const char *state = json_text(sweep, "state");
    return strcmp(state, "running") != 0 && strcmp(state, "paused") != 0;
}

bool start_is_held(const json_t *sweep)
{
    return strcmp(json_text(sweep, "state"), "running") == 0
           && !json_flag(sweep, "interrupted");
}

enum file_decision start_decide(const struct where *where,
                                const struct spec_file *file,
                                const struct sweep_spec *spec,
                                const json_t *sweep,
                                json_t **earlier_out)
{
    const struct ev_steer steer = { .verb = STEER_EDIT,
                                    .sweep = json_text(sweep, "id"),
                                    .cause = "edited from the command line",
                                    .edit = { .text = file->text,
                                              .source = file->source,
                                              .mlproject = file->mlproject,
                                              .resume = true,
                                              .dry_run = true } };
    struct err refusal = {};
    AUTO_JSON json_t *response = NULL;
    IGNORE_ERR(where_steer(where, &steer, NULL, &response, &refusal), "see below");
    json_t *earlier = json_object_get(response, "earlier");
    const char *name = json_text(earlier, "decision");
    for (enum file_decision each = FILE_NEW; each <= FILE_REFUSE; each++) {
        if (strcmp(name, file_decision_name(each)) == 0) {
            *earlier_out = json_incref(earlier);
            return each;
        }
    }
    /* The edit is refused, or the coordinator gave no answer. */
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_SWEEP_SPEC struct sweep_spec *stored =
        edited_file_parse(file, json_text(sweep, "text"));
    bool differs = stored == NULL || sweep_spec_diff(stored, spec, &keys) > 0;
    *earlier_out = json_object_with("refusal", refusal.msg);
    json_put_str(*earlier_out, "differs", strbuf_cstr(&keys));
    json_put_bool(*earlier_out, "is_guess", refusal.code != ERR_STATE);
    if (!start_has_ended(sweep)) {
        return differs ? FILE_REFUSE : FILE_RESUME;
    }
    return differs || strcmp(json_text(sweep, "state"), "finished") != 0 ? FILE_NEW
                                                                         : FILE_NOTHING;
}
