/* SPDX-License-Identifier: Apache-2.0 */
/* directory.c – reads and writes the marks, and finds the snapshots. */
#include "agent/saves/directory.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/process/directories.h"
#include "agent/saves/snapshot.h"
#include "base/sort.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "package/rules/entry_names.h"

#define SAVE_PREFIX "save-"
#define MODEL       "model"
#define REPORTS     "reports"
#define WENT_BACK   "went-back"
#define BEST        "best"
#define SKIPS       "skips"
#define GAP         "gap"
#define REWINDING   "rewinding"
#define FIRST_SAVE  "first-save"

char *saves_dir_snapshot(const struct saves_dir *dir, uint64_t number)
{
    return mem_printf("%s/" SAVE_PREFIX "%llu", dir->path, (unsigned long long)number);
}

char *saves_dir_unfinished(const struct saves_dir *dir, uint64_t number)
{
    AUTO_FREE char *path = saves_dir_snapshot(dir, number);
    return fsx_path_join(path, "unfinished");
}

char *saves_dir_model(const struct saves_dir *dir)
{
    return fsx_path_join(dir->path, MODEL);
}

/* ---- reading ---- */

/* Leaves `out` as it is unless the file has that size. */
static void
read_struct(const struct saves_dir *dir, const char *name, void *out, size_t size)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(size);
    AUTO_FREE char *path = fsx_path_join(dir->path, name);
    if (fsx_read_file(path, &bytes, nullptr) == ERR_OK && bytes.len == size) {
        memcpy(out, bytes.ptr, size);
    }
}

void saves_dir_read_best(const struct saves_dir *dir, struct saves_event *event)
{
    struct best_reports *earlier = &event->earlier;
    read_struct(dir, MODEL "/" KEPT_MODEL_NOTE, &event->kept, sizeof event->kept);
    read_struct(dir, REPORTS, earlier, sizeof *earlier);
    if (earlier->best >= earlier->len || earlier->len > ARRAY_LEN(earlier->around)) {
        *earlier = (struct best_reports){};
    }
}

void saves_dir_write_best(const struct saves_dir *dir,
                          const struct best_reports *reports)
{
    AUTO_FREE char *path = fsx_path_join(dir->path, REPORTS);
    IGNORE_ERR(overlay_write(path, str_from_n((const char *)reports, sizeof *reports),
                             nullptr),
               "it only matters if the agent dies within a second");
}

/* 0: the entry is no snapshot. */
static uint64_t number_of(const char *entry)
{
    struct str name = str_from(entry);
    uint64_t number = 0;
    return str_starts(name, STR_LIT(SAVE_PREFIX))
                   && num_parse_u64(str_sub(name, strlen(SAVE_PREFIX), name.len),
                                    &number)
                          == ERR_OK
               ? number
               : 0;
}

static size_t size_of(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 ? (size_t)status.st_size : 0;
}

static void read_mark(const char *path, struct saves_marks *marks)
{
    struct str name = str_from(text_base_name(path));
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(sizeof(double));
    if (str_eq_c(name, TRIAL_FILES_MARK)) {
        marks->failures = size_of(path);
    } else if (str_eq_c(name, WENT_BACK)) {
        marks->went_back = size_of(path);
    } else if (str_eq_c(name, GAP)) {
        marks->gap = size_of(path);
    } else if (str_eq_c(name, BEST) && fsx_read_file(path, &bytes, NULL) == ERR_OK
               && bytes.len == sizeof(double)) {
        memcpy(&marks->best_loss, bytes.ptr, bytes.len);
    }
    marks->skips_steps |= str_eq_c(name, SKIPS);
    marks->is_in_first_save |= str_eq_c(name, FIRST_SAVE);
    marks->is_rewinding |= str_eq_c(name, REWINDING);
}

static void
add_snapshot(const struct saves_dir *dir, uint64_t number, struct saves_contents *out)
{
    AUTO_FREE char *mark = saves_dir_unfinished(dir, number);
    char *path = saves_dir_snapshot(dir, number);
    struct trial_manifest listed = snapshot_list_files(path);
    vec_push(&out->paths, path);
    vec_push(&out->manifests, listed);
    vec_push(&out->snapshots,
             ((struct snapshot){ number, fsx_exists(mark), size_of(mark) > 0,
                                 listing_of(&listed) }));
}

