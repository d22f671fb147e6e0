/* SPDX-License-Identifier: Apache-2.0 */
/* trial_port.c – a free TCP port for each attempt, and how launchers receive it. */
#include "agent/trial_port.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

#include "base/base.h"
#include "base/sys/fsx.h"
#include "base/text.h"

#define TRIES_MAX 32

/* For torch.distributed and what is built on it, and for torchrun. */
const char *const trial_port_variables[] = { "MASTER_PORT", "PET_MASTER_PORT",
                                             nullptr };

/* The socket is not kept, or a program without SO_REUSEADDR could not bind the port. */
static uint16_t find_free(void)
{
    struct sockaddr_in address = { .sin_family = AF_INET };
    socklen_t len = sizeof address;
    AUTO_FD int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return fd >= 0 && bind(fd, (struct sockaddr *)&address, len) == 0
                   && getsockname(fd, (struct sockaddr *)&address, &len) == 0
               ? ntohs(address.sin_port)
               : 0;
}

uint16_t trial_port_take(struct recent_ports *recent)
{
    uint16_t port = 0;
    bool is_recent = true;
    for (int tries = 0; is_recent && tries < TRIES_MAX; tries++) {
        port = find_free();
        is_recent = false;
        for (size_t i = 0; i < ARRAY_LEN(recent->ports); i++) {
            is_recent |= recent->ports[i] == port;
        }
    }
    recent->ports[recent->next++ % ARRAY_LEN(recent->ports)] = port;
    return port;
}

bool trial_port_is_variable(const char *entry)
{
    bool found = false;
    for (const char *const *name = trial_port_variables; *name != nullptr; name++) {
        found |= text_has_head(entry, *name, '=');
    }
    return found;
}

/* `env NAME=value uv run` */
static bool precedes_program(const char *word)
{
    return strchr(word, '=') != nullptr || strcmp(word, "env") == 0
           || strcmp(word, "uv") == 0 || strcmp(word, "run") == 0;
}

const char *trial_port_option(const struct argv *argv, size_t at)
{
    size_t first = 0;
    while (first < at && precedes_program(argv->words[first])) {
        first++;
    }
    const char *program = text_base_name(argv->words[first]);
    if (at == first && strcmp(program, "deepspeed") == 0) {
        return "--master_port";
    }
    return at == first + 1 && strcmp(program, "accelerate") == 0
                   && strcmp(argv->words[at], "launch") == 0
               ? "--main_process_port"
               : nullptr;
}
