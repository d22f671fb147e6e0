/* SPDX-License-Identifier: Apache-2.0 */
/* trial_env.h – the words a trial starts with: folder, argv and environment. */
#ifndef AGENT_TRIAL_ENV_H
#define AGENT_TRIAL_ENV_H

#include "agent/gpu/gpus.h"
#include "agent/trial_port.h"
#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "core/ids.h"
#include "core/message.h"
#include "core/spec/command.h"
#include "core/spec/environment.h"

#include <stdint.h>

struct environment;
struct sweep_spec;

/* What all trials of an agent have in common: the agent's own environment without what
 * is set anew, with the folder of `winnow` first in PATH. */
struct trial_env {
    struct strbuf block; /* NAME=VALUE, each ended by a NUL */
    uint32_t len;
    struct env_texts rank;   /* SLURM_NTASKS and the like, which the block lacks */
    const struct gpus *gpus; /* that the agent offers; borrowed */
    bool has_tracking;       /* MLflow clients of trials reach this agent */
    bool is_in_slurm_job;
    unsigned gpu_sharing;  /* see gpus_sharing_unset */
    uint32_t threads_said; /* bit i: the block has thread_variables[i] */
    char *bin_dir;         /* first in PATH */
    char *path;            /* the rest of it */
    char *socket_path;
    char *helper_path;
    char *nodes;            /* as in trial_env_config */
    struct strbuf recorder; /* words before each program, each ended by a NUL */
    uint32_t recorder_len;
};

struct trial_env_config {
    const char *const *environ; /* NULL-terminated */
    const char *bin_dir;        /* holds `winnow` */
    const char *last_dir;       /* last in PATH; NULL: none */
    const char *socket_path;
    const char *tracking_url; /* MLFLOW_TRACKING_URI, unless `environ` has one */
    const char *exe_path;
    const char *recorder; /* verb of exe_path that programs run through; NULL: none */
    const char *helper_path;
    const char *nodes;         /* machines for one trial, "a,b", this one first; NULL:
                                  localhost */
    uint32_t job_threads;      /* as in resources_found */
    const char *flush_library; /* for LD_PRELOAD, see line_flush.c; NULL: none */
    const struct gpus *gpus;   /* offered: a trial sees its own only; outlives it all */
};
void trial_env_init(struct trial_env *env, const struct trial_env_config *config);
void trial_env_fini(struct trial_env *env);

/* True for a NAME=VALUE that says how many threads a program should use. */
bool trial_env_is_threads(const char *entry);
/* True for one that lists the hosts that are reached without a proxy. */
bool trial_env_is_no_proxy(const char *entry);

/* One trial's part. */
struct trial_words {
    const struct sweep_spec *spec;
    const char *sweep_id;
    const char *experiment; /* its name; NULL: the sweep file names none */
    const char *experiment_id;
    struct attempt_key key;
    uint32_t seed;
    const struct run_id *run_id;
    const char *tracking_token; /* MLFLOW_TRACKING_TOKEN */
    const double *x;
    struct member_start member;
    uint64_t gpu_mask;
    uint16_t port;            /* 0: none */
    uint32_t cpus;            /* that it should use; 0: nothing is said */
    const char *work_dir;     /* where it runs */
    const char *project_root; /* the project's top, at or above work_dir */
    int64_t sweep_created_ms;
    const char *original_root;  /* the real path of which that is a copy; NULL: none */
    const char *in_place_root;  /* see IN_PLACE_VARIABLE; NULL: it is not set */
    bool is_sent;               /* see prepared_is_sent */
    const char *tmp_dir;        /* WINNOW_TMP */
    const char *params_path;    /* WINNOW_PARAMS */
    const char *artifacts_dir;  /* WINNOW_ARTIFACTS */
    const char *checkpoint_dir; /* WINNOW_CHECKPOINT_DIR; NULL: none */
    const struct environment *environment; /* NULL: the agent's own */
    bool resume;           /* … holds something: WINNOW_RESUME=1, else 0 */
    bool adds_resume_args; /* those of `run.resume` */
    const char *latest_checkpoint, *model_file; /* NULL: none */
    const char *launcher;      /* for run.preload; NULL: Python starts as usual */
    const char *const *inputs; /* the path of each of spec->inputs */
    /* From trial_inputs_create; NULL: none. */
    const char *config_path;            /* WINNOW_CONFIG */
    const char *wandb_path;             /* WANDB_SWEEP_PARAM_PATH */
    const char *args_json_path;         /* {args_json_file} */
    const char *scratch_checkpoint_dir; /* {checkpoint_dir} without run.checkpoint */
};

/* The values of its placeholders; borrowed. */
struct command_setting trial_words_setting(const struct trial_words *words);

/* Ready for the helper: working directory, argv, environment, each ended by a NUL. */
struct trial_launch {
    struct strbuf payload;
    uint32_t argc;
    uint32_t envc;
    char *program; /* argv[0], for messages */
    char *work_dir;
    bool has_launcher;
};

/* ERR_TOOBIG when it does not fit the helper's limits. */
enum err_code trial_launch_init(struct trial_launch *launch,
                                const struct trial_env *env,
                                const struct trial_words *words,
                                struct err *err);
/* The variable (NAME=VALUE, owned) that tells a program which pipes are its outputs, so
 * that the library in flush_library knows them from pipes between programs; NULL when
 * they cannot be looked at. */
char *trial_env_outputs(int out_fd, int err_fd) MUST_USE;
/* Adds it. Once. */
void trial_launch_name_outputs(struct trial_launch *launch, int out_fd, int err_fd);
/* The value of one of its variables, or NULL; while the payload is there. */
const char *trial_launch_variable(const struct trial_launch *launch, struct str name);
/* Zeroed structs are allowed. */
void trial_launch_fini(struct trial_launch *launch);

#endif
