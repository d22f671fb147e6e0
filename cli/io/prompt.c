/* SPDX-License-Identifier: Apache-2.0 */
/* prompt.c – asks the user on the terminal. */
#include "cli/io/prompt.h"

#include <stdio.h>
#include <termios.h>
#include <unistd.h>

#include "base/base.h"

/* A terminal passes on no longer line. */
#define ANSWER_BYTES_MAX 4096

/* Reading would stop a job in the background. */
bool prompt_can_ask(void)
{
    return isatty(STDERR_FILENO) == 1 && tcgetpgrp(STDIN_FILENO) == getpgrp();
}

bool prompt_is_typed(void)
{
    return prompt_can_ask() && getpgrp() == getpid();
}

void prompt_discard_input(void)
{
    (void)tcflush(STDIN_FILENO, TCIFLUSH);
}

char *prompt_ask(const char *question)
{
    char line[ANSWER_BYTES_MAX + 1];
    (void)fputs(question, stderr);
    if (fgets(line, sizeof line, stdin) == NULL) {
        (void)fputc('\n', stderr);
        return NULL;
    }
    return mem_printf("%.*s", STR_ARG(str_trim(str_from(line))));
}
