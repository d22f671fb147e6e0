/* SPDX-License-Identifier: Apache-2.0 */
/* test_artifact_plan.c – the names of artifacts, and which files may be moved. */
#include "agent/files/artifact_plan.h"

#include "tests/lib/test.h"

enum {
    TEMPORARY = 1,
    SYMLINK = 2,
    HARD_LINK = 4,
    IN_CACHE = 8,
    TO_DIRECTORY = 16,
    TO_OUTSIDE = 32
};

/* With `project.workdir: src`, the pattern *.png and the output `features`. */
static const struct {
    enum file_place place;
    enum file_change change;
    const char *name;
    unsigned flags;
    const char *expected; /* the method's letter and the name; "!": it has a fault */
} rows[] = {
    { PLACE_ARTIFACTS, FILE_CREATED, "a.png", TEMPORARY, "M a.png" },
    { PLACE_ARTIFACTS, FILE_CREATED, "logged", 0, "C logged" },
    { PLACE_ARTIFACTS, FILE_CREATED, "out", TEMPORARY | TO_OUTSIDE, "!" },
    { PLACE_PROJECT, FILE_CREATED, "src/a.png", TEMPORARY,
      NULL }, /* its name is taken */
    { PLACE_PROJECT, FILE_CREATED, "src/b.png", TEMPORARY, "M b.png" },
    { PLACE_PROJECT, FILE_REPLACED, "src/users.png", 0, "C users.png" },
    { PLACE_PROJECT, FILE_UPDATED, "src/c.png", TEMPORARY | HARD_LINK, "C c.png" },
    { PLACE_PROJECT, FILE_UPDATED, "src/growing", TEMPORARY | HARD_LINK, NULL },
    { PLACE_PROJECT, FILE_CREATED, "d.png", TEMPORARY, "M winnow-files/d.png" },
    { PLACE_PROJECT, FILE_REPLACED, ".hydra/c", TEMPORARY, "M winnow-files/.hydra/c" },
    { PLACE_PROJECT, FILE_CREATED, "../m", TEMPORARY, "M winnow-files/__parent__/m" },
    { PLACE_PROJECT, FILE_CREATED, "last", TEMPORARY | SYMLINK, "H winnow-files/last" },
    { PLACE_PROJECT, FILE_CREATED, "best", TEMPORARY | TO_DIRECTORY,
      "C winnow-files/best.winnow-link" },
    { PLACE_PROJECT, FILE_CREATED, "data", TEMPORARY | TO_OUTSIDE,
      "C winnow-files/data.winnow-link" },
    { PLACE_PROJECT, FILE_CREATED, "two", TEMPORARY | HARD_LINK, "C winnow-files/two" },
    { PLACE_PROJECT, FILE_CREATED, "a\nb", TEMPORARY, "!" },
    { PLACE_PROJECT, FILE_CREATED, ".cache/x", TEMPORARY | IN_CACHE, NULL },
    { PLACE_PROJECT, FILE_CREATED, "src/features/x", TEMPORARY, NULL },
    { PLACE_PROJECT, FILE_REMOVED, "src/gone.png", TEMPORARY, NULL },
    { PLACE_CHECKPOINT, FILE_CREATED, "state", 0, "H winnow-checkpoint/state" },
    { PLACE_OUTSIDE, FILE_CREATED, "/scratch/m", 0, NULL },
};

static void add_row(struct trial_manifest *manifest, size_t i)
{
    unsigned flags = rows[i].flags;
    struct trial_file *file = manifest_add_file(manifest, rows[i].place, rows[i].name,
                                                rows[i].name, rows[i].change);
    file->is_temporary = (flags & TEMPORARY) != 0;
    file->is_link = (flags & (SYMLINK | TO_DIRECTORY | TO_OUTSIDE)) != 0;
    file->leaves_root = (flags & TO_OUTSIDE) != 0;
    file->has_other_names = (flags & HARD_LINK) != 0;
    file->is_in_cache = (flags & IN_CACHE) != 0;
    *((flags & (TO_DIRECTORY | TO_OUTSIDE)) != 0 ? &file->link : &file->content) =
        mem_strdup("x");
}

static char *describe(const artifact_plan *plan, const struct trial_file *file)
{
    for (size_t i = 0; i < plan->len; i++) {
        const struct planned_artifact *one = &plan->ptr[i];
        if (one->file == file && (one->link != NULL) == (file->link != NULL)) {
            return one->fault != NULL
                       ? mem_strdup("!")
                       : mem_printf("%c %s", "CHM"[one->method], one -> name);
        }
    }
    return mem_strdup("none");
}

static void test_rows(void **)
{
    char features[] = "features";
    struct output_spec output = { .path = features };
    const struct sweep_spec spec = { .outputs = &output, .outputs_len = 1 };
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = { .workdir = "src" };
    vec_push(&manifest.patterns, "*.png");
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        add_row(&manifest, i);
    }
    CLEANUP(artifact_plan_fini)
    artifact_plan plan = artifact_plan_make(&manifest, &spec);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_FREE char *found = describe(&plan, manifest.files.ptr[i]);
        assert_string_equal(found, text_or(rows[i].expected, "none"));
    }
    const char *link = "none"; /* `best` may lead to the directory of a matched file */
    for (size_t i = 0; i < plan.len; i++) {
        bool is_it =
            strcmp(plan.ptr[i].name, "winnow-files/src/b.png.winnow-link") == 0;
        link = is_it ? plan.ptr[i].link : link;
    }
    assert_string_equal(link, "../../b.png");
    for (size_t i = 1; i < plan.len; i++) { /* nothing is read after a move */
        assert_true(plan.ptr[i - 1].method != METHOD_MOVE
                    || plan.ptr[i].method == METHOD_MOVE);
    }
    CLEANUP(artifact_plan_fini)
    artifact_plan named = artifact_plan_make(&manifest, NULL);
    for (size_t i = 0; i < named.len; i++) {
        assert_int_not_equal(named.ptr[i].group, GROUP_PROJECT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_rows) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
