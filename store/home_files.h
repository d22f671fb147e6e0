/* SPDX-License-Identifier: Apache-2.0 */
/* home_files.h – the files that a home consists of. */
#ifndef STORE_HOME_FILES_H
#define STORE_HOME_FILES_H

#include "base/sys/anchor.h"
#include "base/sys/owner.h"

/* Patterns for the names that winnow creates at the top of a home. */
#define HOME_NAMES                                                                     \
    "access agent agent-[0-9]* artifacts blobs bucket call-* chaos chaos-ballast "     \
    "command coordinator.err coordinator.log environments home-on-host jobs keys "     \
    "journal journal.[0-9]* launch.d launch.json launches lock logs optuna shared "    \
    "place.json reserve staging store.db store.db-* undelivered winnow.sock .nfs* "    \
    ".probe-* *.*.tmp"

/* Of a home that has been opened for writing. */
struct anchor *home_anchor(const char *home) MUST_USE;

/* Fails now if another user's directory would later reject a trial's log or files. */
enum err_code home_check_owner(const char *home, struct err *err);

#endif
