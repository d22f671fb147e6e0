/* SPDX-License-Identifier: Apache-2.0 */
/* code_versions.c – groups trials by the version of their code.
 *
 * A file that only one version has makes no difference: trials may have written it, and
 * a new module comes with a change in the file that imports it. */
#include "store/query/code_versions.h"

#include <stdlib.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "core/spec/project_path.h"

#define VERSIONS_SHOWN  4
#define RANGES_SHOWN    4
#define LIBRARIES_SHOWN 4

struct trial_range {
    uint64_t sweep;
    int64_t first, last;
};

struct group {
    json_t *files; /* borrowed */
    VEC(struct trial_range) ranges;
    int64_t start_ms;
};

struct comparison {
    struct db *db;
    json_t *versions;  /* by digest: hashes by path */
    json_t *differing; /* its keys are paths */
    json_t *libraries; /* those that differ: "1.0 and 2.0" by name */
    VEC(struct group) groups;
    struct group continued; /* trials that are in two groups */
};

static void add_part(json_t *files, const char *text)
{
    AUTO_JSON json_t *part = NULL;
    if (json_parse(text, strlen(text), &part, NULL) == ERR_OK) {
        json_object_update(files, part);
    }
}

static const char *library_name(const char *key)
{
    return str_starts(str_from(key), STR_LIT(CODE_LIBRARY_PREFIX))
               ? key + strlen(CODE_LIBRARY_PREFIX)
               : NULL;
}

json_t *code_files_read(struct db *db, uint64_t sweep, const char *digest)
{
    AUTO_JSON json_t *files = json_object();
    json_t *named = json_object();
    const char *key = NULL;
    json_t *version = NULL;
    struct stmt *row = stmt_of(db, SQL_CODE_FILES_OF, sweep);
    bind_text(row, digest);
    while (stmt_next(row)) {
        add_part(files, col_text(row, 0));
    }
    json_object_foreach(files, key, version)
    {
        if (!str_eq_c(str_from(json_string_value(version)), CODE_HASH_OUTPUT)) {
            json_put(named, text_or(library_name(key), key), json_incref(version));
        }
    }
    return named;
}

void put_libraries(struct db *db, json_t *trial, uint64_t sweep)
{
    const char *digest = json_str(json_object_get(trial, "tags"), TAG_CODE_LIBRARIES);
    if (digest != NULL) {
        json_put(trial, "libraries", code_files_read(db, sweep, digest));
    }
}

static void read_versions(struct comparison *self, uint64_t sweep)
{
    struct stmt *row = stmt_of(self->db, SQL_CODE_FILES, sweep);
    while (stmt_next(row)) {
        AUTO_FREE char *digest = mem_printf("%.*s", CODE_DIGEST_LEN, col_text(row, 0));
        if (json_object_get(self->versions, digest) == NULL) {
            json_put(self->versions, digest, json_object());
        }
        add_part(json_object_get(self->versions, digest), col_text(row, 1));
    }
}

/* What one version marks as an output is one in all of them. */
static void remove_outputs(json_t *versions)
{
    AUTO_JSON json_t *outputs = json_object();
    const char *digest = NULL;
    const char *path = NULL;
    json_t *files = NULL;
    json_t *hash = NULL;
    json_object_foreach(versions, digest, files)
    {
        json_object_foreach(files, path, hash)
        {
            if (str_eq_c(str_from(json_string_value(hash)), CODE_HASH_OUTPUT)) {
                json_put_bool(outputs, path, true);
            }
        }
    }
    json_object_foreach(versions, digest, files)
    {
        json_object_foreach(outputs, path, hash)
        {
            json_object_del(files, path);
        }
    }
}

/* If not, the trials need not be read. */
static bool has_conflict(json_t *versions)
{
    AUTO_JSON json_t *seen = json_object();
    const char *digest = NULL;
    const char *path = NULL;
    json_t *files = NULL;
    json_t *hash = NULL;
    bool found = false;
    json_object_foreach(versions, digest, files)
    {
        json_object_foreach(files, path, hash)
        {
            const json_t *other = json_object_get(seen, path);
            found |= other != NULL && !json_equal(hash, other);
        }
        json_object_update(seen, files);
    }
    return found;
}

