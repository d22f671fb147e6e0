/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_gc.c – `winnow rm` and `winnow gc`: what is removed for good, and the packages
 * that no sweep names then. */
#include "cli/io/io.h"
#include "client/launch/launch.h"
#include "client/local_cluster/local_cluster.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "cli/io/output.h"
#include "coordinator/files/packages.h"
#include "store/checkpoint_dirs.h"
#include "store/staged.h"

/* ---- removing runs ---- */

/* `what` is {"run"} or {"experiment"}, as `deleted` gives it. */
static enum err_code
remove_one(const struct where *where, const json_t *what, struct err *err)
{
    static const char *const members[] = { "run", "experiment" };
    AUTO_JSON json_t *args = json_object();
    for (size_t i = 0; i < ARRAY_LEN(members); i++) {
        json_t *id = json_object_get(what, members[i]);
        if (id != NULL) {
            json_put(args, members[i], json_incref(id));
        }
    }
    enum err_code code = where_call(where, "remove", args, NULL, err);
    if (code == ERR_OK && where->connect == NULL
        && run_id_is_valid(json_text(what, "run"))) {
        agent_dirs_remove_checkpoints(where->home, json_text(what, "run"));
        staged_collect_in(where->home);
    }
    return code;
}

/* Other errors mean that no coordinator with users runs, so nothing is denied. */
static enum err_code
check_permission(const struct where *where, const json_t *what, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("run", json_text(what, "run"));
    struct err why = {};
    json_put_bool(args, "dry_run", true);
    return where_call(where, "remove", args, NULL, &why) == ERR_DENIED
               ? err_set(err, ERR_DENIED, "%s", why.msg)
               : ERR_OK;
}

/* The run's id, kind and name; a trial is none that can go alone. */
static enum err_code
find_run(const struct where *where, const char *ref, json_t **out, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    if (where_ask(where, "resolve", "ref", ref, &found, err) != ERR_OK) {
        return err->code;
    }
    const char *kind = json_text(found, "kind");
    if (strcmp(kind, "trial") == 0 || strcmp(kind, "repeat") == 0) {
        return err_set(
            err, ERR_USAGE,
            "'%s' is a %s and cannot be removed alone, because later "
            "suggestions depend on it; remove its sweep instead, or have its "
            "result ignored with winnow exclude",
            ref, kind);
    }
    if (json_flag(found, "shares_name")) {
        return err_set(err, ERR_USAGE,
                       "several runs are named like '%s'; specify the id of the one to "
                       "remove, such as %s",
                       ref, json_text(found, "run_id"));
    }
    const char *id = json_text(found, "run_id");
    if (json_flag(found, "is_foreign") && strncmp(id, ref, strlen(ref)) != 0) {
        return err_set(err, ERR_USAGE,
                       "'%s' is another user's sweep; to remove it, specify its id %s",
                       ref, id);
    }
    json_put_str(found, "run", id);
    *out = json_incref(found);
    return ERR_OK;
}

/* The registered versions that were made from a run, as "a/1, b/2"; owned. NULL: none.
 */
static char *dependent_versions(const struct where *where, const json_t *what)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *lineage = NULL;
    struct err err = {};
    if (json_str(what, "run") == NULL
        || where_ask(where, "lineage", "run", json_text(what, "run"), &lineage, &err)
               != ERR_OK) {
        return NULL; /* an experiment */
    }
    const json_t *nodes = json_object_get(
        json_array_get(json_object_get(lineage, "subjects"), 0), "downstream");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (strcmp(json_text(node, "kind"), "model") == 0
            && !json_flag(node, "repeated")) {
            strbuf_addf(&names, "%s%s/%lld", names.len > 0 ? ", " : "",
                        json_text(node, "name"), (long long)json_int(node, "version"));
        }
    }
    return names.len > 0 ? strbuf_take(&names) : NULL;
}

static void
say_removed(const json_t *what, const char *versions, bool dry_run, struct strbuf *out)
{
    const char *name = json_text(what, "name");
    strbuf_addf(out, "%s%s %s\n", dry_run ? "would remove " : "removed ",
                json_text(what, "kind"),
                name[0] != '\0' ? name : json_text(what, "run"));
    if (versions != NULL) {
        output_say("warning: the lineage of %s %s %s and its inputs", versions,
                   dry_run ? "would lose" : "has lost",
                   name[0] != '\0' ? name : json_text(what, "run"));
    }
}

