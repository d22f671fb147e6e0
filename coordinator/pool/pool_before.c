/* SPDX-License-Identifier: Apache-2.0 */
/* pool_before.c – wraps the user's `before` commands in a check of their status.
 *
 * `module`, `conda activate` and activation scripts do not survive `set -e`, so traps
 * check only the user's own commands. The status alone cannot tell `[ -e x ] && y`,
 * also at the end of a sourced file, from `cd missing && y`: there, a command has
 * failed if it also wrote to the job's log. A shell other than bash has no such traps,
 * and only its last status is checked. */
#include "coordinator/pool/pool_before.h"

#include "base/base.h"

static const char prologue[] =
    "winnow_log=/proc/$$/fd/2 winnow_script=${BASH_SOURCE-} winnow_command=\n"
    "winnow_size() { if [ -f $winnow_log ]; then command -p wc -c <$winnow_log; else "
    "echo 0; fi; }\n"
    "winnow_from=$(winnow_size)\n"
    "winnow_fail() {\n"
    "    set +x -- $1 \"$([ ! -f $winnow_log ] || command -p tail -c +$((winnow_from + "
    "1)) $winnow_log |\n"
    "        command -p tr -s '[:space:]' ' ' | command -p head -c 240)\"\n"
    "    printf '%s\\n' \"before: ${winnow_command:-a command} failed with status "
    "$1${2:+: ${2% }}\" >&2\n"
    "    exit $1\n"
    "}\n"
    "winnow_check() {\n"
    "    case $1:$- in 0:* | *x*) return 0 ;; esac\n"
    "    [ $(winnow_size) = $winnow_from ] || winnow_fail $1\n"
    "}\n"
    "winnow_next() {\n"
    "    case \\'$2\\' in \\'winnow_* | \"$winnow_command\") return 0 ;; esac\n"
    "    [ $winnow_handles_errors = 1 ] || winnow_check $1\n"
    "    winnow_command=\\'$2\\' winnow_from=$(winnow_size)\n"
    "}\n"
    "winnow_error() {\n"
    "    [ \"$2\" = \"$winnow_script\" ] || return 0\n"
    "    case $winnow_command in ?source\\ * | ?.\\ * | ?eval\\ *) winnow_check $1 ;; "
    "*) "
    "winnow_fail $1 ;; esac\n"
    "}\n"
    "[ -z \"${BASH_VERSION-}\" ] || {\n"
    "    trap 'winnow_error $? \"${BASH_SOURCE-}\"' ERR\n"
    "    trap 'winnow_next $? \"$BASH_COMMAND\"' DEBUG\n"
    "}\n";

static const char epilogue[] = "winnow_check $?\n"
                               "[ -z \"${BASH_VERSION-}\" ] || trap - DEBUG ERR";

/* Whether a command may run because the previous one has failed. */
static bool handles_errors(const char *before)
{
    static const char *const words[] = { "||", "if ", "while ", "until " };
    bool found = false;
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        found = found || strstr(before, words[i]) != NULL;
    }
    return found;
}

char *pool_before_script(const char *before)
{
    if (before == NULL || before[0] == '\0') {
        return mem_strdup("");
    }
    return mem_printf("winnow_handles_errors=%d\n%s%s\n\n%s", handles_errors(before),
                      prologue, before, epilogue);
}
