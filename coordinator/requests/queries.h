/* SPDX-License-Identifier: Apache-2.0 */
/* queries.h – look-ups in the store on the uv pool, a few at a time. Each
 * sees only what its caller may read (store/visibility.h). */
#ifndef COORDINATOR_REQUESTS_QUERIES_H
#define COORDINATOR_REQUESTS_QUERIES_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/list.h"
#include "base/str.h"
#include "coordinator/requests/requests.h"

struct policy;
struct principal;
struct store_reader;
struct track_op;
struct uv_loop_s;

/* The verb of a request of the tracking interface that only reads. */
#define QUERY_TRACK "track"
/* Fails as ARTIFACT_READ_VERB does for a hidden hash, else responds with its arguments.
 */
#define QUERY_HASH_CHECK "hash_check"

/* Gets the answer; takes text (JSON, or the error's words). */
typedef void (*queries_done_fn)(
    void *ctx, uint64_t peer, uint64_t id, enum err_code code, char *text, size_t len);

/* Gets an answer that became a file: at its beginning, without a name; takes fd. */
typedef void (*queries_file_fn)(void *ctx, uint64_t id, int fd, uint64_t len);

/* The current policy; borrowed. */
typedef struct policy *(*queries_policy_fn)(void *ctx);

/* Who asks, and where the response goes. */
struct query_caller {
    const struct principal *who; /* copied */
    uint64_t peer, id;
};

struct idle_readers {
    struct store_reader *ptr[REQUESTS_READERS]; /* opened when first needed */
    size_t len;
};

struct queries {
    struct uv_loop_s *loop;
    const char *home; /* borrowed */
    queries_done_fn done;
    queries_policy_fn policy;
    void *ctx;
    uint64_t quota_bytes; /* of all artifacts; 0: none */
    const char *dir;      /* NULL: no answer becomes a file */
    queries_file_fn done_file;
    struct list waiting;
    size_t running;
    struct idle_readers idle, idle_restricted;
};

void queries_init(struct queries *queries,
                  struct uv_loop_s *loop,
                  const char *home,
                  queries_done_fn done,
                  queries_policy_fn policy,
                  void *ctx);

/* From now on long lists go to files in the folder `dir` (borrowed), and done_file is
 * called for them: then they take no memory, however slowly they are read. */
void queries_to_files(struct queries *queries,
                      const char *dir,
                      queries_file_fn done_file);

/* Asks `verb` of store_query, or a verb of packages.h, with args (JSON text) and the
 * request's data; all are copied. done is called later with peer and id. ERR_AGAIN: too
 * many are waiting; done is not called. */
enum err_code queries_add(struct queries *queries,
                          struct query_caller caller,
                          const char *verb,
                          const char *args,
                          struct str data);

/* As queries_add, but the response goes to `done`, with the context of all queries. */
enum err_code queries_add_then(struct queries *queries,
                               struct query_caller caller,
                               const char *verb,
                               const char *args,
                               queries_done_fn done);

/* A request of the tracking interface that only reads. Takes op. However many wait:
 * whoever asks bounds them. */
void queries_add_op(struct queries *queries, uint64_t id, struct track_op *op);

/* Drops what waits; running ones still call done. */
void queries_cancel(struct queries *queries);

/* Closes the readers; none may be running. */
void queries_fini(struct queries *queries);

#endif
