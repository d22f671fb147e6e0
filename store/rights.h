/* SPDX-License-Identifier: Apache-2.0 */
/* rights.h – permission checks of control requests whose objects are in the store.
 * Each opens the home for reading and blocks. An object that the caller may not read is
 * reported like one that does not exist. */
#ifndef STORE_RIGHTS_H
#define STORE_RIGHTS_H

#include "base/base.h"
#include "core/access/access.h"

/* A sweep's tag: the hash of its uncommitted changes, which its readers may fetch. */
#define TAG_SOURCE_DIFF "winnow.source.diff"

struct sweep_spec;

/* All fields are borrowed. For files, the home's owner needs no policy. */
struct home_caller {
    const char *home;
    struct policy *policy;
    const struct principal *who;
};

enum err_code rights_check_run(const struct home_caller *caller,
                               enum policy_action action,
                               const char *run_id,
                               struct err *err);

/* A new sweep, and the runs that its tags name, or NULL. */
struct sweep_references {
    const struct sweep_spec *spec;
    const char *parent;
    const char *reproduces;
};

/* Whether the caller may run the sweep in its experiment, nest it under its parent,
 * read the runs that it uses, and register its model. */
enum err_code rights_check_sweep(const struct home_caller *caller,
                                 const struct sweep_references *sweep,
                                 struct err *err);

#endif
