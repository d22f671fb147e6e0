/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_app.c – reads the command and the source of a Hydra application, and finds the
 * application that a config belongs to. */
#include "client/convert/internal.h"

#include <stdlib.h>

#include "base/ascii.h"
#include "base/base.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"

enum {
    SEARCH_DEPTH_MAX = 3,      /* src/package/train.py */
    SEARCH_ENTRIES_MAX = 2000, /* of one directory; larger ones hold data */
    SEARCH_DIRECTORIES_MAX = 500
};

void hydra_app_fini(struct hydra_app *app)
{
    vec_fini(&app->words);
    vec_fini(&app->overrides);
    strbuf_fini(&app->source);
}

/* NULL if the path does not exist. */
static const char *
real_path(struct conversion *c, const char *directory, const char *name)
{
    char *AUTO_FREE path = fsx_path_join(directory, name);
    char *AUTO_FREE real = NULL;
    return fsx_real_path(path, &real, NULL) == ERR_OK
               ? draft_keep(&c->draft, "%s", real)
               : NULL;
}

static const char *without_extension(struct conversion *c, const char *name)
{
    size_t len = strlen(name) - (str_ends(str_from(name), STR_LIT(".yaml")) ? 5 : 0);
    return draft_keep(&c->draft, "%.*s", (int)len, name);
}

/* ---- the source ---- */

/* Reads the function that follows the decorator, and its last `return`. */
static void read_function(struct conversion *c, struct str rest, struct hydra_app *app)
{
    app->body = rest;
    struct str line = {};
    bool inside = false;
    while (str_split_next(&rest, '\n', &line)) {
        struct str code = str_trim(str_sub(line, 0, str_chr(line, '#')));
        if (inside && ascii_is_letter(str_at(line, 0))) {
            app->body.len = (size_t)(line.ptr - app->body.ptr);
            break;
        }
        inside = inside || str_starts(code, STR_LIT("def "));
        if (str_starts(code, STR_LIT("return ")) && !str_eq_c(code, "return None")) {
            app->returned = draft_keep(&c->draft, "%.*s",
                                       STR_ARG(str_trim(str_sub(code, 7, SIZE_MAX))));
        }
    }
}

/* Reads `@hydra.main(…)`, and returns its config_path; NULL if that is not a literal.
 */
static const char *read_decorator(struct conversion *c, struct hydra_app *app)
{
#define LITERAL "[\"'](?<text>[^\"']*)[\"']\\s*[,)]"
    struct str source = strbuf_str(&app->source);
    struct pattern_match match;
    if (!find("(?m)^[ \\t]*@hydra\\.main\\(", source, &match)) {
        return NULL;
    }
    size_t open = match.end - 1;
    size_t close = find_closing(source, open);
    struct str arguments = str_sub(source, open, close + 1 - open);
    read_function(c, str_sub(source, close, SIZE_MAX), app);
    if (find("(?:config_name\\s*=|^\\(\\s*[\"'][^,]*,)\\s*" LITERAL, arguments,
             &match)) {
        app->config_name = without_extension(
            c, draft_keep(&c->draft, "%.*s", STR_ARG(match.groups[0])));
    }
    if (find("(?:config_path\\s*=|^\\()\\s*" LITERAL, arguments, &match)) {
        return draft_keep(&c->draft, "%.*s", STR_ARG(match.groups[0]));
    }
    return NULL;
}

/* The directory that config_path is relative to. */
static const char *script_directory(struct conversion *c, const struct program *program)
{
    char *AUTO_FREE path = mem_strdup(program->words[program->len - 1]);
    if (program->len > 2 && strcmp(program->words[program->len - 2], "-m") == 0) {
        replace_char(path, '.', '/');
        if (fsx_is_dir(path)) {
            return draft_keep(&c->draft, "%s", path);
        }
    }
    return draft_keep(&c->draft, "%.*s.", (int)(text_base_name(path) - path), path);
}

/* ---- the command ---- */

/* Whether the word has the form `key=…` or `~key`. */
static bool is_override(const char *word)
{
#define KEY "[\\w$][\\w$./@-]*"
    return finds("^(?:(?:\\+{1,2}|~)?" KEY "=|~" KEY "$)", str_from(word));
}

/* The value of an option at words[0], also in the form `--name=value`; else NULL. */
static const char *option_value(char *const *words, const char *name, const char *brief)
{
    if (strcmp(words[0], name) == 0 || strcmp(words[0], brief) == 0) {
        return words[1];
    }
    bool joined =
        text_has_head(words[0], name, '=') || text_has_head(words[0], brief, '=');
    return joined ? strchr(words[0], '=') + 1 : NULL;
}

void hydra_app_read(struct conversion *c, char *const *command, struct hydra_app *out)
{
    struct program program = { .words = command, .len = program_len(command) };
    ASSERT(program.len > 0);
    const char *last = command[program.len - 1];
    if (program.len > 1 && (is_override(last) || last[0] == '-')) {
        program.len = 1; /* in `train -m lr=1,2`, -m is not followed by a module */
    }
    *out = (struct hydra_app){ .source = STRBUF_INIT(SOURCE_BYTES_MAX) };
    AUTO_JSON json_t *facts = program_source(&program, "", &out->source);
    out->objective = source_objective(strbuf_str(&out->source), facts);
    const char *config_path = read_decorator(c, out);
    for (size_t i = 0; command[i] != NULL; i++) {
        const char *word = draft_keep(&c->draft, "%s", command[i]);
        const char *name = option_value(command + i, "--config-name", "-cn");
        const char *extra = option_value(command + i, "--config-dir", "-cd");
        config_path =
            text_or(option_value(command + i, "--config-path", "-cp"), config_path);
        out->extra_root = extra != NULL ? real_path(c, ".", extra) : out->extra_root;
        out->config_name = name != NULL ? without_extension(c, name) : out->config_name;
        out->name_given = out->name_given || name != NULL;
        if (i >= program.len && is_override(word)) {
            vec_push(&out->overrides, word);
        } else if (i < program.len
                   || !str_list_has(STR_LIT("-m --multirun"), ' ', word)) {
            vec_push(&out->words, word);
        }
    }
    if (config_path != NULL) {
        out->config_root = real_path(c, script_directory(c, &program), config_path);
    }
}

