/* SPDX-License-Identifier: Apache-2.0 */
/* audit_commands.h – the entries of `audit` and `webhooks` in the table of commands.c,
 * which defines the option list QUERY. */
#ifndef CLI_ACCESS_AUDIT_COMMANDS_H
#define CLI_ACCESS_AUDIT_COMMANDS_H

#include "cli/io/opt.h"

int cmd_audit(const struct opts *opts);
int cmd_webhooks(const struct opts *opts);

/* clang-format off */
#define AUDIT_COMMANDS \
    { .name = "audit", .fn = cmd_audit, .args = "[OBJECT]", .args_max = 1, \
      .options = OPTS(QUERY, OPT_USER, OPT_ACTION, OPT_SINCE, OPT_UNTIL, OPT_LIMIT, OPT_PAGE), \
      .says = { { OPT_USER, "only changes by this verified user" } }, \
      .summary = "Show who changed what, newest first", \
      .text = "Lists changes of the registry, users, tokens and grants, deletions, and the\n" \
              "control of sweeps, as far as you may read their objects. OBJECT is model:NAME,\n" \
              "sweep:NAME, experiment:NAME, user:NAME and so on, and may contain '*'.\n" \
              "See docs/guides/audit.md.\n", \
      .example = "  winnow audit model:digits\n" \
                 "  winnow audit --user alice --action 'sweeps/*' --since 7d\n" }, \
    { .name = "webhooks", .fn = cmd_webhooks, .args = "[COMMAND …]", .args_max = 3, \
      .options = OPTS(QUERY, OPT_ACTION, OPT_OF_MODEL), \
      .says = { { OPT_ACTION, "deliver only these actions, separated by commas" } }, \
      .summary = "List, add or remove webhooks for registry changes", \
      .text = "  ls             list the webhooks and their pending deliveries (the default)\n" \
              "  add NAME URL   add a webhook, and print its signing secret once\n" \
              "  rm NAME        remove a webhook and its pending deliveries\n" \
              "  skip NAME      give up the oldest pending delivery\n\n" \
              "The coordinator posts each change in order, and retries until it is accepted.\n" \
              "Only admins may use this command. See docs/guides/audit.md.\n", \
      .example = "  winnow webhooks add deploy https://ci.example.org/hook --model digits\n" }
/* clang-format on */

#endif
