/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_complete.c – `winnow complete WORD…`: what may stand at the cursor, for shells.
 * The last word is the one being typed.
 *
 * One proposal a line, with a tab and words about it if there are any. The line
 * `:files` or `:folders` asks the shell for its own. Never says an error: somebody is
 * typing. */
#include "cli/io/cmd.h"

#include <string.h>

#include "cli/commands.h"
#include "cli/complete/cursor.h"
#include "cli/complete/suggestions.h"
#include "cli/io/output.h"
#include "cli/mlflow/models.h"
#include "cli/plot/kinds.h"
#include "core/states.h"

static void propose_verbs(struct proposals *to)
{
    size_t len = 0;
    const struct verb *verbs = verbs_list(&len);
    for (size_t i = 0; i < len; i++) {
        if (!verbs[i].hidden) {
            proposals_add(to, verbs[i].name, verbs[i].summary);
        }
    }
}

static void propose_options(const struct verb *verb, struct proposals *to)
{
    struct opt_about about;
    for (size_t id = 0; id < OPT_NR; id++) {
        if (opt_about(verb, (enum opt_id)id, &about)) {
            proposals_add(to, about.name, about.help);
        }
    }
}

static void propose_words(const char *const *words, struct proposals *to)
{
    for (; *words != NULL; words++) {
        proposals_add(to, *words, NULL);
    }
}

static void propose(const struct place *place, struct proposals *to)
{
    static const char *const formats[] = { "table", "json", "csv", "tsv", NULL };
    static const char *const exports[] = { "csv", "jsonl", NULL };
    switch (place->kind) {
    case PLACE_VERB:
        propose_verbs(to);
        return;
    case PLACE_OPTION:
        propose_options(place->verb, to);
        return;
    case PLACE_FILE:
        strbuf_adds(&to->out, ":files\n");
        return;
    case PLACE_FOLDER:
        strbuf_adds(&to->out, ":folders\n");
        return;
    case PLACE_FORMAT:
        propose_words(formats, to);
        return;
    case PLACE_EXPORT:
        propose_words(exports, to);
        return;
    case PLACE_STATE:
        for (size_t i = 0; i < TRIAL_STATE_NR; i++) {
            proposals_add(to, trial_state_name((enum trial_state)i), NULL);
        }
        return;
    case PLACE_MODELS:
        for (size_t i = 0; models_word(i) != NULL; i++) {
            proposals_add(to, models_word(i), NULL);
        }
        return;
    case PLACE_PLOT:
        for (size_t i = 0; plot_kind(i) != NULL; i++) {
            proposals_add(to, plot_kind(i), NULL);
        }
        return;
    case PLACE_SWEEP:
    case PLACE_RUN:
    case PLACE_TRIAL:
    case PLACE_PARAM:
    case PLACE_NAME:
    case PLACE_DRAWN:
    case PLACE_METRIC:
    case PLACE_MODEL:
    case PLACE_SETTING:
        stored_propose(place, to);
        return;
    case PLACE_NOTHING:
    case PLACE_KIND_NR:
        return;
    }
    UNREACHABLE();
}

int cmd_complete(const struct opts *opts)
{
    struct place place;
    char empty[] = "";
    char *none[] = { empty };
    bool any = opts->raw_argc > 0;
    place_find(any ? opts->raw_argv : none, any ? (size_t)opts->raw_argc : 1,
               verbs_find, &place);
    struct proposals to = { .typed = place.typed,
                            .lead = str_from_n(place.lead, place.lead_len),
                            .out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX) };
    propose(&place, &to);
    int status = output_flush(&to.out);
    strbuf_fini(&to.out);
    return status;
}
