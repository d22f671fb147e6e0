/* SPDX-License-Identifier: Apache-2.0 */
/* access_commands.h – the entries of the commands for users and permissions in the
 * table of commands.c, which defines the option list QUERY. */
#ifndef CLI_ACCESS_ACCESS_COMMANDS_H
#define CLI_ACCESS_ACCESS_COMMANDS_H

#include "cli/io/opt.h"

int cmd_users(const struct opts *opts);
int cmd_groups(const struct opts *opts);
int cmd_tokens(const struct opts *opts);
int cmd_grant(const struct opts *opts);
int cmd_revoke(const struct opts *opts);
int cmd_grants(const struct opts *opts);
int cmd_whoami(const struct opts *opts);

/* clang-format off */
#define LIFETIME_HELP { OPT_FOR, "lifetime of the token, such as 30d, or never (default 365d)" }

#define ACCESS_COMMANDS \
    { .name = "users", .fn = cmd_users, .args = "[SUBCOMMAND …]", .args_max = 2, \
      .options = OPTS(QUERY, OPT_GROUPS, OPT_ADMIN, OPT_NO_ADMIN, OPT_ACCOUNT, OPT_FOR), \
      .says = { LIFETIME_HELP }, \
      .summary = "List, add, change or remove users", \
      .text = "  ls           list the users (the default)\n" \
              "  add NAME     add a user, and print a token that is not shown again\n" \
              "  set NAME     change the user's groups, admin rights or Unix account\n" \
              "  rm NAME      revoke the user's tokens, keys and grants; the name is never reused\n\n" \
              "New users can read everything that is not hidden, and create experiments and\n" \
              "models. Submitting sweeps needs RUN. See docs/guides/teams.md.\n", \
      .example = "  winnow users add alice --groups lab\n" \
                 "  winnow users set alice --account alice\n" }, \
    { .name = "groups", .fn = cmd_groups, .args = "[SUBCOMMAND …]", .args_max = OPT_ARGS_MAX, \
      .options = OPTS(QUERY), \
      .summary = "List, add, change or remove groups of users", \
      .text = "  ls                    list the groups (the default)\n" \
              "  add GROUP [USER…]     create the group if necessary, and add the users\n" \
              "  rm-user GROUP USER…   remove users from the group\n" \
              "  rm GROUP              remove the group and its grants; the name is never reused\n", \
      .example = "  winnow groups add leads alice bob\n" }, \
    { .name = "tokens", .fn = cmd_tokens, .args = "[SUBCOMMAND …]", .args_max = 2, \
      .options = OPTS(QUERY, OPT_USER, OPT_READ_ONLY, OPT_FOR, OPT_MESSAGE), \
      .says = { LIFETIME_HELP, { OPT_MESSAGE, "description of the token" } }, \
      .summary = "List, create, expire or revoke HTTP tokens", \
      .text = "  ls           list the tokens (the default)\n" \
              "  create       print a new token, which is not shown again\n" \
              "  expire ID    let the token expire now, or after the time given with --for\n" \
              "  revoke ID    revoke the token\n\n" \
              "A read-only token without --user reads what `everybody` may read. It needs no\n" \
              "users, and works immediately on a running coordinator.\n", \
      .example = "  winnow tokens create --read-only -m 'status screen'\n" \
                 "  winnow tokens create --user alice --for 30d\n" }, \
    { .name = "grant", .fn = cmd_grant, .args = "WHO LEVEL [OBJECT]", .args_min = 2, \
      .args_max = 3, .options = OPTS(QUERY, OPT_CREATE), \
      .summary = "Set a permission on an experiment or model", \
      .text = "WHO is a user, @GROUP or everybody. LEVEL is NO_PERMISSIONS, READ, EDIT or\n" \
              "MANAGE. OBJECT is experiment:NAME, model:NAME, 'experiment:*', 'model:*' or '*'.\n" \
              "A user's own grant counts first, then the highest of the user's groups, then\n" \
              "that of everybody, which is READ by default.\n\n" \
              "The level RUN is the separate right to submit sweeps, and so to run code on\n" \
              "agents. It also needs EDIT on the experiment. Without OBJECT it applies to all\n" \
              "experiments.\n", \
      .example = "  winnow grant @lab EDIT experiment:vision\n" \
                 "  winnow grant @lab RUN\n" \
                 "  winnow grant everybody NO_PERMISSIONS model:salaries\n" }, \
    { .name = "revoke", .fn = cmd_revoke, .args = "WHO [LEVEL] [OBJECT]", .args_min = 2, \
      .args_max = 3, .options = OPTS(QUERY), \
      .summary = "Remove a grant", \
      .text = "Other grants and the default then apply. To deny access, grant NO_PERMISSIONS.\n" \
              "RUN is revoked only if it is given as LEVEL.\n", \
      .example = "  winnow revoke @lab experiment:vision\n" \
                 "  winnow revoke alice RUN\n" }, \
    { .name = "grants", .fn = cmd_grants, .args = "[OBJECT]", .args_max = 1, \
      .options = OPTS(QUERY), \
      .summary = "List grants", \
      .text = "Lists the grants on objects that you manage, and those that apply to you.\n", \
      .example = "  winnow grants experiment:vision\n" }, \
    { .name = "whoami", .fn = cmd_whoami, .args = "[OBJECT]", .args_max = 1, \
      .options = OPTS(QUERY, OPT_USER), \
      .says = { { OPT_USER, "show the permissions of this user (admins only)" } }, \
      .summary = "Show your identity and effective permissions", \
      .example = "  winnow whoami --connect tcp://lab:5570 --key alice.key\n" \
                 "  winnow whoami --user alice model:digits\n" }
/* clang-format on */

#endif
