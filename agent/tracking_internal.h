/* SPDX-License-Identifier: Apache-2.0 */
/* tracking_internal.h – what tracking.c and tracking_files.c share. */
#ifndef AGENT_TRACKING_INTERNAL_H
#define AGENT_TRACKING_INTERNAL_H

#include "agent/agent_internal.h"
#include "agent/forward.h"
#include "agent/mirror/mirror.h"
#include "http/server.h"

struct tracking {
    struct agent *agent;
    struct http_server *server;
    char *url;
    struct run_id secret;
    struct forwards *forwards;
    size_t downloads; /* files on their way from the coordinator to clients */
};

/* ---- tracking.c ---- */

void tracking_answer(struct tracking *tracking, uint64_t ticket, char *text_taken);
void tracking_refuse(struct tracking *tracking,
                     uint64_t ticket,
                     enum err_code code,
                     const char *words);
struct mirror *tracking_mirror(struct trial *trial);
/* The attempt of that name while its program runs, or NULL. */
struct trial *tracking_trial(const struct tracking *tracking, const char *name);
/* Has the store carry out a request some day. */
void tracking_record(struct trial *trial, enum endpoint_id id, const char *request);
/* Asks the coordinator for the trial; args is borrowed. */
void tracking_forward(struct tracking *tracking,
                      const struct trial *trial,
                      enum endpoint_id id,
                      json_t *args,
                      forward_done_fn done,
                      void *ctx);

/* ---- tracking_files.c: files over HTTP ---- */

/* Whether the path is one of those that bytes come and go by. */
bool tracking_is_file(const char *method, const char *path);
/* Where the body of such a request goes. */
void tracking_file_begin(const struct tracking *tracking, struct http_body_plan *plan);
void tracking_file(struct tracking *tracking,
                   struct trial *trial,
                   struct http_request *request);
/* MLflow's artifacts/list. */
void tracking_files_list(struct tracking *tracking,
                         struct trial *trial,
                         uint64_t ticket,
                         json_t *args);

#endif