enum err_code
saves_dir_read(const struct saves_dir *dir, struct saves_contents *out, struct err *err)
{
    AUTO_VEC VEC(uint64_t) numbers = {};
    out->marks.best_loss = INFINITY;
    AUTO_DIR struct dir entries = dir_open(dir->path);
    while (dir_next(&entries)) {
        AUTO_FREE char *path = fsx_path_join(dir->path, entries.name);
        read_mark(path, &out->marks);
        if (number_of(entries.name) > 0) {
            vec_push(&numbers, number_of(entries.name));
        } else if (out->marker == NULL
                   && str_starts(str_from(entries.name),
                                 STR_LIT(SAVES_MARKER_PREFIX))) {
            out->marker = mem_take(&path);
        }
    }
    if (entries.error != 0 && entries.error != ENOENT) {
        return err_set_errno(err, entries.error, "cannot read '%s'", dir->path);
    }
    if (numbers.len > 0) {
        qsort(numbers.ptr, numbers.len, sizeof *numbers.ptr, compare_i64);
    }
    for (size_t i = 0; i < numbers.len; i++) {
        add_snapshot(dir, numbers.ptr[i], out);
    }
    return ERR_OK;
}

bool saves_dir_has_snapshot(const struct saves_dir *dir)
{
    bool found = false;
    AUTO_DIR struct dir entries = dir_open(dir->path);
    while (!found && dir_next(&entries)) {
        found = number_of(entries.name) > 0;
    }
    return found;
}

void saves_contents_fini(struct saves_contents *contents)
{
    for (size_t i = 0; i < contents->manifests.len; i++) {
        trial_manifest_fini(&contents->manifests.ptr[i]);
    }
    vec_fini(&contents->manifests);
    vec_fini(&contents->snapshots);
    vec_destroy_all(&contents->paths, mem_free);
    mem_free(contents->marker);
}

struct map_u64 saves_dir_count_links(const struct saves_dir *dir)
{
    struct map_u64 links = {};
    AUTO_DIR struct dir entries = dir_open(dir->path);
    while (dir_next(&entries)) {
        AUTO_FREE char *path = fsx_path_join(dir->path, entries.name);
        if (number_of(entries.name) > 0 || strcmp(entries.name, MODEL) == 0) {
            snapshot_count_links(path, &links);
        }
    }
    return links;
}

void saves_links_fini(struct map_u64 *links)
{
    map_u64_destroy_all(links, mem_free);
}

/* ---- writing ---- */

struct mark_writer {
    const char *dir;
    struct err err; /* after the first error, nothing more is written */
};

/* Without bytes, it removes the mark. */
static void write_mark(struct mark_writer *writer, const char *name, struct str bytes)
{
    AUTO_FREE char *path = fsx_path_join(writer->dir, name);
    if (writer->err.code == ERR_OK) {
        IGNORE_ERR(bytes.ptr != NULL ? overlay_write(path, bytes, &writer->err)
                                     : fsx_remove_tree(path, &writer->err),
                   "the writer has it");
    }
}

static void write_flag(struct mark_writer *writer, const char *name, bool was, bool is)
{
    if (was != is) {
        write_mark(writer, name, is ? STR_LIT("") : (struct str){});
    }
}

static void
write_count(struct mark_writer *writer, const char *name, size_t was, size_t is)
{
    if (was != is) {
        AUTO_FREE char *bytes = mem_alloc(is + 1);
        write_mark(writer, name, str_from_n(bytes, is));
    }
}

/* The other marks change only while REWINDING is there, if it is to be there at all. */
enum err_code
saves_dir_write_marks(struct saves_dir *dir, struct saves_marks marks, struct err *err)
{
    const struct saves_marks *was = &dir->marks;
    struct mark_writer writer = { .dir = dir->path };
    bool rewinds = was->is_rewinding || marks.is_rewinding;
    write_flag(&writer, REWINDING, was->is_rewinding, rewinds);
    write_count(&writer, GAP, was->gap, marks.gap);
    write_flag(&writer, SKIPS, was->skips_steps, marks.skips_steps);
    write_flag(&writer, FIRST_SAVE, was->is_in_first_save, marks.is_in_first_save);
    write_count(&writer, TRIAL_FILES_MARK, was->failures, marks.failures);
    write_count(&writer, WENT_BACK, was->went_back, marks.went_back);
    write_flag(&writer, REWINDING, rewinds, marks.is_rewinding);
    if (writer.err.code != ERR_OK) {
        return err_set(err, writer.err.code, "%s", writer.err.msg);
    }
    if (was->best_loss != marks.best_loss) { /* an attempt can do without it */
        write_mark(&writer, BEST,
                   isinf(marks.best_loss)
                       ? (struct str){}
                       : str_from_n((const char *)&marks.best_loss, sizeof(double)));
    }
    dir->marks = marks;
    return ERR_OK;
}
