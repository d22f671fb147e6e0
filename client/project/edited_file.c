/* SPDX-License-Identifier: Apache-2.0 */
/* edited_file.c – compares a stored sweep with its file on disk. */
#include "client/project/project.h"

#include <glob.h>
#include <sys/stat.h>

#include "base/json_reader.h"
#include "base/shell_word.h"
#include "client/project/spec_file.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

struct sweep_spec *edited_file_parse(const struct spec_file *file, const char *text)
{
    const struct sweep_spec_input input = { .text = text,
                                            .text_len = strlen(text),
                                            .source = file->source,
                                            .mlproject = file->mlproject,
                                            .mlproject_len = file->mlproject_len,
                                            .mlproject_source = file->mlproject_source,
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all };
    struct sweep_spec *spec = NULL;
    return sweep_spec_parse(&input, &spec, NULL) == ERR_OK ? spec : NULL;
}

/* Appends the keys in which a file of the sweep's name differs. Its inputs have no
 * hashes yet, and are checked elsewhere. winnow may have frozen the sweep by itself. */
static bool differs(const char *path, const json_t *sweep, struct strbuf *keys)
{
    static const char *const unpinned[] = { "inputs", "project.freeze" };
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    struct err err = {};
    if (spec_file_read_for(path, json_text(sweep, "directory"), &file, &err)
        != ERR_OK) {
        return false;
    }
    spec_file_use_mlproject(&file, json_text(sweep, "text"));
    AUTO_SWEEP_SPEC struct sweep_spec *on_disk = edited_file_parse(&file, file.text);
    AUTO_SWEEP_SPEC struct sweep_spec *stored =
        edited_file_parse(&file, json_text(sweep, "text"));
    if (on_disk != NULL && stored != NULL && !on_disk->run.names_gpus) {
        on_disk->run.resources.gpus = stored->run.resources.gpus; /* as inferred */
    }
    return on_disk != NULL && stored != NULL && strcmp(on_disk->name, stored->name) == 0
           && !sweep_spec_differs_only_in(stored, on_disk, unpinned,
                                          ARRAY_LEN(unpinned))
           && sweep_spec_diff(stored, on_disk, keys) > 0;
}

/* The file's name is not stored. An older file may differ by --set or `winnow edit`. */
char *edited_file_warning(const struct where *where, const json_t *sweep)
{
    AUTO_JSON json_t *revisions = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_FREE char *pattern = mem_printf("%s/*.y*ml", json_text(sweep, "directory"));
    glob_t found = {};
    if (where_ask(where, "revisions", "sweep", json_text(sweep, "id"), &revisions, NULL)
            != ERR_OK
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): the pattern has no ~ */
        || glob(pattern, 0, NULL, &found) != 0) {
        return NULL;
    }
    int64_t stored_ms =
        json_int(json_array_get(revisions, json_array_size(revisions) - 1), "time");
    for (size_t i = 0; i < found.gl_pathc && text.len == 0; i++) {
        AUTO_STRBUF struct strbuf keys = STRBUF_INIT(SIZE_MAX / 2);
        const char *path = found.gl_pathv[i];
        struct stat status;
        if (stat(path, &status) == 0
            && status.st_mtim.tv_sec * MS_PER_S + status.st_mtim.tv_nsec / NS_PER_MS
                   > stored_ms
            && differs(path, sweep, &keys)) {
            strbuf_addf(&text,
                        "'%s' has changed in %s, but the sweep continues as it was; "
                        "apply the change with winnow edit %.8s ",
                        text_base_name(path), strbuf_cstr(&keys),
                        json_text(sweep, "id"));
            shell_word_add(path, " ", &text);
        }
    }
    globfree(&found);
    return text.len > 0 ? strbuf_take(&text) : NULL;
}
