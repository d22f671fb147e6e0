/* SPDX-License-Identifier: Apache-2.0 */
/* project_send.h – packs a sweep's project and brings it to where the sweep is to be,
 * with what is known of its origin. */
#ifndef CLIENT_PROJECT_PROJECT_SEND_H
#define CLIENT_PROJECT_PROJECT_SEND_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "client/connection/where.h"
#include "client/project/spec_file.h"
#include "coordinator/engine/event.h"
#include "package/blob.h"
#include "package/pack.h"

#define SENT_TAGS_MAX 12

/* What a coordinator is told of it. Does not move: `origin` points into it. */
struct sent_project {
    struct origin origin; /* package NULL: `project.package: false` */
    struct package_info info;
    struct rec_note tags[SENT_TAGS_MAX]; /* names are static, values owned */
    struct blob_hash diff;               /* "" unless the working copy differs */
    char *problem;                       /* for a warning; NULL: none */
};
void sent_project_fini(struct sent_project *sent);
#define AUTO_SENT_PROJECT CLEANUP(sent_project_fini)

/* Packs into a folder of blobs, unless the file says not to. limits may be NULL. */
enum err_code project_pack(const struct spec_file *file,
                           const struct sweep_spec *spec,
                           const char *blob_dir,
                           const struct package_limits *limits,
                           struct sent_project *out,
                           struct err *err);

/* The same for a package that is good to have: what stands against it becomes the tag
 * winnow.project.not_packed. */
void project_pack_if_possible(const struct spec_file *file,
                              const struct sweep_spec *spec,
                              const char *blob_dir,
                              const struct package_limits *limits,
                              struct sent_project *out);

/* Packs, and brings what is not there yet, pinned inputs included: into the home
 * itself, or to the coordinator in pieces that go on where an earlier try was cut. */
enum err_code project_send(const struct where *where,
                           const struct spec_file *file,
                           const struct sweep_spec *spec,
                           struct sent_project *out,
                           struct err *err);

/* The same, and submits the file as a new sweep; *answer_out names it. */
enum err_code project_submit(const struct where *where,
                             const struct spec_file *file,
                             json_t **answer_out,
                             struct err *err);

#endif
