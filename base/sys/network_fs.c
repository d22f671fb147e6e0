/* SPDX-License-Identifier: Apache-2.0 */
/* network_fs.c – identifies network file systems by their statfs magic numbers. */
#include "base/sys/network_fs.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include "base/base.h"

#define LUSTRE 0x0bd00bd0
#define WEKAFS 0x18031977

static const struct {
    uint32_t type;
    const char *name;
} network_types[] = {
    { 0x6969, "NFS" },      { 0x517b, "SMB" },        { 0xff534d42, "CIFS" },
    { 0xfe534d42, "SMB2" }, { 0x01021997, "9p" },     { 0x65735546, "FUSE" },
    { 0x5346414f, "AFS" },  { 0x00c36400, "Ceph" },   { LUSTRE, "Lustre" },
    { 0x47504653, "GPFS" }, { 0x19830326, "BeeGFS" }, { 0xaad7aaea, "PanFS" },
    { 0x01161970, "GFS2" }, { 0x7461636f, "OCFS2" },  { 0x6b414653, "kAFS" },
    { WEKAFS, "WekaFS" },
};

/* What cannot be looked at fails with its own message as soon as it is used. */
static uint32_t type_of(const char *path)
{
    struct statfs info = { .f_type = 0 };
    AUTO_FREE char *there = mem_strdup(path);
    while (statfs(there, &info) != 0) {
        char *slash = strrchr(there, '/');
        if (errno != ENOENT || slash == NULL || slash == there) {
            return 0;
        }
        *slash = '\0';
    }
    return (uint32_t)info.f_type;
}

const char *network_fs_of(const char *path)
{
    uint32_t type = type_of(path);
    for (size_t i = 0; i < ARRAY_LEN(network_types); i++) {
        if (type == network_types[i].type) {
            return network_types[i].name;
        }
    }
    return NULL;
}

bool network_fs_counted_as_local(const char *path)
{
    return type_of(path) == WEKAFS;
}

bool network_fs_has_costly_renames(const char *path)
{
    return type_of(path) == LUSTRE;
}

/* Setting the times always goes to the server. NFS clients drop cached entries when
 * they see that a directory's mtime has changed (nfs(5), "Directory entry caching"),
 * and sshfs drops its cache of a path that it modifies. */
void network_fs_refresh(const char *path)
{
    IGNORE_ERR(utimensat(AT_FDCWD, path, NULL, 0), "a read-only mount stays cached");
}
