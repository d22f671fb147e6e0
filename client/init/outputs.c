/* SPDX-License-Identifier: Apache-2.0 */
/* outputs.c – keeps the files of concurrent trials apart. A setting that names an
 * output gets a value for each attempt. A program that reads back a file at a fixed
 * path would evaluate another trial's model, so it gets a working copy or runs alone.
 */
#include "client/init/internal.h"

#include <sys/stat.h>

#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "package/ignore.h"
#include "package/package.h"

/* A larger project takes too long to copy for each trial. */
#define COPY_BYTES_MAX  ((int64_t)256 * 1024 * 1024)
#define ENTRY_BYTES_MIN ((int64_t)32 * 1024) /* the cost of creating a file */

static const char writes[] =
    "save|makedirs(|mkdir(|Writer(|Logger(|dump(|to_csv(|\"w|'w|"
    "\"a\"|'a'|.write_";

/* ---- settings that name outputs ---- */

static bool has_extension(const char *path)
{
    return finds("[^./]\\.[A-Za-z]\\w{0,10}$", str_from(path));
}

static bool is_settable(const struct setting *setting)
{
    return setting->form != FORM_ENTRY || setting->key != NULL;
}

static bool is_output(const struct inference *init, const struct setting *setting)
{
    const char *value = text_or(setting->default_value, "");
    struct str source = strbuf_str(&init->source);
    double number = 0;
    if (setting->constant || setting->assigned != NULL || setting->excluded != NULL
        || setting->form == FORM_SWITCH || setting->type == SETTING_BOOL
        || setting->choices_len > 0 || setting->many
        || contains_any(str_from(value), "{|}|%|$|/dev/")
        || num_parse_f64(str_from(value), &number) == ERR_OK) {
        return false;
    }
    /* Without a value, the program chooses a directory, which trials may share. */
    if (value[0] == '\0' && meaning_has_name(setting, "out output out*dir")
        && finds("(?m)^(?! *(?:el)?if ).*(?: else | or )[\"']", str_from(setting->uses))
        && contains_any(source, "makedirs(|mkdir(")) {
        return true;
    }
    if (meaning_has_name(setting,
                         "out*dir out*directory out*folder outf save*dir save*folder "
                         "log*dir result*dir default_root_dir tensorboard_dir")) {
        return value[0] != '\0' || setting->required;
    }
    bool is_written =
        contains_any(str_from(setting->uses), writes)
        || contains_any(str_from(setting->description), "save|write|written");
    if (value[0] == '\0' || !contains_any(source, writes)) {
        return false;
    }
    if (meaning_has_name(setting,
                         "out output save out*path out*file save*path save*file "
                         "log*path log*file result*path result*file")) {
        return is_written || has_extension(value) || strchr(value, '/') != NULL;
    }
    /* These may also be inputs. */
    return meaning_has_name(setting,
                            "checkpoint*dir ckpt*dir checkpoint*path ckpt*path "
                            "checkpoint ckpt model_dir model_path work*dir exp*dir "
                            "run*dir")
           && is_written && !contains_any(str_from(setting->description), "load|resume")
           && (!fsx_exists(value)
               || contains_any(str_from(setting->uses), "makedirs(|mkdir("));
}

/* Also follows `out = Path(args.out_dir)` to `out.mkdir(parents=True)`. */
static bool is_created_with_parents(const struct inference *init,
                                    const struct setting *setting)
{
    struct str uses = str_from(setting->uses);
    struct str line = { 0 };
    while (str_split_next(&uses, '\n', &line)) {
        struct str name = str_trim(str_sub(line, 0, str_chr(line, '=')));
        char *AUTO_FREE calls =
            mem_printf("makedirs(%.*s,|makedirs(%.*s)|%.*s.mkdir(parents=True",
                       STR_ARG(name), STR_ARG(name), STR_ARG(name));
        if (contains_any(line, "makedirs(|parents=True|Writer(|Logger(|Trainer(")
            || (str_chr(name, '|') == name.len
                && contains_any(strbuf_str(&init->source), calls))) {
            return true;
        }
    }
    return false;
}

/* A path like the current one. It is not known whether the program creates directories,
 * except that it must if the current one is missing. */
static const char *separate_path(struct inference *init, const struct setting *setting)
{
    const char *value = text_or(setting->default_value, ".");
    struct str base = str_from(value);
    if (has_extension(value) && !fsx_is_dir(value)) {
        const char *point = strrchr(value, '.');
        return draft_keep(&init->draft, "%.*s-" ATTEMPT_NAME "%s", (int)(point - value),
                          value, point);
    }
    const char *slash = str_ends(base, STR_LIT("/")) ? "/" : "";
    base.len -= strlen(slash);
    if (is_created_with_parents(init, setting)) {
        return draft_keep(&init->draft, "%.*s/" ATTEMPT_NAME "%s",
                          STR_ARG(str_eq_c(base, ".") ? STR_LIT("outputs") : base),
                          slash);
    }
    return fsx_exists(value) && !str_contains(str_from(setting->uses), "mkdir(")
               ? draft_keep(&init->draft, "{artifacts}%s", slash)
               : draft_keep(&init->draft, "%.*s-" ATTEMPT_NAME "%s",
                            STR_ARG(str_eq_c(base, ".") ? STR_LIT("outputs") : base),
                            slash);
}

