/* SPDX-License-Identifier: Apache-2.0 */
/* notify.h – delivers notifications. */
#ifndef COORDINATOR_NOTIFY_NOTIFY_H
#define COORDINATOR_NOTIFY_NOTIFY_H

#include "base/base.h"
#include "base/json.h"
#include "base/list.h"
#include "base/map.h"
#include "base/times.h"
#include "base/warn.h"
#include "core/spec/sweep_spec.h"

/* ---- notice_queue.c: holds notifications until they are delivered or dropped. Pure:
 * each call passes in the time. */

/* Minimum interval between notifications of a sweep's best trial; the newest is
 * sent. */
#define NOTICE_BEST_GAP_MS 60000
/* Delivery attempts per notification, and the delay after the first. The delay grows
 * fourfold, so the last attempt comes after eleven minutes. */
#define NOTICE_TRIES_MAX  6u
#define NOTICE_BACKOFF_MS 2000
/* Timeout of one attempt. */
#define NOTICE_TIMEOUT_MS 10000
/* The last attempts of a closed queue share this time. */
#define NOTICE_CLOSING_MS 5000
/* A closed queue also waits this long for the retries that servers have requested. */
#define NOTICE_CLOSING_RETRY_MS 30000

/* One notification for one command or URL; free it with notice_destroy. */
struct notice {
    struct list_node node;
    uint32_t sweep;
    uint32_t rule; /* index in its file's `notify` */
    enum notify_event event;
    char *command, *url; /* one of them */
    bool is_detached;    /* the command is only started, and then has no timeout */
    char *body;          /* JSON, one object */
    char *shell;         /* of the command that holds the sweep; NULL: ours … */
    size_t shell_len;    /* … see base/sys/shell_state.h */
    unsigned tries;      /* that failed */
    struct mono due;
    struct mono retry_at; /* as the server requested; zero: it did not */
    /* Called after a successful delivery, on the thread that made it; may be NULL. */
    void (*on_delivered)(const void *ctx, json_t *receipt);
    const void *ctx;
    json_t *receipt; /* owned */
};
void notice_destroy(struct notice *notice);

struct notice_queue {
    struct list waiting;
    struct map_u64 best_told; /* sweep << 32 | rule → when a best trial was last sent */
    bool is_closed;
    struct mono closed_at;
};
void notice_queue_init(struct notice_queue *queue);
void notice_queue_fini(struct notice_queue *queue);

/* Takes it. False: there are NOTICES_MAX already, and it was dropped. */
bool notice_queue_add(struct notice_queue *queue,
                      struct notice *notice,
                      struct mono now) MUST_USE;
/* From now on, notices wait and are retried only at a server's request. */
void notice_queue_close(struct notice_queue *queue, struct mono now);
/* The next one that is due; NULL: none. */
struct notice *notice_queue_take(struct notice_queue *queue, struct mono now) MUST_USE;
/* The time that an attempt may take; positive for a notice that was taken at `now`. */
int64_t notice_queue_timeout_ms(const struct notice_queue *queue,
                                const struct notice *notice,
                                struct mono now);
/* It could not be delivered: takes it back until its next try; false: that was the
 * last, and it stays the caller's. `retry_after_ms` may be 0. */
bool notice_queue_again(struct notice_queue *queue,
                        struct notice *notice,
                        int64_t retry_after_ms,
                        struct mono now) MUST_USE;
/* When something is due; false: nothing waits. */
bool notice_queue_due(const struct notice_queue *queue,
                      struct mono now,
                      struct mono *at_out);

/* ---- notice_send.c: sends one notification to a command or a URL. Blocking. */

struct send_times {
    int64_t limit_ms;
    int64_t retry_after_ms; /* set if the server requests a delay before the retry */
};

/* The command gets the notice's JSON as its input, each member of it as WINNOW_NAME,
 * and the home as WINNOW_HOME; the URL gets the JSON as a POST. ERR_INVALID: another
 * try would come to the same. */
enum err_code notice_send(const struct notice *notice,
                          const char *home,
                          struct send_times *times,
                          struct err *err);

/* Expands $NAME and ${NAME} from the environment of this process. */
enum err_code notice_expand_url(const char *text, struct strbuf *out, struct err *err);

/* Where it goes, for people: of a URL only scheme and host, because the rest of a
 * webhook's is a secret; mem_free. */
char *notice_target(const char *command, const char *url) MUST_USE;

/* Those of the log event `not_notified`; mem_free. */
char *notice_failure_fields(const char *target, const char *words) MUST_USE;

/* ---- notifier.c: delivers notifications in the background, one at a time, on a thread
 * that starts with the first one. All functions run on the loop's thread. */

struct notifier;
struct uv_loop_s;

struct notifier_config {
    struct uv_loop_s *loop; /* borrowed */
    const char *home;       /* borrowed */
    /* A delivery failed; called once per target, until it succeeds again. */
    void (*on_error)(void *ctx, const char *target, const char *words);
    void *ctx;
};
struct notifier *notifier_create(const struct notifier_config *config) MUST_USE;

/* Takes a notice and sends it. */
void notifier_add(struct notifier *notifier, struct notice *notice);
/* The same from {"sweep", "rule", "event", "command" or "url", "body"}. */
void notifier_add_json(struct notifier *notifier, const json_t *from, struct str shell);

/* Borrowed: an object with the lists of notifier_troubles, by the sweep's key. */
json_t *notifier_failures(const struct notifier *notifier);
/* What could not be delivered of that sweep last: [{"to", "error"}]; NULL: nothing. */
json_t *notifier_troubles(const struct notifier *notifier, uint32_t sweep) MUST_USE;

/* Makes the last attempts (see notice_queue_close), then ends the thread, frees the
 * notifier and calls closed from the loop, never from inside this call. */
void notifier_close(struct notifier *notifier, void (*closed)(void *ctx), void *ctx);

/* ---- notifier_thread.c: a notifier with a loop of its own, for callers that block. */

struct notifier_thread;

/* `home` is borrowed. `warn` gets failed deliveries, on another thread. */
struct notifier_thread *notifier_thread_create(const char *home, warn_fn *warn);
/* Takes the notice. A detached command starts before this returns. Any thread. */
void notifier_thread_add(struct notifier_thread *self, struct notice *notice);
/* Waits for notifier_close. */
void notifier_thread_destroy(struct notifier_thread *self);

/* ---- webhook.c: posts a chat_payload to a URL. Blocking. */

/* Only http and https, also after redirects; the response body is discarded.
 * `extra_headers` is NULL or ends in NULL. ERR_INVALID: a retry would fail in the same
 * way. */
enum err_code webhook_post(const char *url,
                           const char *payload,
                           const char *const *extra_headers,
                           struct send_times *times,
                           struct err *err);

#endif
