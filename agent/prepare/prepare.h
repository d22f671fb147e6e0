/* SPDX-License-Identifier: Apache-2.0 */
/* prepare.h – prepares a sweep's project, environment and inputs. */
#ifndef AGENT_PREPARE_PREPARE_H
#define AGENT_PREPARE_PREPARE_H

#include <stdatomic.h>
#include <uv.h>

#include "agent/prepare/fetch.h"
#include "agent/prepare/tool.h"
#include "agent/process/streams.h"
#include "base/base.h"
#include "base/list.h"
#include "base/map.h"
#include "base/sys/cache.h"
#include "core/message.h"
#include "metrics/state/state.h"
#include "package/blob.h"
#include "package/package.h"

/* ---- input_watch.c: detects changes to an input while trials use it, without reading
 * it.
 *
 * A check compares the names, inodes, sizes, modification times and ctimes of all
 * entries with those at the start. Only the ctime shows that a file was changed and put
 * back. But `ln` changes it too, so once a file's link count has changed, a new ctime
 * only means that its hash is checked.
 *
 * Blocking; any thread, also concurrently. */

#define INPUT_SMALL_ENTRIES_MAX 256

enum input_place {
    INPUT_IN_PLACE,
    INPUT_CACHED,  /* alone in its parent directory, which must not change either */
    INPUT_PRIVATE, /* one attempt's copy, whose modes and links it may change */
};

struct input_watch;

struct input_watch_config {
    const char *path;
    const char *hash;          /* that the content must have */
    const char *cache_dir;     /* for remembered hashes; NULL: none */
    const atomic_bool *cancel; /* stops hashing; outlives the watch; NULL: none */
    enum input_place place;
};

/* Records the current state; the strings are copied. If the input cannot be scanned,
 * input_watch_verify gives the reason. */
struct input_watch *
input_watch_create(const struct input_watch_config *config) MUST_USE;
/* NULL allowed. */
void input_watch_destroy(struct input_watch *watch);

/* Hashes the input. ERR_CORRUPT: it has another hash, which the message gives. */
enum err_code input_watch_verify(const struct input_watch *watch, struct err *err);
/* Equal for two watches of an input that was not touched in between. */
uint64_t input_watch_seal(const struct input_watch *watch);
/* Disk space that the input took at the start. */
uint64_t input_watch_bytes(const struct input_watch *watch);

/* It has more than INPUT_SMALL_ENTRIES_MAX entries, so a check takes a while. */
bool input_watch_is_large(const struct input_watch *watch);

/* False if the input has changed; it then stays false. *entry_out (owned) is the name
 * of the entry that changed last, or NULL if that is the input itself or unknown. */
bool input_watch_check(struct input_watch *watch, char **entry_out) MUST_USE;
/* True once a check has failed. Does not block. */
bool input_watch_has_changed(const struct input_watch *watch);

/* ---- prepare_inputs.c: the `inputs` of a sweep on this machine. */

struct prepared_input {
    char *path;               /* absolute; in the cache, alone in its directory */
    struct cache_entry entry; /* fd -1: it is used in place (`package: false`) */
    struct input_watch *watch;
};

/* In the order of the sweep's inputs. Zeroed: none. */
struct prepared_inputs {
    struct prepared_input *ptr;
    size_t len;         /* the last one may still be in preparation */
    atomic_bool cancel; /* nobody waits for the preparation any more */
};

/* True if a check has found one of them changed. */
bool prepared_inputs_have_changed(const struct prepared_inputs *inputs);
void prepared_inputs_fini(struct prepared_inputs *inputs);

/* ---- prepare.c: sets up a sweep's revision before its programs can start: the
 * project, the config file, the inputs, then the environment.
 *
 * Each revision has one preparation, shared by the attempts that wait for it (state
 * `preparing` in agent_core). Its steps run in sequence and never block the loop. Its
 * output goes to the log of each waiting attempt, in full even if that joins late. When
 * a step fails, the core receives the cause; when no attempt waits any more, the step
 * is cancelled. The result is released after it has been unused for a while.
 *
 * To add a step, define a struct prepare_step, list it in STEPS in prepare.c, and add
 * its results to struct prepared. Everything here runs on the loop's thread. */

struct agent_event;
struct environment;
struct preparation;
struct sweep_file;
struct trial_log;
struct work_copies;

/* Let go of when it was not used for so long, or twice that. */
#define PREPARE_KEEP_MS 30000
/* The latest preparations that are kept while idle, and those among them whose results
 * other sweeps may share. */
#define PREPARE_RECENT 128
#define PREPARE_SHARED 8
/* What late attempts get to read of a preparation; the beginning is cut off. */
#define PREPARE_LOG_BYTES ((size_t)64 * 1024)

