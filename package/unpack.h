/* SPDX-License-Identifier: Apache-2.0 */
/* unpack.h – an archive as a new folder. The archive may be hostile: nothing is ever
 * written outside the folder, and memory and disk are bounded by the limits, whatever
 * its headers say. Blocking; any thread. */
#ifndef PACKAGE_UNPACK_H
#define PACKAGE_UNPACK_H

#include "base/compiler.h"
#include "base/err.h"
#include "package/pack.h"

/* Unpacks into `folder`, which must not exist while its parent must. The work is done
 * in a hidden folder beside it (`.unpack-…`, which a killed process leaves), synced,
 * and renamed when all is there, so `folder` is whole or absent. Nothing in the result
 * can be written (chmod a-w); executable bits are kept, owners and times are not.
 *
 * Archives: tar, also compressed with gzip, xz, zstd or bzip2, and zip. Refused, each
 * with its name: absolute paths and `..`, entries below a link, links that lead out of
 * the folder, devices, pipes, the same file twice, hard links to what is not in the
 * archive. Names may be any bytes; those which the archive itself declares as UTF-8
 * must be that.
 *
 * ERR_EXISTS: the folder is there, perhaps made by another process meanwhile.
 * ERR_CORRUPT: no archive, or cut short. ERR_INVALID: an entry that is refused.
 * ERR_TOOBIG: beyond the limits. limits may be NULL. */
enum err_code package_unpack(const char *archive,
                             const char *folder,
                             const struct package_limits *limits,
                             struct err *err);

#endif
