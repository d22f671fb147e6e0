/* SPDX-License-Identifier: Apache-2.0 */
/* deploy.h – runs a model's workers as trials. */
#ifndef SERVING_DEPLOY_DEPLOY_H
#define SERVING_DEPLOY_DEPLOY_H

#include "base/base.h"
#include "base/sys/clock.h"
#include "client/connection/where.h"
#include "client/project/spec_file.h"
#include "package/blob.h"
#include "serving/model/model.h"
#include "serving/serving.h"

/* ---- model_folder.c: provides a model as a local directory. A registered version is
 * downloaded; a directory is used in place. Blocking. */

/* In the model directory of a container image: "NAME/VERSION". */
#define MODEL_VERSION_FILE ".winnow-version"

/* A version's number alone does not identify it: after a model is deleted, its name and
 * numbers can be used again. Zero for what is not a registered version. */
struct model_identity {
    int64_t version;
    struct blob_hash files; /* of their names and contents; or of an external URI */
    bool has_output_tag;    /* core/tracking/tracking.h; not compared */
};
bool model_identity_eq(const struct model_identity *a, const struct model_identity *b);

/* All owned. */
struct model_folder {
    char *name; /* of the registered model; NULL: a directory that is not registered */
    int64_t version;        /* 0: none */
    struct blob_hash files; /* as in model_identity */
    char *origin;           /* the user's file or directory, or else the reference */
    char *path;             /* absolute */
    char *scratch;       /* removed in the end; NULL: the directory is the user's own */
    bool is_in_image;    /* the name and version are not those of a registry */
    bool has_base_class; /* its MLmodel was changed because of the output tag */
    struct mlmodel model;
};

/* text: NAME/3, NAME@ALIAS, … as for model_find, also after "models:/"; or a directory
 * with a file MLmodel, as ./model. */
enum err_code model_folder_open(const struct where *where,
                                const char *text,
                                struct model_folder *out,
                                struct err *err);
/* Resolves the reference without fetching the model's files. */
enum err_code model_folder_identify(const struct where *where,
                                    const char *text,
                                    struct model_identity *out,
                                    struct err *err);
/* The `project.env` of a sweep that runs the model, for a value of --env or NULL.
 * ERR_USAGE if that asks for the model's own environment, and it records none. */
enum err_code model_folder_env(const struct model_folder *folder,
                               const char *option,
                               const char **out,
                               struct err *err);
void model_folder_close(struct model_folder *folder);
#define AUTO_MODEL_FOLDER CLEANUP(model_folder_close)

/* ---- stall.c: detects that the trials of a model command cannot start until the user
 * acts. Blocking. */

enum stall_kind {
    STALL_NONE,
    STALL_NO_AGENT, /* one may still connect */
    STALL_NO_SLOT   /* other servers hold all slots, and their workers never finish */
};

/* Zeroed at first. */
struct stall {
    enum stall_kind kind; /* what the last two probes agreed on */
    enum stall_kind last;
    bool is_started;
    struct mono probe_at;
};

/* Updates stall->kind. Call it often: it asks the coordinator only every 2 s. */
void stall_probe(struct stall *stall, const struct where *where, const char *sweep);
/* The cause and the remedy; static. NULL for STALL_NONE. */
const char *stall_text(enum stall_kind kind);

/* ---- workers.c: runs a model's workers as the trials of a sweep, which gives them
 * agents, slots, environments, retries and logs. Blocking. */

/* Sweep tag that names the served model: "digits/7", or a directory. */
#define WORKERS_TAG_MODEL "winnow.serve.model"

/* Creates the dispatcher that workers connect to. Sets `listen` and `dir` of the
 * config. *scratch_out is that directory; remove it with fsx_remove_tree and free it,
 * also after an error. */
enum err_code workers_listen(struct dispatcher_config *config,
                             bool is_remote,
                             char **scratch_out,
                             struct dispatcher **out,
                             struct err *err);

/* How many are connected to the dispatcher, ready or not. */
size_t workers_connected(const struct dispatcher *dispatcher, uint32_t number);

/* A command that cannot continue without a coordinator waits this long for one. */
#define WORKERS_OUTAGE_MS ((int64_t)60000)

/* All borrowed until workers_end. */
struct workers_config {
    const struct where *where;
    const char *where_options; /* for a suggested command, after a space; or "" */
    const struct model_folder *folder;
    const char *token;    /* dispatcher_token */
    const char *keys_dir; /* the dispatcher's directory */
    uint32_t model;       /* its number there */
    uint32_t replicas;
    const char *env; /* as for model_folder_env */
    bool is_remote;  /* agents elsewhere need the directory sent */
    bool is_batch;   /* of `score`, whose logs do not displace those of servers */
};

/* Zeroed, with `config` filled in. One thread at a time. */
struct workers {
    struct workers_config config;
    char *sweep;        /* its id; owned; NULL: none */
    struct mono seen;   /* the coordinator's last response */
    struct stall stall; /* why none is connected, as of workers_check */
};

/* project_submit that waits for a coordinator which is being replaced. */
enum err_code workers_submit(const struct where *where,
                             const struct spec_file *file,
                             json_t **response_out,
                             struct err *err);

/* Submits the sweep, after ending orphans and removing the model's oldest sweeps. */
enum err_code workers_begin(struct workers *workers, struct err *err);
/* Admits workers (serving/admission.c), so call it often while fewer than all are
 * `connected`.
 *   ERR_STATE     the sweep has stopped: workers cannot start, or none is left
 *   ERR_NOTFOUND  the sweep was deleted
 *   ERR_CLOSED    no worker, and no coordinator for WORKERS_OUTAGE_MS */
enum err_code workers_check(struct workers *workers, size_t connected, struct err *err);
/* Retries failed workers and resumes a paused sweep. */
void workers_recover(const struct workers *workers);
/* Whether one runs on a drained agent, and another agent is available. */
bool workers_should_move(const struct workers *workers);
/* Stops the sweep, if there is one, and frees its id. */
void workers_end(struct workers *workers);
/* Stops a sweep of a model command, also if no coordinator is running. */
void workers_stop_sweep(const struct where *where,
                        const char *sweep,
                        const char *cause);
/* Whether a row of `ls` is the running sweep of a live `serve`. */
bool workers_belong_to_server(const struct where *where, const json_t *sweep);

#endif
