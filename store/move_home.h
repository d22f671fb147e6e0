/* SPDX-License-Identifier: Apache-2.0 */
/* move_home.h – turns a local home into a shared one (shared_home.h). */
#ifndef STORE_MOVE_HOME_H
#define STORE_MOVE_HOME_H

#include "base/base.h"

/* `to` may be `from` itself, or a directory without a store. The home keeps its id, so
 * its agents and jobs continue with it. If it was elsewhere, `from` is renamed to
 * *retired_out (owned; else NULL) so that nothing writes it again. ERR_LOCKED: it is in
 * use. If this is interrupted before `to` has a store, it can be repeated. */
enum err_code
home_move(const char *from, const char *to, char **retired_out, struct err *err);

#endif
