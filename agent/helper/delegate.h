/* SPDX-License-Identifier: Apache-2.0 */
/* delegate.h – `winnow delegate LINK COMMAND…`: a trial's process, while a process that
 * is already running does its work (python/winnow/optuna_runner/trials/server.py).
 *
 * LINK is a symbolic link to a SOCK_SEQPACKET socket. The server reads the trial's
 * environment from /proc, and sends two pipes with its output and errors, and perhaps
 * two descriptors that get a copy of them. Its second message is the exit status in
 * decimal, or a negated signal. If no server sends pipes, COMMAND runs instead. */
#ifndef AGENT_HELPER_DELEGATE_H
#define AGENT_HELPER_DELEGATE_H

int delegate_main(const char *link, char **command);

#endif
