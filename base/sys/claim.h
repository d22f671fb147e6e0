/* SPDX-License-Identifier: Apache-2.0 */
/* claim.h – exclusive use of something on a shared file system, where flock may fail or
 * exclude only the processes of one host.
 *
 * A claim is a file, created with O_EXCL, that names a process. On that process's
 * machine it holds exactly as long as the process lives. Other machines cannot see the
 * process, and go by the file's age; so its owner refreshes it every CLAIM_REFRESH_MS.
 * Blocking; any thread. */
#ifndef BASE_SYS_CLAIM_H
#define BASE_SYS_CLAIM_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

#define CLAIM_REFRESH_MS ((int64_t)15000)
/* Well above the minute for which NFS caches attributes. */
#define CLAIM_STALE_MS ((int64_t)180000)
/* Within a home's lease, for what that lease protects too. */
#define CLAIM_HOME_REFRESH_MS ((int64_t)3000)
#define CLAIM_HOME_STALE_MS   ((int64_t)10000)

/* ERR_LOCKED: a live process holds it, which may be this one. */
enum err_code claim_take(const char *path, struct err *err);
/* NFS 3 keeps a dead machine's flock for ever. If another machine has not refreshed the
 * claim for stale_ms, removes it and the file that its owner had locked, if any. */
void claim_break_lock(const char *path, const char *lock, int64_t stale_ms);
/* Both do nothing unless this process holds it. */
void claim_refresh(const char *path);
void claim_release(const char *path);

#endif
