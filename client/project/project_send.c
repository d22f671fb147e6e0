/* SPDX-License-Identifier: Apache-2.0 */
/* project_send.c – packs a project, says where it came from, brings it there.
 * Owns: the tags, and the temporary folder of a package on its way to another machine.
 * Knows: which facts have which tag. Does not know: how a folder is packed or git is
 * asked. */
#include "client/project/project_send.h"

#include <string.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "base/sys/git_top.h"
#include "client/connection/connection.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "core/entry.h"
#include "core/project_tags.h"
#include "package/scan.h"

/* ---- tags ---- */

static void add_tag(struct sent_project *sent, const char *name, const char *value)
{
    if (value == NULL) {
        return;
    }
    ASSERT(sent->origin.tags_len < SENT_TAGS_MAX);
    sent->tags[sent->origin.tags_len++] =
        (struct rec_note){ .kind = NOTE_TAG,
                           .name = name,
                           .value = entry_value_mend(ENTRY_TAG, str_from(value)) };
}

/* The names that MLflow's clients and pages know, and a few of our own. */
static void add_tags(struct sent_project *sent,
                     const struct project_source *source,
                     const struct sweep_spec *spec,
                     const struct git_state *git)
{
    AUTO_FREE char *user = where_user();
    add_tag(sent, "mlflow.user", user);
    add_tag(sent, "mlflow.source.name", source->uri);
    add_tag(sent, "mlflow.source.type", "PROJECT");
    add_tag(sent, "mlflow.project.entryPoint",
            spec->command_from_entry ? spec->project.entry : NULL);
    add_tag(sent, "mlflow.source.git.commit", git->commit);
    add_tag(sent, "mlflow.source.git.branch", git->branch);
    add_tag(sent, "mlflow.source.git.repoURL", git->remote);
    add_tag(sent, "winnow.project.hash", sent->origin.package);
    add_tag(sent, TAG_PROJECT_PRIVATE, sent->info.private_files > 0 ? "true" : nullptr);
    if (git->commit != NULL) {
        add_tag(sent, "winnow.source.dirty", git->dirty ? "true" : "false");
    }
    add_tag(sent, "winnow.source.diff",
            sent->diff.hex[0] != '\0' ? sent->diff.hex : NULL);
}

void sent_project_fini(struct sent_project *sent)
{
    for (size_t i = 0; i < sent->origin.tags_len; i++) {
        char *value = NULL;
        memcpy(&value, &sent->tags[i].value, sizeof value);
        mem_free(value);
    }
    mem_free(sent->problem);
    *sent = (struct sent_project){ .diff = { "" } };
}

/* ---- packing ---- */

/* Keeps what the working copy has beyond its commit. */
static enum err_code keep_diff(struct git_state *git,
                               const char *blob_dir,
                               struct sent_project *sent,
                               struct err *err)
{
    static const char cut[] = "\n[the rest is left out]\n";
    if (git->diff.len == 0) {
        return ERR_OK;
    }
    if (git->diff.toobig) {
        strbuf_truncate(&git->diff, git->diff.len - strlen(cut));
        git->diff.toobig = false;
        strbuf_adds(&git->diff, cut);
    }
    return blob_keep_bytes(blob_dir, git->diff.ptr, git->diff.len, &sent->diff, err);
}

static enum err_code pack_folder(const struct spec_file *file,
                                 const struct sweep_spec *spec,
                                 const char *blob_dir,
                                 const struct package_limits *limits,
                                 struct sent_project *out,
                                 struct err *err)
{
    AUTO_CODE_FILTER struct package_filter filter = code_filter(file, spec);
    struct package_limits filtered = package_limits_filled(limits);
    filtered.filter = &filter;
    AUTO_FREE char *top = filter.is_sent ? git_find_top(file->project.root) : NULL;
    AUTO_FREE char *scratch = NULL;
    AUTO_FREE char *repository =
        top != NULL && project_make_scratch(&scratch, NULL) == ERR_OK
                && git_export_commit(top, scratch)
            ? fsx_path_join(scratch, ".git")
            : NULL;
    filter.repository = repository;
    enum err_code code =
        package_pack(file->project.root, &filtered, blob_dir, &out->info, err);
    IGNORE_ERR(scratch != NULL && fsx_remove_tree(scratch, NULL),
               "it is only left over");
    if (code == ERR_OK && file->code_hash != NULL) {
        AUTO_FREE char *tar = blob_path(blob_dir, &out->info.hash);
        code = code_check_package(tar, file->code_hash, err);
    }
    if (code == ERR_OK) {
        out->origin.package = out->info.hash.hex;
    } else if (err != NULL) {
        (void)err_wrap(err, "project '%s'", file->project.root);
    }
    return code;
}

