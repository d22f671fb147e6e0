/* SPDX-License-Identifier: Apache-2.0 */
/* home_place.h – where a home was when it was last written, recorded in
 * HOME/place.json.
 *
 * A project directory is often copied or moved together with its home. A copy must not
 * control the original's coordinator, jobs or checkpoints, and the sweeps of both must
 * run in the directory that is now around the home. Backups have no such file. */
#ifndef STORE_HOME_PLACE_H
#define STORE_HOME_PLACE_H

#include "base/base.h"
#include "base/warn.h"

struct db;

/* The home is a copy of another that still exists, and has not been written since. The
 * same directory under another mount path is not a copy. */
bool home_is_unadopted_copy(const char *home);

/* The directory whose default home this is (owned); NULL: it has another name. */
char *home_project_root(const char *home) MUST_USE;

/* For a writer that has just opened `db`. Gives a copy its own home id, and points the
 * sweeps of a moved or copied project to its new directory. Errors are the
 * connection's. `warn` may be NULL. */
void home_adopt(const char *home, struct db *db, warn_fn *warn);

/* Sweeps with a smaller key than this came with a copy; 0: the home is no copy. */
uint32_t home_inherited_sweeps(const char *home);

#endif