/* The files and libraries of a trial; NULL: its code is unknown. */
static json_t *
version_of(struct comparison *self, const char *code, const char *libraries)
{
    AUTO_FREE char *key = mem_printf("%s %s", code, text_or(libraries, ""));
    json_t *files = json_object_get(self->versions, code);
    if (files != NULL && json_object_get(self->versions, key) == NULL) {
        json_t *both = json_copy(files);
        json_object_update(both,
                           json_object_get(self->versions, text_or(libraries, "")));
        json_put(self->versions, key, both);
    }
    return json_object_get(self->versions, key);
}

static void note_difference(struct comparison *self,
                            const char *key,
                            const json_t *was,
                            const json_t *is)
{
    const char *name = library_name(key);
    if (name == NULL || name[0] == '/') {
        json_put_bool(self->differing, text_or(name, key), true);
    } else if (json_object_get(self->libraries, name) == NULL) {
        AUTO_FREE char *both =
            mem_printf("%s and %s", json_string_value(was), json_string_value(is));
        json_put_str(self->libraries, name, both);
    }
}

/* Returns the index of the first group that agrees with the files, or of a new one. */
static size_t find_group(struct comparison *self, json_t *files)
{
    for (size_t i = 0; i < self->groups.len; i++) {
        json_t *known = self->groups.ptr[i].files;
        const char *path = NULL;
        json_t *hash = NULL;
        bool agrees = true;
        json_object_foreach(files, path, hash)
        {
            const json_t *other = json_object_get(known, path);
            if (other != NULL && !json_equal(hash, other)) {
                note_difference(self, path, other, hash);
                agrees = false;
            }
        }
        if (agrees) {
            json_object_update_missing(known, files);
            return i;
        }
    }
    vec_push(&self->groups, ((struct group){ .files = files, .start_ms = INT64_MAX }));
    return self->groups.len - 1;
}

static void
add_to_group(struct group *group, uint64_t sweep, int64_t number, int64_t start_ms)
{
    struct trial_range *last =
        group->ranges.len > 0 ? &group->ranges.ptr[group->ranges.len - 1] : NULL;
    if (last != NULL && last->sweep == sweep && number <= last->last + 1) {
        last->last = number;
    } else {
        vec_push(&group->ranges, ((struct trial_range){ sweep, number, number }));
    }
    if (start_ms < group->start_ms) {
        group->start_ms = start_ms;
    }
}

static void add_trials(struct comparison *self, uint64_t sweep)
{
    const json_t *previous = NULL;
    size_t index = 0;
    struct stmt *row = stmt_of(self->db, SQL_CODE_OF_TRIALS, sweep);
    bind_text(row, TAG_CODE_VERSION);
    bind_text(row, TAG_CODE_RESUMED_FROM);
    bind_text(row, TAG_CODE_LIBRARIES);
    while (stmt_next(row)) {
        int64_t number = col_i64(row, 0);
        json_t *files = version_of(self, col_text(row, 1), col_text(row, 5));
        if (files == NULL) {
            continue;
        }
        index = files == previous ? index : find_group(self, files);
        previous = files;
        add_to_group(&self->groups.ptr[index], sweep, number, col_i64(row, 2));
        json_t *began = col_is_null(row, 3)
                            ? NULL
                            : version_of(self, col_text(row, 3), col_text(row, 5));
        size_t earlier = began != NULL ? find_group(self, began) : index;
        if (earlier != index) {
            add_to_group(&self->groups.ptr[earlier], sweep, number, col_i64(row, 4));
            add_to_group(&self->continued, sweep, number, 0);
        }
    }
}

static void print_group(struct db *db,
                        const struct group *group,
                        bool with_names,
                        struct strbuf *out)
{
    const struct trial_range *ranges = group->ranges.ptr;
    strbuf_adds(out, group->ranges.len == 1 && ranges->first == ranges->last
                         ? "trial "
                         : "trials ");
    for (size_t i = 0; i < group->ranges.len && i < RANGES_SHOWN; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        struct stmt *row = stmt_of(db, SQL_RESULT_SWEEP, ranges[i].sweep);
        if (with_names && stmt_next(row)) {
            strbuf_addf(out, "%s/", col_text(row, 0));
        }
        stmt_end(row);
        strbuf_addf(out, "%lld", (long long)ranges[i].first);
        if (ranges[i].last > ranges[i].first) {
            strbuf_addf(out, "-%lld", (long long)ranges[i].last);
        }
    }
    strbuf_adds(out, group->ranges.len > RANGES_SHOWN ? " and more" : "");
}