/* What programs start with; held by the preparation and by each program. */
struct prepared {
    size_t refs;
    size_t owners;   /* the preparations among them */
    char *root;      /* absolute: the project's top, which they may get a copy of */
    char *directory; /* its `project.workdir` */
    struct cache_entry project; /* holds it, if it is in the cache */
    struct left_out left_out;   /* of the package */
    struct work_copies *copies; /* of root; NULL: none was needed */
    struct environment *env;    /* NULL: the agent's own */
    struct prepared_inputs inputs;
    struct strbuf config;    /* the bytes of the sweep's base config file */
    bool config_unread_told; /* the user was warned that trials do not read it */
};
void prepared_set_root(struct prepared *prepared,
                       const struct sweep_file *sweep,
                       const char *root);
/* Whether editable installs of the project lead elsewhere than to the user's directory.
 */
bool prepared_is_sent(const struct prepared *prepared);
struct prepared *prepared_ref(struct prepared *prepared) MUST_USE;
/* NULL allowed. */
void prepared_unref(struct prepared *prepared);

/* One thing to prepare. */
struct prepare_step {
    const char *name;
    /* Begins. It ends by prepare_done, once, perhaps from in here. */
    void (*begin)(struct preparation *prep);
    /* Makes the step call prepare_done soon, because no attempt waits any more or the
     * agent is exiting. NULL if the step is always short. */
    void (*hurry)(struct preparation *prep);
};

/* Callbacks from a preparer to its agent. */
struct preparer_ops {
    /* The newest file of this key (sweep_file_key); borrowed, NULL: none. */
    struct sweep_file *(*newest)(void *ctx, uint64_t key);
    bool (*is_away)(void *ctx); /* the coordinator does not listen */
    /* preparations_next has something for the core. */
    void (*news)(void *ctx);
    void (*warn)(void *ctx, const char *text); /* tells the agent's user */
    void (*closed)(void *ctx);                 /* once, after preparations_close */
};

/* What all preparations of an agent share; member of it. */
struct preparer {
    struct uv_loop_s *loop;
    struct tool_host host;
    struct fetcher fetcher;
    char *cache_dir; /* shared with other agents of this machine */
    uint64_t cache_bytes_max;
    bool in_place; /* projects are used where they lie, if they are there */
    const char *packaged_sweep; /* except by the sweeps with these ids; may be NULL */
    const struct preparer_ops *ops;
    void *ctx; /* for ops */
    /* private: */
    struct map_u64 table; /* sweep_file_key → struct preparation */
    unsigned open;        /* parts that must close: the timer, dropped preparations */
    bool has_news;        /* events for the core are pending */
    bool closing;
    uint64_t recent[PREPARE_RECENT]; /* a ring of keys in the table */
    size_t recent_count;
    uv_timer_t timer;
};

/* An attempt that waits; member of it. The first fields are its owner's. */
struct prepare_wait {
    struct sweep_file *sweep; /* borrowed; valid: its error is NULL */
    struct trial_log *log;
    uint64_t serial;
    struct preparation *prep; /* NULL: it waits for none */
    struct list_node node;
    uint64_t log_told; /* bytes of the log that the core knows of */
};

struct preparation {
    struct preparer *preparer;
    struct sweep_file *sweep; /* one reference; valid: its error is NULL */
    struct prepared *made;    /* filled in by the steps */
    void *work;               /* of the running step, which owns it */
    /* private: */
    uint64_t key; /* in preparer.table */
    size_t step;
    bool busy;         /* a step is under way */
    bool ready;        /* all steps are done */
    bool hurried;      /* nobody waits for the step that is under way */
    bool unused;       /* no program used it when it was looked at last */
    bool dropped;      /* not in the table any more: goes when the step has ended */
    int news;          /* enum agent_preparation that the core must hear; -1: none */
    struct err cause;  /* … of a failure */
    struct list waits; /* struct prepare_wait */
    struct strbuf log;
    struct secret_stream unmasked; /* what is on its way into `log` */
    int64_t wake_at;               /* ns as struct mono; INT64_MAX: not */
    void (*wake)(struct preparation *prep);
};

/* False if the revision's prepared files were removed or an input has changed. The
 * revision is then prepared again for the next attempt that joins. */
bool prepare_is_there(struct preparer *preparer, const struct sweep_file *sweep);

/* ---- for steps ---- */

