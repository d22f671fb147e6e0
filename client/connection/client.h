/* SPDX-License-Identifier: Apache-2.0 */
/* client.h – asks a running coordinator and waits for the answer. Blocking, with a loop
 * of its own; one thread per client. The verbs are those of
 * coordinator/requests/requests.h. */
#ifndef CLIENT_CONNECTION_CLIENT_H
#define CLIENT_CONNECTION_CLIENT_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "proto/transport_zmq.h"

struct client;
struct control_address;
struct keys_agent;

struct client_config {
    const char *endpoint; /* "tcp://HOST:PORT" or "ipc://PATH"; NULL: `home` is used */
    const char *home; /* whose coordinator is meant, see coordinator/peers/control.c */
    const char *key_file;          /* NAME.key made by keygen, for CURVE; NULL: none */
    const struct keys_agent *keys; /* in place of key_file; borrowed for the call */
    int64_t timeout_ms;            /* of connecting, and of each request; 0: 10 s */
    int64_t connect_ms; /* in place of timeout_ms for connecting; 0: the same */
    /* Only to see who is there, or to join: a join token may not ask for the version.
     */
    bool accepts_any_version;
};

/* Connects.
 *   ERR_CLOSED   nobody is there (no socket, connection refused)
 *   ERR_DENIED   the key is wrong or unknown there; a bad key file
 *   ERR_INVALID  malformed endpoint, not a coordinator, or only one side uses keys
 *   ERR_VERSION  the coordinator is too old; the message has the steps
 *   ERR_TIMEOUT  no answer in time */
enum err_code
client_open(const struct client_config *config, struct client **out, struct err *err);

/* Asks. args: a JSON object (borrowed), NULL for {}. *result_out (may be NULL) gets the
 * answer, a new reference. Errors of the verb come with the coordinator's code and
 * text; ERR_CLOSED when it goes away before the answer, ERR_VERSION when it speaks
 * another protocol. After ERR_TIMEOUT or ERR_CLOSED the request may still be carried
 * out. */
enum err_code client_request(struct client *client,
                             const char *verb,
                             const json_t *args,
                             json_t **result_out,
                             struct err *err);

/* As client_request for a verb that answers with bytes: they are appended to out. */
enum err_code client_request_bytes(struct client *client,
                                   const char *verb,
                                   const json_t *args,
                                   struct strbuf *out,
                                   struct err *err);

/* The same with a piece of a file, for verbs that take one. */
enum err_code client_send_piece(struct client *client,
                                const char *verb,
                                const json_t *args,
                                struct str piece,
                                json_t **result_out,
                                struct err *err);

/* After ERR_TIMEOUT or an interruption: waits for the same response once more. */
enum err_code
client_keep_waiting(struct client *client, json_t **result_out, struct err *err);

/* Whether the request that has just failed was certainly not carried out. */
bool client_was_missed(const struct client *client);

/* From any thread: the open or the next request returns ERR_AGAIN without its response.
 */
void client_interrupt(struct client *client);

/* Where the coordinator of config.home was found; borrowed. */
const struct control_address *client_address(const struct client *client);

/* A connection to that address, for a client or an agent. `config` has the callbacks,
 * and perhaps keys. */
enum err_code client_transport(struct uv_loop_s *loop,
                               const struct control_address *address,
                               struct transport_zmq_config config,
                               struct transport **out,
                               struct err *err);

/* NULL is fine. */
void client_close(struct client *client);

/* Changes whenever this process may have changed a home: with each request, and each
 * search for a home's coordinator, which also precedes every direct write. */
uint64_t client_activity(void);

#endif
