/* SPDX-License-Identifier: Apache-2.0 */
/* old_kernel.c – runs a program as if under Linux 3.10: newer system calls answer
 * ENOSYS, for all that it starts, too.
 *
 * usage: old_kernel PROGRAM [ARGUMENT…] */
#define _GNU_SOURCE
#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define REFUSE(name)                                                                   \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##name, 0, 1),                             \
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS)

int main(int argc, char **argv)
{
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        REFUSE(pidfd_open),
        REFUSE(pidfd_send_signal),
        REFUSE(close_range),
        REFUSE(memfd_create),
        REFUSE(getrandom),
        REFUSE(openat2),
        REFUSE(copy_file_range),
        REFUSE(renameat2),
        REFUSE(statx),
        REFUSE(clone3),
        REFUSE(execveat),
        REFUSE(preadv2),
        REFUSE(pwritev2),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = { .len = sizeof filter / sizeof filter[0],
                                  .filter = filter };
    if (argc < 2 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0
        || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0) {
        perror("old_kernel");
        return 1;
    }
    execvp(argv[1], argv + 1);
    perror(argv[1]);
    return 127;
}
