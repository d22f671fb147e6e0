/* SPDX-License-Identifier: Apache-2.0 */
/* save_signals.h – the values of `run.save_signal`. A spec holds the position in this
 * list, from 1, because the signals' numbers depend on the agent's machine. */
#ifndef CORE_SPEC_SAVE_SIGNALS_H
#define CORE_SPEC_SAVE_SIGNALS_H

#define SAVE_SIGNALS(X) X(SIGUSR1) X(SIGUSR2) X(SIGHUP)

#endif
