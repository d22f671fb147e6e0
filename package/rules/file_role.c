/* SPDX-License-Identifier: Apache-2.0 */
/* file_role.c – recognises files by their names. */
#include "package/rules/file_rules.h"

#include "base/base.h"
#include "base/glob.h"

/* A larger file with the name of a config file or a prompt is data. */
#define TEXT_BYTES_MAX (1 << 20)

static const char *const extensions[ROLE_OTHER] = {
    [ROLE_CODE] = (".py .pyx .sh .bash .R .r .jl .m .lua .pl .rb .js .ts .jar .so "
                   ".ipynb .c .cc .cpp .cu .cuh .h .hpp .go .rs"),
    [ROLE_CONFIG] = ".yaml .yml .json .toml .ini .cfg .conf .gin",
    [ROLE_DATABASE] = ".db .mdb .sqlite .sqlite3 .db-wal .db-shm .db-journal",
    [ROLE_LOG] = ".log .out .err",
    [ROLE_MODEL] =
        ".pt .pth .safetensors .h5 .keras .onnx .pkl .pickle .joblib .ubj .cbm .rds",
};

static bool has_extension(const char *path, const char *list)
{
    return str_list_has(str_from(list), ' ',
                        text_or(strrchr(text_base_name(path), '.'), "."));
}

bool file_is_script(const char *path)
{
    return has_extension(path, ".py .sh .bash .R .r .jl .ipynb");
}

bool file_is_table(const char *path)
{
    return has_extension(path,
                         ".csv .tsv .jsonl .parquet .arrow .feather .xlsx .npy .npz "
                         ".hdf5 .tfrecord .libsvm .svm .arff .dat .bin .gz .zip");
}

bool file_is_text_input(const char *path)
{
    return has_extension(path, ".txt .prompt .j2 .jinja .jinja2 .tmpl .sql")
           || (has_extension(path, ".md") && strstr(path, "prompt") != NULL);
}

static bool has_model_name(const char *path)
{
    static const char *const words[] = { "model", "ckpt", "checkpoint", "weights" };
    bool found = false;
    for (size_t i = 0; i < ARRAY_LEN(words) && !found; i++) {
        found = strstr(path, words[i]) != NULL;
    }
    return found;
}

enum file_role file_role_of(const char *path, bool is_executable)
{
    const char *name = text_base_name(path);
    const char *extension = strrchr(name, '.');
    if (is_executable && (extension == NULL || strcmp(name, "a.out") == 0)) {
        return ROLE_CODE;
    }
    enum file_role role = ROLE_CODE;
    while (role < ROLE_OTHER && !has_extension(name, extensions[role])) {
        role++;
    }
    /* Datasets are saved in the same formats as models. */
    if (role < ROLE_MODEL || (role == ROLE_MODEL && strstr(path, "data") == NULL)) {
        return role;
    }
    return has_model_name(path) ? ROLE_MODEL : ROLE_OTHER;
}

bool file_is_source(const char *path, bool is_executable, uint64_t size)
{
    enum file_role role = file_role_of(path, is_executable);
    return role == ROLE_CODE || (role == ROLE_CONFIG && size <= TEXT_BYTES_MAX);
}

/* Programs write such files only now and then, which looks like an edit. */
static bool has_result_name(const char *path)
{
    const char *name = text_base_name(path);
    AUTO_FREE char *top = mem_strndup(path, strcspn(path, "/"));
    AUTO_FREE char *word = mem_strndup(name, strcspn(name, "._-"));
    return str_list_has(STR_LIT("out output outputs results runs logs checkpoints"),
                        ' ', top)
           || ((str_ends(str_from(name), STR_LIT(".json")) || file_is_text_input(name))
               && str_list_has(
                   STR_LIT("best result results metrics scores history log out"), ' ',
                   word));
}

bool file_is_versioned(const char *path, bool is_executable, uint64_t size)
{
    enum file_role role = file_role_of(path, is_executable);
    if (role == ROLE_CONFIG || file_is_text_input(path)) {
        return size <= TEXT_BYTES_MAX && !has_result_name(path);
    }
    return role == ROLE_CODE && size <= CODE_FILE_BYTES_MAX;
}

bool path_is_model(const char *path)
{
    const char *name = text_base_name(path);
    /* It is asked about each of a trial's files, and most fail this quickly. */
    bool may_be = has_extension(name, extensions[ROLE_MODEL]) || has_model_name(name)
                  || str_ends(str_from(name), STR_LIT(".tar"));
    return may_be
           && (file_role_of(name, false) == ROLE_MODEL
               || glob_match_any("*.pt *.pth *.pth.tar", name));
}

bool path_is_record(const char *path)
{
    const char *name = text_base_name(path);
    return file_role_of(name, false) == ROLE_DATABASE
           || glob_match_any("*.csv *.tsv *.jsonl *.sqlite*-*", name);
}

bool path_is_log(const char *path)
{
    const char *name = text_base_name(path);
    enum file_role role = file_role_of(name, false);
    return role == ROLE_LOG || path_is_record(name)
           || glob_match_any("*.wandb *.tfevents.* .nfs* log *log*.txt", name)
           || (role != ROLE_MODEL && path_kind_of(path) == NAME_SHARED);
}

bool path_is_temporary(const char *path)
{
    return glob_match_any(".* *.tmp *.new *.part", text_base_name(path));
}

bool path_is_later(const char *a, const char *b)
{
    return strlen(a) != strlen(b) ? strlen(a) > strlen(b) : strcmp(a, b) > 0;
}
