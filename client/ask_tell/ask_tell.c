/* SPDX-License-Identifier: Apache-2.0 */
/* ask_tell.c – sends a study's requests to the coordinator, or to a local engine.
 *
 * A client that finds the home free keeps it. One whose coordinator has ended only
 * takes turns at the home, because other clients and the next coordinator need it too.
 * Such clients hold a read lock on their study's byte of the directory, so that later
 * ones see them and take turns too.
 *
 * _GNU_SOURCE for open file description locks (F_OFD_SETLK). */
#define _GNU_SOURCE
#include "client/ask_tell/internal.h"

#include <fcntl.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/kernel_numbers.h"
#include "client/connection/client.h"
#include "store/sweep_experiments.h"

#define RETRY_MS        50
#define RECONNECT_MS    ((int64_t)10 * 60 * MS_PER_S)
#define SAMPLER_POLL_MS 2
#define TURN_MS         INT64_C(2000)

struct ask_tell {
    struct where where;
    json_t *submitted;     /* the response */
    uint64_t id;           /* see study_session_create, also for … */
    json_t *open;          /* … these trials */
    struct client *client; /* NULL: not connected */
    struct local_study local;
    struct mono turn_end;
    int home_fd; /* for the read lock; -1: none */
    struct err failure;
};

static void pause_ms(long ms)
{
    (void)nanosleep(&(struct timespec){ .tv_nsec = ms * NS_PER_MS }, NULL);
}

