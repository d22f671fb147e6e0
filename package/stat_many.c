/* SPDX-License-Identifier: Apache-2.0 */
/* stat_many.c – the caller and a few extra threads take files from a shared counter. */
#include "package/stat_many.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/sys/shared_fs.h"

#define EXTRA_THREADS_MAX 3
/* Fewer take about as long as starting a thread. */
#define FILES_PER_THREAD_MIN 256
#define FILES_PER_CLAIM      32

struct stat_job {
    int dir_fd;
    struct stat_request *requests;
    size_t len;
    atomic_size_t next;
};

static void *work(void *ctx)
{
    struct stat_job *job = ctx;
    size_t first = 0;
    while ((first = atomic_fetch_add(&job->next, FILES_PER_CLAIM)) < job->len) {
        for (size_t i = first; i < job->len && i < first + FILES_PER_CLAIM; i++) {
            struct stat_request *request = &job->requests[i];
            int result =
                shared_fs_stat(job->dir_fd, request->name, &request->status, 0);
            request->error = result == 0 ? 0 : errno;
        }
    }
    return NULL;
}

void stat_many(int dir_fd, struct stat_request *requests, size_t len)
{
    struct stat_job job = { .dir_fd = dir_fd, .requests = requests, .len = len };
    pthread_t threads[EXTRA_THREADS_MAX];
    size_t started = 0;
    while (started < EXTRA_THREADS_MAX && (started + 2) * FILES_PER_THREAD_MIN <= len
           && pthread_create(&threads[started], NULL, work, &job) == 0) {
        started++;
    }
    work(&job);
    while (started > 0) {
        pthread_join(threads[--started], NULL);
    }
}
