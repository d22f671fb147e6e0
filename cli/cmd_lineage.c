/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_lineage.c – `winnow lineage`: decides what its argument names, and prints. */
#include "cli/io/io.h"

#include <unistd.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "cli/mlflow/lineage.h"
#include "cli/tables/tables.h"
#include "client/project/inputs.h"
#include "package/data_hash.h"

#define LINEAGE_TEXT_BYTES_MAX ((size_t)64 * 1024 * 1024)

typedef enum err_code (*find_fn)(struct look *look,
                                 const char *text,
                                 json_t **out,
                                 struct err *err);

static enum err_code
find_model(struct look *look, const char *text, json_t **out, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    enum err_code code = model_find_version(look, text, &ref, err);
    return code == ERR_OK ? lineage_of_version(look, &ref, out, err) : code;
}

static enum err_code
find_run(struct look *look, const char *text, json_t **out, struct err *err)
{
    return look_ask(look, "lineage", "run", text, out, err);
}

static enum err_code
find_data(struct look *look, const char *text, json_t **out, struct err *err)
{
    return look_ask(look, "lineage", "data", text, out, err);
}

static enum err_code
find_path(struct look *look, const char *path, json_t **out, struct err *err)
{
    struct data_version version;
    AUTO_FREE char *cache_dir = inputs_cache_dir();
    const struct data_options options = { .cache_dir = cache_dir,
                                          .notify = output_say };
    enum err_code code = data_hash(path, &options, &version, err);
    if (code == ERR_OK && find_data(look, version.hash.hex, out, err) != ERR_OK) {
        return err->code != ERR_NOTFOUND
                   ? err->code
                   : err_set(err, ERR_NOTFOUND,
                             "no run has used '%.100s' with its present content (hash "
                             "%.12s); the input's name lists the recorded versions",
                             path, version.hash.hex);
    }
    return code;
}

static const struct {
    const char *prefix;
    find_fn find;
} kinds[] = { { "models:/", find_model },
              { "runs:/", find_run },
              { "data:", find_data } };

static enum err_code
find_any(struct look *look, const char *text, json_t **out, struct err *err)
{
    if (model_path(text) != NULL) {
        return find_path(look, model_path(text), out, err);
    }
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (str_starts(str_from(text), str_from(kinds[i].prefix))) {
            return kinds[i].find(look, text + strlen(kinds[i].prefix), out, err);
        }
    }
    /* If nothing matches, an error about an existing model is the most helpful. */
    AUTO_MODEL struct model_ref model = { .model = NULL };
    AUTO_FREE char *name = mem_strndup(text, strcspn(text, "/@"));
    bool is_model = model_find(look, name, &model, err) == ERR_OK;
    struct err first = {};
    for (size_t i = is_model ? 0 : 1; i < ARRAY_LEN(kinds); i++) {
        if (kinds[i].find(look, text, out, err) == ERR_OK) {
            return ERR_OK;
        }
        if (first.code == ERR_OK && (i == 0 || err->code != ERR_NOTFOUND)) {
            first = *err;
        }
    }
    if (access(text, F_OK) == 0) {
        return find_path(look, text, out, err);
    }
    return first.code != ERR_OK
               ? err_set(err, first.code, "%s", first.msg)
               : err_set(err, ERR_NOTFOUND,
                         "no model version, run, data or path '%.100s'; see winnow "
                         "lineage --help",
                         text);
}

static void add_subjects(const json_t *subjects, struct strbuf *out)
{
    for (size_t i = 0; i < json_array_size(subjects); i++) {
        strbuf_adds(out, i > 0 ? "\n" : "");
        lineage_add_node(json_array_get(subjects, i), out);
        lineage_add_tree(json_array_get(subjects, i), true, out);
        lineage_add_tree(json_array_get(subjects, i), false, out);
    }
}

static int cmd_lineage(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(LINEAGE_TEXT_BYTES_MAX);
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *found = NULL;
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (list_open(opts, &format, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format != OUTPUT_TABLE && format != OUTPUT_JSON) {
        output_say("lineage is a tree and has no %s form; use -o table or -o json",
                   opts->values[OPT_OUTPUT]);
        return err_exit_status(ERR_USAGE);
    }
    if (find_any(look, opts->args_len > 0 ? opts->args[0] : "runs:/last", &found, &err)
        != ERR_OK) {
        return output_fail(&err);
    }
    if (format == OUTPUT_JSON) {
        output_object(found, format, &out);
    } else {
        add_subjects(json_object_get(found, "subjects"), &out);
    }
    int status = output_flush_as(&out, format);
    if (json_flag(found, "truncated")) {
        output_say("the lineage is incomplete because it has too many rows; start from "
                   "one version or step");
    }
    return status;
}

/* clang-format off */
const struct verb cli_lineage = {
    .name = "lineage", .fn = cmd_lineage, .args = "[REF]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS), .says = { { OPT_OUTPUT, "table (default) or json", "FORMAT" } },
    .summary = "Trace a model to its data and code, or data to its models",
    .text = "Prints what REF was made from, and what was made from it. REF is tried as these,\n"
            "in this order; a prefix selects one kind:\n\n"
            "  models:/   a model version: NAME/3, NAME/latest or NAME@ALIAS\n"
            "  runs:/     a sweep, trial, workflow or logged run (default: last)\n"
            "  data:      the name of an input or dataset, or 6 or more digits of its hash\n"
            "  ./ or /    a local file or directory, which is hashed\n",
    .example = "  winnow lineage digits@champion\n"
               "  winnow lineage ./data/digits.csv -o json\n",
};
/* clang-format on */