static enum err_code send_line(struct ask_tell *study,
                               const struct str *line,
                               struct strbuf *answers,
                               struct err *err)
{
    if (study->client == NULL
        && where_open_client(&study->where, &study->client, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *reply = NULL;
    AUTO_JSON json_t *args =
        json_object_with("sweep", json_text(study->submitted, "id"));
    json_put_i64(args, "client", (int64_t)study->id);
    json_put_bool(args, "leave", line == NULL);
    json_object_set(args, "open", study->open);
    if (client_send_piece(study->client, "study", args,
                          line != NULL ? *line : STR_LIT(""), &reply, err)
        != ERR_OK) {
        client_close(mem_take(&study->client));
        return err->code;
    }
    json_decref(study->open);
    study->open = json_incref(json_object_get(reply, "open"));
    strbuf_adds(answers, json_text(reply, "response"));
    if (json_str(reply, "warning") != NULL) {
        study->where.warn("%s", json_text(reply, "warning"));
    }
    bool is_pending =
        line != NULL && line->len > 0 && json_text(reply, "response")[0] == '\0';
    return is_pending ? err_set(err, ERR_AGAIN, "the sampler is still running")
                      : ERR_OK;
}

static enum err_code begin_turn(struct ask_tell *study, struct err *err)
{
    if (local_study_open(&study->local, study->where.home, err) != ERR_OK
        || local_study_join(&study->local, json_text(study->submitted, "id"), study->id,
                            study->open, err)
               != ERR_OK) {
        local_study_close(&study->local);
        return err->code;
    }
    study->turn_end = mono_add_ms(clock_mono(), TURN_MS);
    return ERR_OK;
}

static bool has_turn(const struct ask_tell *study)
{
    return study->id != 0 && study->local.engine != NULL;
}

static void end_turn(struct ask_tell *study)
{
    json_decref(study->open);
    study->open = study_session_open_trials(study->local.session);
    local_study_close(&study->local);
}

static enum err_code try_request(struct ask_tell *study,
                                 const struct str *line,
                                 struct strbuf *answers,
                                 struct err *err)
{
    if (study->local.engine == NULL) {
        enum err_code code = send_line(study, line, answers, err);
        if (code != ERR_CLOSED || study->where.connect != NULL) {
            return code;
        }
        if (begin_turn(study, err) != ERR_OK) {
            return err->code;
        }
    }
    local_study_request(&study->local, line, answers);
    return ERR_OK;
}

void ask_tell_request(struct ask_tell *study,
                      const struct str *line,
                      struct strbuf *answers)
{
    if (line == NULL && study->local.engine == NULL
        && json_array_size(study->open) == 0) {
        return;
    }
    struct mono end =
        mono_add_ms(clock_mono(), line != NULL ? RECONNECT_MS : 2 * TURN_MS);
    struct err err = { 0 };
    while (study->failure.code == ERR_OK
           && try_request(study, line, answers, &err) != ERR_OK) {
        bool is_temporary =
            err.code == ERR_CLOSED || err.code == ERR_TIMEOUT || err.code == ERR_LOCKED;
        if (err.code == ERR_AGAIN) {
            pause_ms(SAMPLER_POLL_MS);
        } else if (is_temporary && mono_before(clock_mono(), end)) {
            pause_ms(RETRY_MS);
        } else {
            study->failure = err;
        }
    }
}

void ask_tell_idle(struct ask_tell *study)
{
    if (has_turn(study)) {
        end_turn(study);
    } else if (json_array_size(study->open) > 0) {
        AUTO_STRBUF struct strbuf none = STRBUF_INIT(1);
        const struct str empty = STR_LIT("");
        struct err err = { 0 };
        (void)send_line(study, &empty, &none,
                        &err); /* the next request reports errors */
    }
}

enum err_code ask_tell_commit(struct ask_tell *study, struct err *err)
{
    if (study->failure.code != ERR_OK) {
        *err = study->failure;
        return err->code;
    }
    enum err_code code = local_study_commit(&study->local, err);
    if (has_turn(study) && mono_before(study->turn_end, clock_mono())) {
        end_turn(study);
        pause_ms(2L * RETRY_MS);
    }
    return code;
}

/* Before the study is submitted, this covers all studies. */
static struct flock lock_of(const struct ask_tell *study, short type)
{
    struct str id = str_head(str_from(json_text(study->submitted, "id")), 15);
    AUTO_FREE char *digits = mem_printf("0%.*s", STR_ARG(id));
    return (struct flock){ .l_type = type,
                           .l_whence = SEEK_SET,
                           .l_start = strtoll(digits, NULL, 16),
                           .l_len = id.len > 0 };
}

static void share_home(struct ask_tell *study)
{
    struct flock lock = lock_of(study, F_RDLCK);
    (void)fcntl(study->home_fd, F_OFD_SETLK, &lock);
    clock_entropy(&study->id, sizeof study->id);
    study->id = study->id >> 16 | 1; /* positive, and exact in JSON */
}

static bool has_other_clients(const struct ask_tell *study)
{
    struct flock lock = lock_of(study, F_WRLCK);
    return fcntl(study->home_fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

static enum err_code open_home(struct ask_tell *study, int64_t wait_ms, struct err *err)
{
    struct mono end = mono_add_ms(clock_mono(), wait_ms);
    enum err_code code = ERR_OK;
    while ((code = local_study_open(&study->local, study->where.home, err))
               == ERR_LOCKED
           && mono_before(clock_mono(), end)) {
        pause_ms(RETRY_MS);
    }
    return code;
}

static enum err_code
open_locally(struct ask_tell *study, const struct ev_submit *submit, struct err *err)
{
    const char *home = study->where.home;
    bool takes_turns = has_other_clients(study);
    if (open_home(study, takes_turns ? 10 * TURN_MS : 0, err) != ERR_OK
        || (home != NULL && sweep_experiments_check(home, submit->text, err) != ERR_OK)
        || local_study_submit(&study->local, submit, &study->submitted, err)
               != ERR_OK) {
        return err->code;
    }
    if (takes_turns) {
        share_home(study);
    }
    /* Joining without an id requeues the trials of the study's earlier clients. */
    enum err_code code =
        local_study_join(&study->local, json_text(study->submitted, "id"),
                         has_other_clients(study) ? study->id : 0, NULL, err);
    if (code == ERR_OK && takes_turns) {
        end_turn(study);
    }
    return code;
}

static enum err_code open_study(struct ask_tell *study,
                                bool has_command,
                                const struct ev_submit *submit,
                                struct err *err)
{
    enum err_code code = study->where.home != NULL
                             ? where_open_client(&study->where, &study->client, err)
                             : ERR_CLOSED;
    if (code != ERR_OK) {
        return study->where.connect != NULL ? code : open_locally(study, submit, err);
    }
    if (has_command) {
        return err_set(err, ERR_INVALID,
                       "%s has a command, so the coordinator's agents would run its "
                       "trials: remove the command, or use winnow submit",
                       submit->source);
    }
    code = where_submit(&study->where, submit, &study->submitted, err);
    if (code == ERR_OK) {
        share_home(study);
    }
    return code;
}

enum err_code ask_tell_open(const struct where *where,
                            bool has_command,
                            const struct ev_submit *submit,
                            struct ask_tell **out,
                            struct err *err)
{
    struct ask_tell *study = mem_alloc(sizeof *study);
    study->where = *where;
    study->local.warn = where->warn;
    study->open = json_array();
    study->home_fd = where->home != NULL && where->connect == NULL
                         ? open(where->home, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                         : -1;
    enum err_code code = open_study(study, has_command, submit, err);
    if (code != ERR_OK) {
        ask_tell_close(study);
        return code;
    }
    *out = study;
    return ERR_OK;
}

const char *ask_tell_status(const struct ask_tell *study)
{
    return json_text(study->submitted, "status");
}

void ask_tell_close(struct ask_tell *study)
{
    if (study == NULL) {
        return;
    }
    client_close(study->client);
    local_study_close(&study->local);
    if (study->home_fd >= 0) {
        (void)close(study->home_fd);
    }
    json_decref(study->submitted);
    json_decref(study->open);
    mem_free(study);
}