/* Checks all cells first, so that a refusal does not leave half a matrix. */
static enum err_code remove_matrix(const struct where *where,
                                   const json_t *matrix,
                                   const char *versions,
                                   struct err *err)
{
    const char *id = json_text(matrix, "run");
    AUTO_JSON json_t *args = json_pack("{sssb}", "ref", id, "all", true);
    AUTO_JSON json_t *cells = NULL;
    if (versions != NULL) {
        return err_set(err, ERR_STATE,
                       "model versions depend on this matrix (%s): delete them first, "
                       "or remove single cells",
                       versions);
    }
    enum err_code code = check_permission(where, matrix, err);
    code = code == ERR_OK ? where_call(where, "cells", args, &cells, err) : code;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        if (json_object_get(cell, "end_time") == NULL) {
            return err_set(
                err, ERR_STATE,
                "cell %s has not ended: stop the matrix first with winnow stop %.8s",
                json_text(cell, "name"), id);
        }
    }
    /* Other users than the home's owner remove cell by cell. */
    bool is_removed = code == ERR_OK && remove_one(where, matrix, err) == ERR_OK;
    for (size_t i = 0; i < json_array_size(cells) && code == ERR_OK; i++) {
        const char *cell = json_text(json_array_get(cells, i), "id");
        AUTO_JSON json_t *what = json_object_with("run", cell);
        if (!is_removed) {
            code = remove_one(where, what, err);
        } else if (where->connect == NULL) {
            agent_dirs_remove_checkpoints(where->home, cell);
        }
    }
    return code != ERR_OK || is_removed ? code : remove_one(where, matrix, err);
}

/* Where this is denied, new data uses the space. */
static void reclaim_space(const struct where *where)
{
    AUTO_JSON json_t *args = json_object();
    struct err err = {};
    enum err_code code = where_call(where, "reclaim", args, NULL, &err);
    if (code != ERR_OK && code != ERR_DENIED) {
        output_say("warning: the database could not shrink: %s; winnow gc tries again",
                   err.msg);
    }
}

/* `ids` are separated by commas. */
static void say_freed(const struct where *where, const char *ids, struct strbuf *out)
{
    AUTO_JSON json_t *args = json_pack("{sssi}", "runs", ids, "together", 1);
    AUTO_JSON json_t *sizes = NULL;
    struct err err = {};
    char size[NUM_TEXT_SIZE];
    if (where_call(where, "sizes", args, &sizes, &err) != ERR_OK) {
        return;
    }
    int64_t shared = json_int(sizes, "size") - json_int(sizes, "freed");
    num_format_size_about((uint64_t)json_int(sizes, "freed"), size);
    strbuf_addf(out, "would free %s of artifacts and logs", size);
    if (shared > 0) {
        num_format_size_about((uint64_t)shared, size);
        strbuf_addf(
            out, "; another %s stays, because other runs or models have the same files",
            size);
    }
    strbuf_addc(out, '\n');
    if (json_int(sizes, "checkpoints") > 0) {
        num_format_size_about((uint64_t)json_int(sizes, "checkpoints"), size);
        strbuf_addf(out, "would %s %s of checkpoints%s\n",
                    where->connect == NULL ? "free" : "leave", size,
                    where->connect == NULL ? ""
                                           : ", which only winnow rm --home removes");
    }
}

static int cmd_rm(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf ids = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    bool dry_run = opt_given(opts, OPT_DRY_RUN);
    struct where where;
    struct err err = {};
    where_resolve(opts, &where);
    for (size_t i = 0; i < opts->args_len; i++) {
        AUTO_JSON json_t *found = NULL;
        enum err_code code = find_run(&where, opts->args[i], &found, &err);
        AUTO_FREE char *versions = dependent_versions(&where, found);
        if (!dry_run && strcmp(json_text(found, "kind"), "matrix") == 0) {
            code = remove_matrix(&where, found, versions, &err);
        } else if (code == ERR_OK) {
            code = dry_run ? check_permission(&where, found, &err)
                           : remove_one(&where, found, &err);
        }
        if (code != ERR_OK) {
            IGNORE_ERR(output_flush(&out) != 0, "the error matters more");
            return output_fail(&err);
        }
        say_removed(found, versions, dry_run, &out);
        strbuf_addf(&ids, "%s%s", i > 0 ? "," : "", json_text(found, "run"));
    }
    if (dry_run) {
        say_freed(&where, strbuf_cstr(&ids), &out);
    } else {
        reclaim_space(&where);
    }
    return output_flush(&out);
}

/* ---- what was deleted ---- */