static char *private_files_warning(const struct package_info *info)
{
    AUTO_FREE char *others =
        mem_printf(" and %llu more", (unsigned long long)info->private_files - 1);
    return mem_printf(
        "the stored project has '%s'%s, which is private and may hold keys; "
        "if trials do not need that, name it in " IGNORE_FILE,
        info->first_private.text, info->private_files > 1 ? others : "");
}

/* What git knows, and the tags. */
static enum err_code describe(const struct spec_file *file,
                              const struct sweep_spec *spec,
                              const char *blob_dir,
                              struct sent_project *out,
                              struct err *err)
{
    struct git_state looked = { .commit = NULL };
    if (file->project.git.commit == NULL) {
        git_look(file->project.root, &looked);
    }
    enum err_code code = keep_diff(&looked, blob_dir, out, err);
    add_tags(out, &file->project, spec,
             looked.commit != NULL ? &looked : &file->project.git);
    out->problem = out->info.private_files > 0 ? private_files_warning(&out->info)
                                               : mem_take(&looked.problem);
    git_state_fini(&looked);
    return code;
}

enum err_code project_pack(const struct spec_file *file,
                           const struct sweep_spec *spec,
                           const char *blob_dir,
                           const struct package_limits *limits,
                           struct sent_project *out,
                           struct err *err)
{
    *out = (struct sent_project){ .diff = { "" } };
    out->origin.tags = out->tags;
    enum err_code code = spec->project.package
                             ? pack_folder(file, spec, blob_dir, limits, out, err)
                             : ERR_OK;
    return code == ERR_OK ? describe(file, spec, blob_dir, out, err) : code;
}

void project_pack_if_possible(const struct spec_file *file,
                              const struct sweep_spec *spec,
                              const char *blob_dir,
                              const struct package_limits *limits,
                              struct sent_project *out)
{
    struct err err = {};
    *out = (struct sent_project){ .diff = { "" } };
    out->origin.tags = out->tags;
    if (spec->project.package
        && pack_folder(file, spec, blob_dir, limits, out, &err) != ERR_OK) {
        add_tag(out, "winnow.project.not_packed", err.msg);
    }
    IGNORE_ERR(describe(file, spec, blob_dir, out, NULL), "then there is no diff");
}

/* ---- sending ---- */

static enum err_code send_blobs(const struct where *where,
                                const char *dir,
                                const struct sent_project *sent,
                                struct err *err)
{
    enum err_code code = ERR_OK;
    if (sent->origin.package != NULL) {
        code = upload_blob(where, dir, &sent->info.hash, err);
    }
    if (code == ERR_OK && sent->diff.hex[0] != '\0') {
        code = upload_blob(where, dir, &sent->diff, err);
    }
    return code;
}

static enum err_code send_away(const struct where *where,
                               const struct spec_file *file,
                               const struct sweep_spec *spec,
                               struct sent_project *out,
                               struct err *err)
{
    AUTO_FREE char *scratch = NULL;
    enum err_code code = project_make_scratch(&scratch, err);
    if (code != ERR_OK) {
        return code;
    }
    code = project_pack(file, spec, scratch, NULL, out, err);
    if (code == ERR_OK) {
        code = send_blobs(where, scratch, out, err);
    }
    IGNORE_ERR(fsx_remove_tree(scratch, NULL), "it is only left over");
    return code;
}

enum err_code project_send(const struct where *where,
                           const struct spec_file *file,
                           const struct sweep_spec *spec,
                           struct sent_project *out,
                           struct err *err)
{
    enum err_code code = ERR_OK;
    if (where->connect != NULL) {
        code = send_away(where, file, spec, out, err);
    } else if ((code = where_check_home(where, err)) == ERR_OK) {
        AUTO_FREE char *blobs = fsx_path_join(where->home, BLOB_FOLDER);
        code = project_pack(file, spec, blobs, NULL, out, err);
    }
    if (code == ERR_OK && out->problem != NULL && where->warn != NULL) {
        where->warn("%s", out->problem);
    }
    return code == ERR_OK ? inputs_send(where, file, spec, err) : code;
}

enum err_code project_submit(const struct where *where,
                             const struct spec_file *file,
                             json_t **answer_out,
                             struct err *err)
{
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    if (spec_file_parse(file, where->warn, &spec, err) != ERR_OK
        || project_send(where, file, spec, &sent, err) != ERR_OK) {
        return err->code;
    }
    struct ev_submit ev = spec_file_submit(file, true);
    ev.origin = sent.origin;
    return where_submit(where, &ev, answer_out, err);
}