static int by_start(const void *a, const void *b)
{
    const struct group *left = a;
    const struct group *right = b;
    return (left->start_ms > right->start_ms) - (left->start_ms < right->start_ms);
}

static void print_differences(const struct comparison *self, struct strbuf *out)
{
    AUTO_FREE char *files = project_paths_list(self->differing);
    const char *name = NULL;
    json_t *versions = NULL;
    size_t count = 0;
    strbuf_adds(out, text_or(files, ""));
    json_object_foreach(self->libraries, name, versions)
    {
        if (count++ < LIBRARIES_SHOWN) {
            strbuf_addf(out, "%s%s %s", files != NULL || count > 1 ? "; " : "", name,
                        json_string_value(versions));
        }
    }
    if (count > LIBRARIES_SHOWN) {
        strbuf_addf(out, "; %zu more", count - LIBRARIES_SHOWN);
    }
}

static json_t *describe(struct comparison *self, bool with_names)
{
    qsort(self->groups.ptr, self->groups.len, sizeof *self->groups.ptr, by_start);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    int64_t time = 0;
    strbuf_adds(&text, "the code changed between runs (");
    print_differences(self, &text);
    strbuf_addf(&text, "), so the results of its %zu versions may not be comparable",
                self->groups.len);
    for (size_t i = 0; i < self->groups.len; i++) {
        const struct group *group = &self->groups.ptr[i];
        time = MAX_OF(group->start_ms, time);
        if (i < VERSIONS_SHOWN) {
            strbuf_adds(&text, i == 0 ? ": " : "; ");
            print_group(self->db, group, with_names, &text);
            strbuf_addf(&text, " ran version %zu", i + 1);
        }
    }
    if (self->continued.ranges.len > 0) {
        strbuf_adds(&text, "; ");
        print_group(self->db, &self->continued, with_names, &text);
        strbuf_adds(&text, " resumed with edited code");
    }
    json_t *result = json_object_with("text", strbuf_cstr(&text));
    json_put_i64(result, "time", time);
    return result;
}

json_t *code_versions_compare(struct db *db, const uint64_t *sweeps, size_t len)
{
    AUTO_JSON json_t *versions = json_object();
    AUTO_JSON json_t *differing = json_object();
    AUTO_JSON json_t *libraries = json_object();
    struct comparison self = { db, versions, differing, .libraries = libraries };
    for (size_t i = 0; i < len; i++) {
        read_versions(&self, sweeps[i]);
    }
    remove_outputs(versions);
    bool may_differ = has_conflict(versions);
    for (size_t i = 0; i < len && may_differ; i++) {
        add_trials(&self, sweeps[i]);
    }
    json_t *result = self.groups.len > 1 ? describe(&self, len > 1) : NULL;
    for (size_t i = 0; i < self.groups.len; i++) {
        vec_fini(&self.groups.ptr[i].ranges);
    }
    vec_fini(&self.groups);
    vec_fini(&self.continued.ranges);
    return result;
}

static bool
has_untagged_result(struct db *db, uint64_t sweep, const char *tag, int64_t before_ms)
{
    struct stmt *earlier = stmt_of(db, SQL_UNTAGGED_RESULT_BEFORE, sweep);
    bind_text(earlier, tag);
    bind_i64(earlier, before_ms);
    return stmt_u64(earlier) != 0;
}

bool libraries_are_recorded(struct db *db, uint64_t sweep)
{
    return !has_untagged_result(db, sweep, TAG_CODE_LIBRARIES, INT64_MAX);
}

int64_t unversioned_change_time(struct db *db, uint64_t sweep)
{
    struct stmt *tag = stmt_of(db, SQL_SWEEP_TAG_INTEGER, sweep);
    bind_text(tag, TAG_PROJECT_CHANGED_AT);
    int64_t changed_ms = stmt_i64(tag, 0);
    return changed_ms != 0
                   && has_untagged_result(db, sweep, TAG_CODE_VERSION, changed_ms)
               ? changed_ms
               : 0;
}