/* One that cannot go is said and left. */
static enum err_code remove_deleted(const struct where *where,
                                    int64_t age_ms,
                                    bool dry_run,
                                    struct strbuf *out,
                                    struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *found = NULL;
    json_put_i64(args, "before", clock_wall().ms - age_ms);
    if (where_call(where, "deleted", args, &found, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < json_array_size(found); i++) {
        const json_t *what = json_array_get(found, i);
        struct err why = {};
        AUTO_FREE char *versions = dependent_versions(where, what);
        if (dry_run || remove_one(where, what, &why) == ERR_OK) {
            say_removed(what, versions, dry_run, out);
        } else {
            output_say("%s %s: %s", json_text(what, "kind"), json_text(what, "name"),
                       why.msg);
        }
    }
    return ERR_OK;
}

/* ---- checkpoints ---- */

/* Those of an unknown sweep stay too: it may belong to another home, whose coordinator
 * has `--share`, or this home may have been restored from an older backup. */
static void print_kept(const struct where *where,
                       const char *dir,
                       const char *id,
                       uint64_t bytes,
                       struct strbuf *out)
{
    AUTO_JSON json_t *sweep = NULL;
    char size[NUM_TEXT_SIZE];
    num_format_size_about(bytes, size);
    if (where_ask(where, "resolve", "ref", id, &sweep, NULL) != ERR_NOTFOUND) {
        strbuf_addf(out,
                    "kept %s of checkpoints for retry and resume of %s; winnow rm %.8s "
                    "deletes them with the sweep\n",
                    size, text_or(json_str(sweep, "name"), id), id);
    } else {
        strbuf_addf(out,
                    "kept %s of checkpoints of an unknown sweep; delete %s/%s unless "
                    "another home uses it\n",
                    size, dir, id);
    }
}

/* Returns their bytes. */
static uint64_t report_checkpoints(const struct where *where, struct strbuf *out)
{
    AUTO_CHECKPOINT_DIRS struct checkpoint_dirs dirs =
        checkpoint_dirs_find(where->home);
    uint64_t total = 0;
    for (size_t i = 0; i < dirs.paths.len; i++) {
        AUTO_DIR struct dir sweeps = dir_open(dirs.paths.ptr[i]);
        while (dir_next(&sweeps)) {
            uint64_t bytes = run_id_is_valid(sweeps.name)
                                 ? checkpoint_dir_size(dirs.paths.ptr[i], sweeps.name)
                                 : 0;
            if (bytes > 0) {
                print_kept(where, dirs.paths.ptr[i], sweeps.name, bytes, out);
            }
            total += bytes;
        }
    }
    return total;
}

static int cmd_gc(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *answer = NULL;
    enum output_format format = OUTPUT_TABLE;
    struct where where;
    struct err err = {};
    bool dry_run = opt_given(opts, OPT_DRY_RUN);
    AUTO_JSON json_t *args = json_object();
    json_put_bool(args, "dry_run", dry_run);
    char size[NUM_TEXT_SIZE];
    int64_t age_ms = 0;
    struct opt_reader r = { .opts = opts, .err = &err };
    opt_duration_ms(&r, OPT_DELETED, &age_ms);
    where_resolve(opts, &where);
    if (r.code != ERR_OK || output_format_get(opts, &format, &err) != ERR_OK
        || (age_ms > 0 && remove_deleted(&where, age_ms, dry_run, &out, &err) != ERR_OK)
        || where_call(&where, PACKAGE_COLLECT_VERB, args, &answer, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (!dry_run && where.connect == NULL) {
        agent_dirs_remove_stale_copies(where.home, false);
    }
    if (where.connect == NULL) {
        kept_directories_collect(&where, dry_run, output_say);
    }
    if (!dry_run) {
        reclaim_space(&where);
    }
    uint64_t kept = where.connect == NULL ? report_checkpoints(&where, &out) : 0;
    if (kept > 0) {
        json_put_i64(answer, "kept_checkpoint_bytes", (int64_t)kept);
    }
    if (format != OUTPUT_TABLE) {
        strbuf_reset(&out);
        output_object(answer, format, &out);
        return output_flush_as(&out, format);
    }
    json_int_t bytes = json_int(answer, "bytes");
    num_format_size_about((uint64_t)bytes, size);
    strbuf_addf(&out, "%lld files %s, %s\n", (long long)json_int(answer, "files"),
                dry_run ? "would be removed" : "removed", size);
    return output_flush_as(&out, format);
}

/* clang-format off */
const struct verb cli_rm = {
    .name = "rm", .fn = cmd_rm, .args = "RUN …", .args_min = 1, .args_max = OPT_ARGS_MAX,
    .options = OPTS(TARGET_OPTIONS, OPT_DRY_RUN),
    .summary = "Permanently delete sweeps or MLflow runs and their files",
    .text = "A sweep must have ended, and is deleted with all its trials. The source of a\n"
            "registered model cannot be deleted until that model version is. --dry-run also\n"
            "prints how much space would be freed.\n\n"
            REF_TEXT,
    .example = "  winnow rm digits --dry-run\n",
};

const struct verb cli_gc = {
    .name = "gc", .fn = cmd_gc, .options = OPTS(QUERY_OPTIONS, OPT_DRY_RUN, OPT_DELETED),
    .summary = "Delete packages, inputs and artifacts that nothing uses",
    .text = "Files uploaded in the last hour are kept, because a new sweep may be about to\n"
            "use them. With --deleted, it first purges runs and experiments that were marked\n"
            "as deleted, which frees their files and names. It also removes the directories\n"
            "that SSH pools have left on their hosts, unless a sweep may need them.\n"
            "Checkpoints are kept, and listed with their size.\n",
    .example = "  winnow gc --dry-run\n  winnow gc --deleted 30d\n",
};
/* clang-format on */
