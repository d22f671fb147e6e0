/* SPDX-License-Identifier: Apache-2.0 */
/* removals.c – coordinates a removal between the client, the engine and the store's
 * writer.
 *
 * The engine first hides the sweep, so that no more records are emitted for it. The
 * writer removes it after all earlier records, and then the engine frees it. */
#include "coordinator/requests/requests.h"

#include "base/json.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/engine.h"
#include "coordinator/engine/outbox.h"
#include "coordinator/peers/replies.h"
#include "store/reserve.h"
#include "store/store.h"

struct removal *removal_read(const char *verb, struct json_reader *r)
{
    if (strcmp(verb, "reclaim") == 0) {
        return mem_dup(&(struct removal){ .reclaims = true }, sizeof(struct removal));
    }
    const char *run = NULL;
    int64_t experiment = 0;
    json_read_opt_str(r, "run", &run);
    json_read_opt_i64(r, "experiment", &experiment);
    if (run != NULL ? !run_id_is_valid(run) : experiment <= 0) {
        json_reader_fail(r, ERR_INVALID, "run: expected a full run id");
    }
    if (json_reader_end(r) != ERR_OK) {
        return NULL;
    }
    struct removal *removal = mem_alloc(sizeof *removal);
    removal->experiment = experiment;
    if (run != NULL) {
        memcpy(removal->run_id.hex, run, sizeof removal->run_id.hex);
    }
    return removal;
}

char *removal_print(const struct removal *removal)
{
    return removal->code != ERR_OK
               ? mem_strdup(removal->err.msg)
               : mem_printf("{\"runs\":%llu}", (unsigned long long)removal->runs);
}

enum err_code removals_add(struct coordinator *c,
                           struct removal *removal,
                           uint64_t peer,
                           uint64_t id,
                           struct err *err)
{
    struct removals *removals = &c->removals;

    enum err_code code =
        removals->removal != NULL
            ? err_set(err, ERR_AGAIN,
                      "another removal is in progress; try again when it has finished")
            : engine_remove_begin(c->engine, removal->run_id.hex,
                                  removal_takes_cells(removal), err);
    if (code != ERR_OK) {
        mem_free(removal);
        return code;
    }
    *removals = (struct removals){ .removal = removal, .peer = peer, .id = id };
    coordinator_wake(c);
    return ERR_OK;
}

void removals_unblock(const struct coordinator *c)
{
    bool waits = c->removals.removal != NULL && c->disk == DISK_BLOCKED;
    while (waits && reserve_release(c->home, RESERVE_FOR_REMOVAL)) {
    }
}

struct removal *removals_seal(struct coordinator *c)
{
    bool ready = c->removals.removal != NULL && outbox_open_len(c->outbox) == 0;
    c->removals.written = ready;
    return ready ? c->removals.removal : NULL;
}

void removals_committed(struct coordinator *c)
{
    struct removals done = c->removals;
    if (!done.written) {
        return;
    }
    c->removals = (struct removals){ .removal = NULL };
    engine_remove_end(c->engine, done.removal->code == ERR_OK);
    struct session *session = sessions_find(&c->sessions, done.peer);
    if (session != NULL) {
        AUTO_FREE char *text = removal_print(done.removal);
        session->requests_open--;
        replies_add_text(session, done.id, done.removal->code, text);
    }
    mem_free(done.removal);
}
