/* SPDX-License-Identifier: Apache-2.0 */
/* upload_steps.c – what happens to an uploaded file on the pool.
 * Owns nothing: each step has its upload for itself. Knows the store's question and the
 * folder of artifacts. Does not know whose turn it is, nor who hears of it. */
#include "coordinator/files/uploads_internal.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/owned.h"
#include "base/sys/fsx.h"
#include "coordinator/files/artifact_files.h"
#include "core/work_files.h"
#include "store/claims.h"
#include "store/staged.h"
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

/* Without this file. */
static uint64_t quota_free(const struct upload *upload)
{
    const struct room *room = &upload->room;
    uint64_t used = room->used_bytes + (room->open_bytes - upload->size);
    return room->quota_bytes == 0     ? UINT64_MAX
           : room->quota_bytes > used ? room->quota_bytes - used
                                      : 0;
}

/* The bytes that are missing. Part of a model is of no use, so a staged file fits only
 * together with the others of its run. `file` may be NULL. */
static uint64_t find_shortage(const struct upload *upload,
                              const struct trial_file *file,
                              bool is_in_home,
                              struct err *err)
{
    const char *home = upload->config->home;
    bool drains = upload->config->drains;
    /* On its way to a bucket, a model takes no more space, and its logs go with it. */
    bool is_free =
        is_in_home || (file != NULL && file->is_kept && file->size < STAGED_BYTES_MIN);
    uint64_t quota = is_free && drains ? UINT64_MAX : quota_free(upload);
    uint64_t disk =
        is_in_home ? UINT64_MAX
                   : artifact_files_room(home) + staged_arrived(home, upload->hash.hex);
    uint64_t room = MIN_OF(quota, disk);
    uint64_t needed = upload->size;
    if (file != NULL && hash_is_provisional(file->hash) && !drains && room != UINT64_MAX
        && staged_measure(*upload->reader, file->run, false).staged > room) {
        uint64_t absent = staged_measure(*upload->reader, file->run, true).absent;
        needed = MAX_OF(absent, needed);
    }
    if (needed > quota) {
        char text[NUM_TEXT_SIZE];
        (void)num_format_size_bytes(upload->room.quota_bytes, text);
        (void)err_set(err, ERR_FULL, "the quota of %s for artifacts is used up", text);
    } else if (needed > disk) {
        (void)err_set(err, ERR_FULL, NO_ARTIFACT_SPACE);
    }
    return needed > room ? needed - room : 0;
}

static void
report_on(struct upload *upload, const struct trial_file *file, struct ev_files files)
{
    files.sweep = file->sweep;
    files.trial = file->trial;
    files.run = file->run;
    upload->outcome.files = files;
}

/* `file` may be NULL. */
static enum err_code
refuse_file(struct upload *upload, const struct trial_file *file, const struct err *why)
{
    AUTO_FREE char *dir = claim_upload_dir(upload->config->home, upload->sender);
    artifact_files_refuse(dir, &upload->hash, why->msg);
    if (file != NULL && hash_is_provisional(file->hash) && !upload->config->drains) {
        AUTO_FREE char *place = staged_place(*upload->reader, file);
        upload->refusal = place != NULL
                              ? mem_printf("%s; they stay in '%s'", why->msg, place)
                              : mem_printf("%s; they stay on its agent", why->msg);
        report_on(upload, file, (struct ev_files){ .refusal = upload->refusal });
    }
    return why->code;
}

/* It is synced when it is hashed. HOME/artifacts may be a link to another disk. */
static enum err_code
move_into_store(const struct upload *upload, const char *from, struct err *err)
{
    AUTO_FREE char *dir = artifact_files_dir(upload->config->home);
    AUTO_FREE char *to = blob_path(dir, &upload->hash);
    AUTO_FREE char *parent = mem_strndup(to, (size_t)(text_base_name(to) - to));
    AUTO_FREE char *part = mem_printf("%s.part", to);
    enum err_code code = fsx_mkdirs(parent, 0700, err);
    if (code == ERR_OK && rename(from, to) != 0) {
        unlink(part);
        code = fsx_copy_file(from, part, err);
        code = code == ERR_OK ? blob_keep_file(dir, part, &upload->hash, err) : code;
    }
    unlink(part);
    if (code == ERR_OK) {
        fsx_remove_with_parents(from, STAGING_DIR);
    }
    return code;
}