/* The step is over; err when code is not ERR_OK. */
void prepare_done(struct preparation *prep, enum err_code code, const struct err *err);
/* A line of our own into the logs; without the line's end. */
void prepare_say(struct preparation *prep, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Output of a program that the step runs: whole lines. */
void prepare_log(struct preparation *prep, const char *bytes, size_t n);
/* Calls fn once after ms, unless the step has finished. Replaces an earlier timer. */
void prepare_wake(struct preparation *prep,
                  int64_t ms,
                  void (*fn)(struct preparation *prep));
/* False once nobody waits for the step. */
bool prepare_is_wanted(const struct preparation *prep);

/* prepare_project.c */
extern const struct prepare_step prepare_project;
/* Whether trials use the user's directory even if there is a package. */
bool prepare_is_in_place(const struct preparation *prep);
/* prepare_config.c */
extern const struct prepare_step prepare_config;
/* prepare_inputs.c */
extern const struct prepare_step prepare_inputs;
/* prepare_environment.c */
extern const struct prepare_step prepare_environment;

/* ---- for the agent ---- */

/* loop, ops and ctx are set; the other public fields before the first wait. */
void preparer_init(struct preparer *preparer);
/* The attempt waits. */
void prepare_join(struct preparer *preparer, struct prepare_wait *wait);
/* It does so no more. Harmless when it did not. */
void prepare_leave(struct prepare_wait *wait);
/* What programs of this revision, which is ready, start with; one reference. */
struct prepared *prepare_take(struct preparer *preparer,
                              const struct sweep_file *sweep) MUST_USE;
/* Returns the next event for the core, or false if there is none. Its borrowed data is
 * valid until the next call. */
bool preparations_next(struct preparer *preparer, struct agent_event *event);
/* Call every CLAIM_REFRESH_MS: shows other hosts what it uses of a shared cache. */
void preparations_refresh(const struct preparer *preparer);
/* Copies of projects that were made so far are not used again. */
void preparations_drop_copies(const struct preparer *preparer);
/* See work_copies_share; from any sweep that has some. */
struct work_copies *preparations_share_copies(const struct preparer *preparer,
                                              const char *original) MUST_USE;
/* The agent works for another home now. */
void preparations_drop(struct preparer *preparer);
/* Lets go of everything; `closed` comes from the loop. */
void preparations_close(struct preparer *preparer);
/* After `closed`. */
void preparer_fini(struct preparer *preparer);

/* ---- prepare_config.c: reads the base file of a sweep's `config`. */

/* `path` is relative to the directory `project`, or absolute. Initialises `bytes`, also
 * after an error. */
enum err_code config_base_read(const char *project,
                               const char *path,
                               struct strbuf *bytes,
                               struct blob_hash *hash_out,
                               struct err *err);

/* Whether the file can be read and has that SHA-256. */
bool config_base_is(const char *project, const char *path, const char *sha256);

/* ---- sweep_file.c: one revision of a sweep file, received from the coordinator and
 * parsed. */

struct metric_rules;
struct pruner_registry;
struct sampler_registry;
struct sweep_spec;

/* Shared by its attempts. */
struct sweep_file {
    size_t refs;
    uint32_t sweep;
    uint32_t revision;
    char *sweep_id;
    char *experiment; /* its name; NULL: Default */
    char *experiment_id;
    char *experiment_location; /* of its runs' artifacts; NULL: the home */
    char *root;                /* of the user's project: directory + project.path */
    char *directory;           /* its `project.workdir` */
    struct blob_hash package;  /* of the project; empty: `directory` is used itself */
    uint64_t package_bytes;    /* 0: the coordinator does not have it */
    bool keeps_work_files, keeps_checkpoints; /* see core/work_files.h */
    int64_t created_ms;                       /* 0: unknown */
    char *checkpoint_path;      /* of run.checkpoint.path, absolute; NULL: not given */
    struct sweep_spec *spec;    /* NULL when `error` is set */
    struct metric_rules *rules; /* NULL when `error` is set */
    char *error;
    bool preload;             /* run.preload, which `spec` lacks */
    char *launcher;           /* for that; NULL: not unpacked */
    bool takes_turns;         /* the user was told that its trials do not run at once */
    bool suggest_warned;      /* the user has seen a warning of `winnow suggest` */
    unsigned wandb_warnings;  /* bits of those shown, see agent/trial_wandb.c */
    uint64_t private_inputs;  /* bit i % 64: attempts get a copy of input i */
    bool uses_unassigned_gpu; /* a trial was seen on another device than its own */
    struct series_history series;
    struct secret_mask secrets;
};

/* Parses what the coordinator sent; never fails, see `error`. One reference. */
struct sweep_file *sweep_file_create(const struct msg_sweep *message,
                                     const struct sampler_registry *samplers,
                                     const struct pruner_registry *pruners) MUST_USE;
void sweep_file_unref(struct sweep_file *file);
/* Checks that the files named by the command of a trial at x exist. */
enum err_code sweep_file_check(const struct sweep_file *file,
                               const struct prepared *prepared,
                               const double *x,
                               struct err *err);
/* Of one revision of a sweep's file. */
uint64_t sweep_file_key(uint32_t sweep, uint32_t revision);

#endif
