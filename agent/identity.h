/* SPDX-License-Identifier: Apache-2.0 */
/* identity.h – the work-dir: whose it is, and what is kept in it between starts. */
#ifndef AGENT_IDENTITY_H
#define AGENT_IDENTITY_H

#include "base/compiler.h"
#include "base/err.h"

#include <stdint.h>

struct identity {
    char *agent_id;
    char *home_id; /* home that spooled reports belong to; NULL: none yet */
    uint64_t boot; /* one more than at the last start */
};

/* Locks `wanted`, or the first of wanted-2, wanted-3, … that no other agent uses, and
 * makes it if needed: tasks of a batch system start in one folder. *dir_out is absolute
 * and owned; the lock goes with its descriptor. ERR_LOCKED: all are used. */
enum err_code
identity_lock(const char *wanted, char **dir_out, int *lock_fd_out, struct err *err);

/* The same for the work-dir of a coordinator's own agent. Holding the home is what
 * keeps other hosts out, so what an agent of another host left is taken over
 * immediately, or after CLAIM_HOME_STALE_MS if it is still locked. Should that agent
 * return, it finds `lock` replaced, and exits. */
enum err_code identity_lock_in_home(const char *wanted,
                                    char **dir_out,
                                    int *lock_fd_out,
                                    struct err *err);
/* Locks exactly that directory. */
enum err_code
identity_lock_one(const char *dir, bool in_home, int *lock_fd_out, struct err *err);
/* Call every CLAIM_REFRESH_MS, or CLAIM_HOME_REFRESH_MS: see base/sys/claim.h. */
void identity_refresh_lock(const char *work_dir);
void identity_unlock(const char *work_dir, int lock_fd);
/* Whether no agent uses the directory, and the last one's trials have ended. An agent
 * that another host started `in_home` is seen only if locks work between hosts. */
bool identity_is_abandoned(const char *work_dir);

/* Removes the work-dir (absolute) of an agent that has exited, unless it holds
 * checkpoints or is in use again. With an access_dir the identity is saved there, and
 * identity_resume gives it to the next work-dir of that name: what the coordinator has
 * learned about a node, or a user has said, lasts from job to job. */
void identity_retire(const char *work_dir, const char *access_dir);
void identity_resume(const char *work_dir, const char *access_dir);

/* Makes the folders of the work-dir and counts the boot. The id is the kept one if it
 * fits the key (NULL: none), else a new one: the key's name, or `host`, and random
 * digits. A work-dir that was copied gets a new one too, and forgets what the other has
 * to report; but not one `in_home`, whose coordinator was copied with it. Waits a
 * minute for space on a full disk. ERR_INVALID: the kept file is malformed, or
 * key_name. */
enum err_code identity_open(const char *work_dir,
                            const char *key_name,
                            const char *host,
                            bool in_home,
                            struct identity *identity,
                            struct err *err);
/* Frees the strings. */
void identity_fini(struct identity *identity);
/* Makes again what identity_open made, after somebody removed it. */
enum err_code identity_mend(const char *work_dir,
                            const char *agent_id,
                            uint64_t boot,
                            struct err *err);
/* Remembers what a coordinator calls the agent. */
enum err_code identity_set_id(const char *work_dir,
                              const char *agent_id,
                              uint64_t boot,
                              struct err *err);
/* Remembers the home. */
enum err_code
identity_set_home(const char *work_dir, const char *home_id, struct err *err);

/* The real path of a directory that belongs to this user (owned), or NULL. */
char *identity_own_dir(const char *dir) MUST_USE;

#endif