/* Checks the space for a wanted file, and takes it if it is staged in the home. */
static enum err_code admit_file(struct upload *upload, struct err *err)
{
    AUTO_TRIAL_FILES struct trial_file_list found =
        trial_files_find(*upload->reader, upload->hash.hex);
    const struct trial_file *file = found.items.len > 0 ? &found.items.ptr[0] : NULL;
    bool is_staged = file != NULL && hash_is_provisional(file->hash);
    struct stat status;
    const char *path = is_staged ? file->staged_path : "";
    bool is_in_home = is_staged && lstat(path, &status) == 0 && S_ISREG(status.st_mode);
    if (is_staged
        && (is_in_home ? (uint64_t)status.st_size : upload->size) != file->size) {
        (void)err_set(err, ERR_STATE,
                      "a file was changed or removed after its trial ended");
        upload->outcome.unwanted = upload->size == 0;
        return upload->outcome.unwanted ? ERR_OK : refuse_file(upload, file, err);
    }
    uint64_t shortage = find_shortage(upload, file, is_in_home, err);
    if (shortage > 0 && file != NULL && upload->may_make_room) {
        report_on(upload, file, (struct ev_files){ .shortage = shortage });
        return ERR_FULL;
    }
    if (shortage > 0 || (is_in_home && move_into_store(upload, path, err) != ERR_OK)) {
        return refuse_file(upload, file, err);
    }
    if (is_staged) {
        report_on(
            upload, file,
            (struct ev_files){ .is_on_home_disk = is_in_home,
                               .quota_free = upload->config->drains
                                                 ? UINT64_MAX
                                                 : quota_free(upload) - upload->size });
    }
    AUTO_FREE char *dir = claim_upload_dir(upload->config->home, upload->sender);
    artifact_files_refuse(dir, &upload->hash, NULL);
    upload->outcome.whole = is_in_home;
    return ERR_OK;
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

static void remove_part(const struct upload *upload)
{
    AUTO_FREE char *dir = artifact_files_dir(upload->config->home);
    AUTO_FREE char *path = blob_path(dir, &upload->hash);
    AUTO_FREE char *part = mem_printf("%s.part", path);
    unlink(part);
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
    if (code != ERR_OK) {
        return code;
    }
    if (outcome->unwanted) { /* it may have been discarded during an interruption */
        remove_part(upload);
        return ERR_OK;
    }
    if (trusted && artifact_files_have(home, &upload->hash)) {
        outcome->whole = true;
        return ERR_OK;
    }

    uint64_t quota =
        store_artifact_quota(*upload->reader, upload->hash.hex, room->quotas);
    room->quota_bytes = quota != 0 ? quota : room->quota_bytes;
    code = admit_file(upload, err);
    if (code != ERR_OK || outcome->whole || outcome->unwanted) {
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
    if (code == ERR_NOTFOUND && hash_is_provisional(upload->hash.hex)) {
        upload->outcome.whole = true; /* the store has deleted it meanwhile */
        code = ERR_OK;
    } else if (code != ERR_OK && code != ERR_CORRUPT) {
        code = refuse_file(upload, NULL, err);
    }
    upload->outcome.have = blob_part_have(upload->part);
    pieces_fini(&upload->writing);
    return code;
}

/* The name may have gone between the offer and the last byte. */
static enum err_code run_check(struct upload *upload, struct err *err)
{
    enum err_code code = ask_wanted(upload, err);
    /* hasher.c removes those with a provisional hash, and may have replaced it already.
     */
    upload->outcome.unwanted &= !hash_is_provisional(upload->hash.hex);
    if (code == ERR_OK && upload->outcome.unwanted) {
        artifact_files_release(upload->config->home, &upload->hash);
    }
    upload->outcome.unwanted = upload->outcome.unwanted && upload->sender == NULL;
    return code;
}

static enum err_code run_review(struct upload *upload, struct err *err)
{
    enum err_code code = upload->sender == NULL ? ask_wanted(upload, err) : ERR_OK;
    if (code == ERR_OK && upload->outcome.unwanted) {
        remove_part(upload);
    }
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
    case STEP_REVIEW:
        outcome->code = run_review(upload, &outcome->err);
        return;
    case STEP_CHECK:
        outcome->code = run_check(upload, &outcome->err);
        return;
    }
    UNREACHABLE();
}
