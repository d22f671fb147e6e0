/* SPDX-License-Identifier: Apache-2.0 */
/* code_use.c – collects the words of used files, and looks up those of paths. */
#include "agent/prepare/code_use.h"

#include <ctype.h>

#include "base/ascii.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "base/yaml.h"
#include "core/spec/spec_set.h"
#include "package/rules/file_rules.h"

/* Removes the next run of letters from the text. Returns its hash, or 0 at the end. */
static uint64_t take_word(struct str *text)
{
    size_t start = 0;
    while (start < text->len && !isalpha((unsigned char)text->ptr[start])) {
        start++;
    }
    size_t end = start;
    uint64_t hash = 0;
    for (; end < text->len && isalpha((unsigned char)text->ptr[end]); end++) {
        hash = hash * 131 + (uint64_t)ascii_lower(text->ptr[end]);
    }
    *text = (struct str){ text->ptr + end, text->len - end };
    return hash;
}

static void add_words(struct map_u64 *set, struct str text)
{
    for (uint64_t word = take_word(&text); word != 0; word = take_word(&text)) {
        map_u64_set(set, word, set);
    }
}

/* Paths of scripts, and in a config file also dotted names such as `models.Net`. */
static void add_paths(struct code_use *use, const char *line, bool is_script)
{
    for (const char *at = line; *at != '\0'; at += *at != '\0') {
        AUTO_FREE char *token = mem_strndup(at, strcspn(at, " \t\r\"'`(),;=[]}"));
        const char *name = text_base_name(token);
        bool names_script = file_is_script(token);
        if (names_script || (!is_script && strchr(name, '.') != NULL)) {
            add_words(&use->names, str_from(token));
        }
        use->computes_names |=
            names_script
            && (strpbrk(name, "$%*") != NULL || name[0] == '.' || name[0] == '_');
        at += strlen(token);
    }
}

static void add_text(struct code_use *use, struct str text, bool is_script)
{
    struct str line;
    while (str_split_next(&text, '\n', &line)) {
        if (str_starts(str_trim(line), STR_LIT("#"))) {
            continue;
        }
        AUTO_FREE char *copy = mem_strndup(line.ptr, line.len);
        bool runs_module = strstr(copy, " -m ") != NULL
                           || strstr(copy, "\"-m\"") != NULL
                           || strstr(copy, "'-m'") != NULL;
        add_words(&use->words, line);
        if (runs_module || strstr(copy, "import ") != NULL) {
            add_words(&use->names, line);
        }
        add_paths(use, copy, is_script);
        use->computes_names |= strstr(copy, "import_module") != NULL
                               || strstr(copy, "__import__") != NULL
                               || (runs_module && strchr(copy, '$') != NULL);
    }
}

void code_hash(const char *path, struct strbuf *text, struct blob_hash *out)
{
    AUTO_YAML struct yaml_node *root = NULL;
    bool has_hydra_header = strstr(strbuf_cstr(text), "@package") != NULL;
    if (file_role_of(path, false) == ROLE_CONFIG && !has_hydra_header
        && yaml_parse_aliases(strbuf_cstr(text), text->len, "", &root, NULL) == ERR_OK
        && root->kind == YAML_MAP) {
        strbuf_reset(text);
        spec_print_flow(root, text);
    }
    blob_of_bytes(strbuf_cstr(text), text->len, out);
}

bool code_hash_of_version(const char *path,
                          const json_t *version,
                          struct blob_hash *out)
{
    if (json_str(version, "text") == NULL) {
        return blob_hash_parse(str_from(text_or(json_string_value(version), "")), out);
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CODE_FILE_BYTES_MAX);
    strbuf_adds(&text, json_text(version, "text"));
    code_hash(path, &text, out);
    return true;
}

bool code_use_add_file(struct code_use *use,
                       const char *path,
                       struct blob_hash *hash_out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CODE_FILE_BYTES_MAX);
    bool is_read = fsx_read_file(path, &text, NULL) == ERR_OK;
    bool is_binary = strlen(strbuf_cstr(&text)) < text.len;
    if (!is_binary && !file_is_text_input(path)) {
        add_text(use, strbuf_str(&text), file_is_script(path));
    }
    code_hash(path, &text, hash_out);
    return is_read;
}

void code_use_follow(struct code_use *use, const char *root, const code_paths *paths)
{
    AUTO_FREE bool *is_read = mem_alloc_array(paths->len + 1, sizeof *is_read);
    for (bool found = true; found;) {
        found = false;
        for (size_t i = 0; i < paths->len; i++) {
            if (!is_read[i] && code_use_covers(use, paths->ptr[i])) {
                AUTO_FREE char *path = fsx_path_join(root, paths->ptr[i]);
                struct blob_hash hash;
                code_use_add_file(use, path, &hash);
                is_read[i] = found = true;
            }
        }
    }
}

static bool has_words(const struct map_u64 *set, const char *from, const char *to)
{
    struct str name = { from, (size_t)(to - from) };
    uint64_t word = take_word(&name);
    while (word != 0 && map_u64_has(set, word)) {
        word = take_word(&name);
    }
    return word == 0;
}

bool code_use_has_sweep(const struct code_use *use, const char *sweep_text)
{
    return map_u64_has(&use->sweeps, str_hash64(str_from(sweep_text)));
}

void code_use_add_sweep(struct code_use *use,
                        const char *sweep_text,
                        const code_paths *paths)
{
    bool names_script = false;
    for (size_t i = 0; i < paths->len && !names_script; i++) {
        names_script = file_is_script(paths->ptr[i])
                       && strstr(sweep_text, text_base_name(paths->ptr[i])) != NULL;
    }
    use->has_unknown_start |= !names_script;
    map_u64_set(&use->sweeps, str_hash64(str_from(sweep_text)), use);
    add_text(use, str_from(sweep_text), false);
}

bool code_use_names(const struct code_use *use, const char *path)
{
    return has_words(&use->words, path, path + strlen(path));
}

bool code_use_covers(const struct code_use *use, const char *path)
{
    const char *name = text_base_name(path);
    /* Its dependencies count as libraries, but it may also define the command. */
    bool is_manifest = strcmp(name, "pyproject.toml") == 0 && !use->has_unknown_start;
    if (file_is_text_input(path) || is_manifest) {
        return code_use_names(use, path);
    }
    const struct map_u64 *names = use->computes_names ? &use->words : &use->names;
    /* A package may load all modules in its directory. No import names `src`. */
    const char *source_dir = strstr(path, "src/");
    bool is_below_source =
        source_dir == path || (source_dir != NULL && source_dir[-1] == '/');
    const char *package = is_below_source ? source_dir + strlen("src/") : path;
    return use->has_unknown_start || !file_is_script(path)
           || has_words(names, name, strrchr(name, '.'))
           || (name != package && has_words(names, package, name));
}

void code_use_fini(struct code_use *use)
{
    map_u64_fini(&use->words);
    map_u64_fini(&use->names);
    map_u64_fini(&use->sweeps);
}

char *optuna_sweep_path(const struct sweep_spec *spec, const char *name)
{
    if (!spec->of_optuna || spec->command == NULL) {
        return mem_strdup("");
    }
    const char *dir = command_word(spec->command, command_words_len(spec->command) - 1);
    return fsx_path_join(dir, name);
}