void hydra_app_infer_root(struct conversion *c, struct hydra_app *app)
{
    const char *name = text_or(app->config_name, "config");
    const char *file = real_path(c, ".", c->request->path);
    char *AUTO_FREE directory = mem_strdup(text_or(file, ""));
    for (int i = 0; i < SEARCH_DEPTH_MAX && app->config_root == NULL; i++) {
        char *slash = strrchr(directory, '/');
        if (slash == NULL) {
            return;
        }
        *slash = '\0';
        char *AUTO_FREE primary = mem_printf("%s/%s.yaml", directory, name);
        if (fsx_exists(primary)
            && (app->config_name != NULL || i > 0 || strcmp(primary, file) == 0)) {
            app->config_root = draft_keep(&c->draft, "%s", directory);
            app->config_name = name;
        }
    }
}

const char *hydra_app_locate(struct conversion *c, const struct hydra_app *app)
{
    const char *const roots[] = { app->config_root, app->extra_root };
    const char *file = real_path(c, ".", c->request->path);
    for (size_t i = 0; file != NULL && i < ARRAY_LEN(roots); i++) {
        if (roots[i] != NULL && text_has_head(file, roots[i], '/')
            && str_ends(str_from(file), STR_LIT(".yaml"))) {
            return without_extension(c, file + strlen(roots[i]) + 1);
        }
    }
    return NULL;
}

/* ---- finding the program ---- */

struct search {
    struct conversion *c;
    const char *best; /* the script that fits best */
    int score;
    bool tied;
    size_t scripts; /* Hydra applications of any score */
    size_t directories;
};

static void read_script(struct conversion *c, const char *path, struct hydra_app *out)
{
    char python[] = "python";
    char *AUTO_FREE script = mem_strdup(path);
    char *const command[] = { python, script, NULL };
    hydra_app_read(c, command, out);
}

/* Whether the config is the primary one, or in a group that the primary one lists. */
static bool is_listed(const struct hydra_app *app, const char *name)
{
    if (app->config_name == NULL || strcmp(name, app->config_name) == 0) {
        return app->config_name != NULL;
    }
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    int group_len = (int)(text_base_name(name) - name) - 1;
    char *AUTO_FREE primary =
        mem_printf("%s/%s.yaml", app->config_root, app->config_name);
    char *AUTO_FREE entry = mem_printf("%.*s:", group_len, name);
    return group_len > 0 && fsx_read_text(primary, &text, NULL) == ERR_OK
           && str_contains(strbuf_str(&text), entry);
}

/* 0 if the request's file is not in the script's config directory. Scripts for training
 * and evaluation often share their configs, so the name counts too. */
static int score_script(struct search *search, const char *path)
{
    struct hydra_app CLEANUP(hydra_app_fini) app = { .name_given = false };
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    if (fsx_read_text(path, &text, NULL) != ERR_OK
        || !str_contains(strbuf_str(&text), "\n@hydra.main")) {
        return 0;
    }
    search->scripts++;
    read_script(search->c, path, &app);
    if (app.config_name != NULL) {
        hydra_app_infer_root(search->c, &app);
    }
    const char *name = hydra_app_locate(search->c, &app);
    if (name == NULL) {
        return 0;
    }
    return (is_listed(&app, name) ? 3 : 1)
           + (strcmp(text_base_name(path), "train.py") == 0);
}

/* `prefix` is empty or ends in a slash. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void search_directory(struct search *search, const char *prefix, int depth)
{
    static const char skipped[] =
        "venv env node_modules site-packages outputs multirun logs wandb data";
    AUTO_DIR struct dir dir = dir_open(depth > 1 ? prefix : ".");
    for (size_t i = 0; i < SEARCH_ENTRIES_MAX && dir_next(&dir); i++) {
        char *AUTO_FREE path = mem_printf("%s%s", prefix, dir.name);
        int score =
            str_ends(str_from(path), STR_LIT(".py")) ? score_script(search, path) : 0;
        if (score > 0 && score >= search->score) {
            search->tied = score == search->score;
            search->score = score;
            search->best = draft_keep(&search->c->draft, "%s", path);
        }
        if (depth < SEARCH_DEPTH_MAX && dir.name[0] != '.'
            && !str_list_has(str_from(skipped), ' ', dir.name) && fsx_is_dir(path)
            && search->directories++ < SEARCH_DIRECTORIES_MAX) {
            char *AUTO_FREE below = mem_printf("%s/", path);
            search_directory(search, below, depth + 1);
        }
    }
}

bool hydra_app_find(struct conversion *c, struct hydra_app *out)
{
    struct search search = { .c = c };
    search_directory(&search, "", 1);
    if (search.best == NULL || search.tied
        || (search.score == 1 && search.scripts > 1)) {
        return false;
    }
    read_script(c, search.best, out);
    return true;
}
