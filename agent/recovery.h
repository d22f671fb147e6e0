/* SPDX-License-Identifier: Apache-2.0 */
/* recovery.h – delivers the files of attempts whose agent process was killed.
 *
 * An attempt with a checkpoint is continued, not repeated, so the files that it wrote
 * are not written again. While it runs, a marker in attempts/ says where they are. The
 * next agent process captures them and reports them under that attempt's number. */
#ifndef AGENT_RECOVERY_H
#define AGENT_RECOVERY_H

#include <stdbool.h>

struct agent;
struct trial;
struct recovery;

/* Writes the marker; the attempt's program is about to start. */
void recovery_mark(struct trial *trial);
/* Removes it, if there is one. */
void recovery_unmark(struct trial *trial);

/* At start-up. NULL: there are no markers, and nothing in attempts/ is needed. */
struct recovery *recovery_open(struct agent *agent);
/* Continues agent->recovery, if there is one, once the earlier process's programs have
 * exited and the coordinator has given up their attempts. At its end it is set to NULL,
 * and waiting trials start. */
void recovery_poll(struct agent *agent);
/* For agent_close. What was not delivered stays for the next process. */
void recovery_close(struct agent *agent);

#endif