/* The rest of `path` after `directory`: empty, or starting with a slash. NULL if the
 * path is outside the directory. */
static const char *path_below(const char *path, const char *directory)
{
    struct str base =
        str_from(directory + (text_has_head(directory, ".", '/') ? 2 : 0));
    path += text_has_head(path, ".", '/') ? 2 : 0;
    base.len -= str_ends(base, STR_LIT("/")) ? 1 : 0;
    bool is_below = base.len > 0 && str_starts(str_from(path), base)
                    && (path[base.len] == '/' || path[base.len] == '\0');
    return is_below ? path + base.len : NULL;
}

/* A default checkpoint to resume from moves with the output directory that it is in.
 * Otherwise all trials would continue one earlier run. */
static void separate_checkpoint(struct inference *init, struct setting *setting)
{
    const char *path = setting->default_value;
    bool resumes = meaning_has_name(setting, "resume* restore*");
    bool in_output = false;
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *output = &init->settings.list.ptr[i];
        const char *rest = output->assigned != NULL && output->default_value != NULL
                               ? path_below(path, output->default_value)
                               : NULL;
        in_output |= rest != NULL;
        if (rest != NULL && resumes && !setting->given && is_settable(setting)) {
            rest +=
                rest[0] == '/' && str_ends(str_from(output->assigned), STR_LIT("/"));
            setting->assigned =
                draft_keep(&init->draft, "%s%s", output->assigned, rest);
            return;
        }
    }
    if (in_output || (resumes && (has_extension(path) || fsx_exists(path)))) {
        vec_push(&init->draft.command_notes,
                 draft_keep(&init->draft,
                            DRAFT_CHECK
                            "%s is '%s' in every trial. Change it unless all "
                            "trials should start from that checkpoint.",
                            setting->flag, path));
    }
}

/* ---- files that are read back ---- */

/* Whether the name of a model file occurs twice, as it does if a helper saves it. */
static bool is_named_twice(struct str source, const char *path)
{
    struct str name = str_from(text_base_name(path));
    struct str rest = str_sub(source, str_find(source, name) + 1, SIZE_MAX);
    return finds("^[^*]+\\.(?:pth?|ckpt|h5|keras|tar)$", name) && !fsx_exists(path)
           && str_find(rest, name) < rest.len;
}

/* The file that every trial writes and then reads; NULL if there is none. */
static const char *find_shared_file(struct inference *init)
{
    const char *path = NULL;
    const char *written = NULL;
    for (size_t i = 0; (path = facts_file(init, "read", i)) != NULL; i++) {
        if (strchr(path, '{') != NULL || strcmp(path, text_or(init->config, "")) == 0
            || path[strspn(path, "*/")] == '\0') {
            continue;
        }
        bool is_written = is_named_twice(strbuf_str(&init->source), path);
        for (size_t k = 0; (written = facts_file(init, "written", k)) != NULL; k++) {
            is_written |= strcmp(written, path) == 0;
        }
        if (is_written) {
            return path;
        }
    }
    return NULL;
}

static bool is_small_project(void)
{
    AUTO_WALK struct walk walk = walk_open(".");
    int64_t bytes = 0;
    while (bytes <= COPY_BYTES_MAX && walk_next(&walk)) {
        bytes += walk.status.st_size > ENTRY_BYTES_MIN ? walk.status.st_size
                                                       : ENTRY_BYTES_MIN;
    }
    return bytes <= COPY_BYTES_MAX;
}

/* The copy that `config` makes only links the top-level directories in .winnowignore,
 * so trials would still share the file. */
static bool is_linked(const char *path)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    char *AUTO_FREE top = mem_strndup(path, strcspn(path, "/"));
    struct ignore *rules = NULL;
    bool linked = fsx_is_dir(top)
                  && fsx_read_text(".winnowignore", &text, NULL) == ERR_OK
                  && ignore_parse(strbuf_str(&text), &rules, NULL) == ERR_OK
                  && ignore_matches(rules, top, true);
    ignore_destroy(rules);
    return linked;
}

static bool is_inside(const char *path)
{
    return path[0] != '/' && path[0] != '~' && strstr(path, "..") == NULL;
}

bool outputs_leave_project(struct inference *init)
{
    return contains_any(
               strbuf_str(&init->source),
               "../|\"..\"|'..'|.parent.parent|.parents[|dirname(os.path.dirname(")
           || strstr(inference_command(init), "../") != NULL;
}

