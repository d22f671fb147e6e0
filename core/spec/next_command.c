/* SPDX-License-Identifier: Apache-2.0 */
/* next_command.c – the advice for each kind of sweep in each state. */
#include "core/spec/next_command.h"

#include "base/times.h"
#include "base/yaml.h"
#include "core/spec/sweep_spec.h"

bool sweep_text_has_program(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    return yaml_parse(text, strlen(text), "", &root, NULL) != ERR_OK || root == NULL
           || yaml_get(root, "command") != NULL || yaml_get(root, "project") != NULL;
}

static char *extend(const struct sweep_standing *sweep)
{
    const struct budget *budget = &sweep->spec->budget;
    const char *ref = sweep->ref;
    const char *resume = sweep->state == SWEEP_STOPPED ? " --resume" : "";
    if (sweep->spec->once) {
        return mem_printf("winnow reproduce %s/0", ref);
    }
    if ((sweep->spec->continues != NULL || sweep->spec->population != NULL)
        && (sweep->end == SWEEP_END_NONE || sweep->end == SWEEP_END_TRIED)) {
        return mem_printf("winnow continue %s", ref);
    }
    switch (sweep->end) {
    case SWEEP_END_TRIALS:
        return mem_printf("winnow edit %s%s --set budget.trials=%llu", ref, resume,
                          2ULL * budget->trials);
    case SWEEP_END_TIME:
        return mem_printf("winnow edit %s%s --set budget.time=%llds", ref, resume,
                          (long long)(2 * budget->time_ms + MS_PER_S - 1) / MS_PER_S);
    case SWEEP_END_TARGET:
        return mem_printf("winnow edit %s%s --unset budget.target", ref, resume);
    case SWEEP_END_PATIENCE:
        return mem_printf("winnow edit %s%s --set budget.patience=%llu", ref, resume,
                          2ULL * budget->patience.trials);
    case SWEEP_END_NONE:
    case SWEEP_END_TRIED:
    case SWEEP_END_NR:
        break;
    }
    return mem_printf("a wider space, through `winnow edit %s`", ref);
}

char *sweep_next_command(const struct sweep_standing *sweep)
{
    if (strstr(sweep->text, OPTUNA_RUNNER) != NULL) {
        return mem_strdup("the same winnow optuna command");
    }
    if (sweep->end != SWEEP_END_NONE || sweep->state == SWEEP_FINISHED) {
        return extend(sweep);
    }
    if (sweep->state == SWEEP_RUNNING && !sweep_text_has_program(sweep->text)) {
        return mem_strdup("its Python program or ask-tell client");
    }
    return mem_printf(sweep->state == SWEEP_FAILED ? "winnow retry %s"
                                                   : "winnow resume %s",
                      sweep->ref);
}
