/* SPDX-License-Identifier: Apache-2.0 */
/* upload_steps.c – what happens to an uploaded file on the pool.
 * Owns nothing: each step has its upload for itself. Knows the store's question and the
 * folder of artifacts. Does not know whose turn it is, nor who hears of it. */
#include "coordinator/files/uploads_internal.h"

#include <unistd.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/owned.h"
#include "base/sys/fsx.h"
#include "coordinator/files/artifact_files.h"
#include "store/claims.h"
#include "store/store.h"

void pieces_fini(struct pieces *pieces)
{
    vec_free_members(&pieces->items, data);
}

static enum err_code ask_wanted(struct upload *upload, struct err *err)
{
    bool wanted = true;
    enum err_code code = ERR_OK;
    if (*upload->reader == NULL) {
        code = store_reader_open(upload->config->home, upload->reader, err);
    }
    if (code == ERR_OK) {
        code = store_artifact_wanted(*upload->reader, upload->hash.hex, &wanted, err);
    }
    if (code == ERR_OK && !wanted && upload->sender != NULL) {
        code = store_hash_is_claimed(*upload->reader, upload->hash.hex, &wanted, err);
    }
    upload->outcome.unwanted = !wanted;
    return code;
}

bool upload_is_over(const struct room *room, uint64_t quota)
{
    return quota != 0 && num_add_sat_u64(room->used_bytes, room->open_bytes) > quota;
}

static enum err_code check_room(const struct upload *upload, struct err *err)
{
    const struct uploads_config *config = upload->config;
    uint64_t quota = upload->room.quota_bytes;
    if (upload_is_over(&upload->room, quota)) {
        char text[NUM_TEXT_SIZE];
        (void)num_format_size_bytes(quota, text);
        return err_set(err, ERR_FULL, "the quota of %s for artifacts is used up", text);
    }
    /* The rest is for files that were asked for, which a workflow may be waiting for.
     */
    if (upload->is_optional && upload_is_over(&upload->room, (quota + 1) / 2)) {
        return err_set(err, ERR_FULL,
                       "such files may use only half of --artifact-quota");
    }
    return artifact_files_fit(config->home, upload->size, err);
}

/* Moves a sender's verified file to those of everybody else. The empty part shows until
 * the claim is confirmed that the upload was not abandoned. */
static enum err_code publish(const struct upload *upload, struct err *err)
{
    if (upload->sender == NULL) {
        return ERR_OK;
    }
    AUTO_FREE char *shared = artifact_files_dir(upload->config->home);
    AUTO_FREE char *dir = claim_upload_dir(upload->config->home, upload->sender);
    AUTO_FREE char *path = blob_path(dir, &upload->hash);
    AUTO_FREE char *part = mem_printf("%s.part", path);
    IGNORE_ERR(fsx_write_atomic(part, "", 0, 0600, NULL), "only its time is used");
    return blob_keep_file(shared, path, &upload->hash, err);
}

static enum err_code run_open(struct upload *upload, struct err *err)
{
    struct outcome *outcome = &upload->outcome;
    struct room *room = &upload->room;
    const char *home = upload->config->home;
    AUTO_FREE char *dir = claim_upload_dir(home, upload->sender);
    enum err_code code = ask_wanted(upload, err);
    /* No response to a sender may depend on what others have. */
    bool trusted = upload->sender == NULL;
    outcome->unwanted = outcome->unwanted && trusted;
    if (code == ERR_OK && room->count) {
        room->used_bytes = artifact_files_tidy(home, NULL, &room->recount.skip);
    }
    if (code != ERR_OK || outcome->unwanted) {
        return code;
    }
    if (trusted && artifact_files_have(home, &upload->hash)) {
        outcome->whole = true;
        return ERR_OK;
    }
    upload->is_optional = store_artifact_is_optional(*upload->reader, upload->hash.hex);
    uint64_t quota =
        store_artifact_quota(*upload->reader, upload->hash.hex, room->quotas);
    room->quota_bytes = quota != 0 ? quota : room->quota_bytes;
    code = check_room(upload, err);
    if (code != ERR_OK) {
        artifact_files_refuse(dir, &upload->hash, err->msg);
        return code;
    }
    code = blob_part_open(dir, &upload->hash, upload->size, &upload->part, err);
    if (code == ERR_OK) {
        outcome->have = blob_part_have(upload->part);
    }
    outcome->whole = code == ERR_EXISTS;
    return code == ERR_EXISTS ? publish(upload, err) : code;
}

static enum err_code run_write(struct upload *upload, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < upload->writing.items.len && code == ERR_OK; i++) {
        const struct piece *piece = &upload->writing.items.ptr[i];
        code = blob_part_write(upload->part, blob_part_have(upload->part), piece->data,
                               piece->len, err);
    }
    if (code == ERR_OK && blob_part_have(upload->part) == upload->size) {
        code = blob_part_finish(upload->part, err);
        code = code == ERR_OK ? publish(upload, err) : code;
        upload->outcome.whole = code == ERR_OK;
    }
    if (code != ERR_OK && code != ERR_CORRUPT && upload->is_optional) {
        AUTO_FREE char *dir = claim_upload_dir(upload->config->home, upload->sender);
        AUTO_FREE char *file = blob_path(dir, &upload->hash);
        AUTO_FREE char *part = mem_printf("%s.part", file);
        unlink(part); /* nobody will send the rest */
        artifact_files_refuse(dir, &upload->hash, err->msg);
    }
    upload->outcome.have = blob_part_have(upload->part);
    pieces_fini(&upload->writing);
    return code;
}

/* The name may have gone between the offer and the last byte. */
static enum err_code run_check(struct upload *upload, struct err *err)
{
    enum err_code code = ask_wanted(upload, err);
    if (code == ERR_OK && upload->outcome.unwanted) {
        artifact_files_release(upload->config->home, &upload->hash);
    }
    AUTO_FREE char *dir = claim_upload_dir(upload->config->home, upload->sender);
    artifact_files_refuse(dir, &upload->hash, NULL);
    upload->outcome.unwanted = upload->outcome.unwanted && upload->sender == NULL;
    return code;
}

void upload_step_run(struct upload *upload)
{
    struct outcome *outcome = &upload->outcome;
    switch (upload->step) {
    case STEP_OPEN:
        outcome->code = run_open(upload, &outcome->err);
        return;
    case STEP_WRITE:
        outcome->code = run_write(upload, &outcome->err);
        return;
    case STEP_CHECK:
        outcome->code = run_check(upload, &outcome->err);
        return;
    }
    UNREACHABLE();
}