/* Each trial would overwrite a model that the program saves under a fixed name. */
static void keep_saved_model(struct inference *init)
{
    const char *path = NULL;
    const char *note = NULL;
    for (size_t i = 0; (path = facts_file(init, "written", i)) != NULL; i++) {
        if (strpbrk(path, "{*") == NULL && is_inside(path)
            && entry_is_saved_model(path)) {
            note =
                draft_keep(&init->draft,
                           "trials run in copies; the best five keep their %s", path);
        }
    }
    if (note != NULL && !outputs_leave_project(init)) {
        draft_add_key(&init->draft, "keep_files", "true", note);
    }
}

static void protect_shared_file(struct inference *init, const char *path)
{
    struct draft *draft = &init->draft;
    if (is_inside(path)
        && (init->config_in_place
            || (!outputs_leave_project(init) && is_small_project()))) {
        init->copy_project = !init->config_in_place || is_linked(path);
        vec_push(
            &draft->command_notes,
            draft_keep(
                draft,
                "%sThe program writes and reads back '%s', so each trial runs in a "
                "temporary copy of the project.%s",
                fsx_exists(path) ? DRAFT_CHECK : "", path,
                fsx_exists(path) ? " Move the existing file away, or trials may "
                                   "resume from it."
                                 : ""));
        return;
    }
    init->shares_file = true;
    vec_push(&draft->command_notes,
             draft_keep(draft,
                        DRAFT_CHECK
                        "the program writes and reads back '%s', so trials run one "
                        "at a time. Make sure that a trial does not resume from the "
                        "file of an earlier one.",
                        path));
}

/* ---- trials that run in a copy ---- */

/* The copy is deleted after the trial, so its outputs must be stored. */
static void keep_outputs(struct inference *init)
{
    struct strbuf AUTO_STRBUF list = STRBUF_INIT(YAML_BYTES_MAX);
    struct draft *draft = &init->draft;
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const char *path = text_or(init->settings.list.ptr[i].assigned, "");
        const char *name = strstr(path, ATTEMPT_NAME);
        if (name == NULL || path[0] == '/' || strstr(path, "..") != NULL) {
            continue;
        }
        path += text_has_head(path, ".", '/') ? 2 : 0;
        const char *rest = name + strlen(ATTEMPT_NAME);
        const char *pattern =
            draft_text(draft, draft_keep(draft, "%.*s*-*-*%s", (int)(name - path), path,
                                         rest[0] == '.' ? rest : "/**/*"));
        if (strstr(strbuf_cstr(&list), pattern) == NULL) {
            strbuf_addf(&list, "%s%s", list.len > 0 ? ", " : "", pattern);
        }
    }
    if (list.len > 0) {
        draft_add_key(draft, "artifacts", draft_keep(draft, "[%s]", strbuf_cstr(&list)),
                      "kept from each trial's temporary copy of the project");
    }
}

static void check_outer_paths(struct inference *init)
{
    struct pattern_match match = { .end = 0 };
    find("[\"'](?<path>\\.\\./[^\"'\\n]{0,80})", strbuf_str(&init->source), &match);
    struct str path = match.groups[0];
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const char *value = text_or(init->settings.list.ptr[i].default_value, "");
        path = text_has_head(value, "..", '/') ? str_from(value) : path;
    }
    if (path.len > 0) {
        vec_push(&init->draft.command_notes,
                 draft_keep(&init->draft,
                            DRAFT_CHECK
                            "trials run in a copy of the project, where '%.*s' is "
                            "missing. Make such paths absolute.",
                            STR_ARG(path)));
    }
}

void outputs_separate(struct inference *init)
{
    if (init->hydra_changes_directory) {
        return; /* relative paths are in the attempt's own directory */
    }
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        bool holds_config =
            init->config_in_place
            && path_below(init->config, text_or(setting->default_value, "")) != NULL;
        if (is_settable(setting) && !holds_config && is_output(init, setting)) {
            setting->assigned = separate_path(init, setting);
        }
    }
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        if (setting->assigned == NULL && setting->default_value != NULL
            && !contains_any(str_from(setting->default_value), "{|}")
            && meaning_has_name(setting,
                                "resume* restore* load* *checkpoint* *ckpt*")) {
            separate_checkpoint(init, setting);
        }
    }
    bool uses_run_directory =
        init->is_hydra && str_contains(strbuf_str(&init->source), "output_dir");
    const char *shared = uses_run_directory ? NULL : find_shared_file(init);
    if (shared != NULL) {
        protect_shared_file(init, shared);
    } else if (!uses_run_directory && !init->config_in_place) {
        keep_saved_model(init);
    }
    if (init->config_in_place || init->copy_project) {
        keep_outputs(init);
        check_outer_paths(init);
    }
}
