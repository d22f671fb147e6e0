/* SPDX-License-Identifier: Apache-2.0 */
/* weigh.h – says which parts of a project make it too big. Pure. */
#ifndef PACKAGE_WEIGH_H
#define PACKAGE_WEIGH_H

#include "base/compiler.h"
#include "base/err.h"
#include "package/scan.h"

/* ERR_TOOBIG when the list is beyond the limits, with its largest entries and what can
 * be done about them. */
enum err_code weigh_check(const struct scan *scan,
                          const struct package_limits *limits,
                          struct err *err);

#endif
