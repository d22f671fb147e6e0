/* SPDX-License-Identifier: Apache-2.0 */
/* shared_home.h – homes that several machines use in turn
 * (docs/reference/sweep-changes.md).
 *
 * SQLite is not safe on a network file system. A shared home therefore keeps its
 * database as a journal in HOME/journal, and each process works on a local copy.
 * Artifacts, packages, logs and keys are ordinary files of the home, as in a local one.
 * store_open and store_reader_open handle both kinds. */
#ifndef STORE_SHARED_HOME_H
#define STORE_SHARED_HOME_H

#include "base/base.h"
#include "store/journal/journal.h"

/* Decided by what the home contains, not by its file system: the machine that exports
 * it sees a local disk. */
bool home_is_shared(const char *home);

/* Makes `home` a shared home. Its database is a copy of the SQLite file db_path, which
 * must have no writer; NULL: a new store. ERR_EXISTS: it is already shared. */
enum err_code home_make_shared(const char *home, const char *db_path, struct err *err);

/* Before a home is opened for writing: a new home on a network file system becomes a
 * shared one, and so does a backup that was put there. ERR_UNSUPPORTED: it is a local
 * home of another machine. */
enum err_code home_prepare(const char *home, struct err *err);

/* The holder of a shared home; holder_fini. */
enum err_code home_holder(const char *home, struct holder *out, struct err *err);

/* Whether a live process holds a shared home. */
bool home_is_held(const char *home);

/* For the process that writes the home. In a shared home both functions are fenced:
 * they have no effect once another process has taken over (ERR_LOCKED), which may need
 * the files as they are. The paths contain a slash. */
enum err_code
home_rename_file(const char *home, const char *from, const char *to, struct err *err);
enum err_code home_remove_file(const char *home, const char *path, struct err *err);

#endif
