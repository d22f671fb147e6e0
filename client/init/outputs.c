/* SPDX-License-Identifier: Apache-2.0 */
/* outputs.c – keeps apart the files that working copies do not. A setting that names
 * such an output gets a value for each run. A program that reads back such a file
 * at a fixed path would evaluate another trial's model, so it runs alone. */
#include "client/init/internal.h"

#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_read.h"
#include "package/package.h"
#include "package/rules/file_rules.h"

static const char writes[] =
    "save|makedirs(|mkdir(|Writer(|Logger(|dump(|to_csv(|\"w|'w|"
    "\"a\"|'a'|.write_";

/* Whether each working copy has its own file or directory at this path. */
static bool is_private(const struct inference *init, const char *given)
{
    AUTO_FREE char *path = project_path_inside(init->workdir, given);
    if (path == NULL || given[0] == '~') {
        return false;
    }
    struct str rest = str_from(path);
    struct str part;
    while (str_split_next(&rest, '/', &part)) {
        AUTO_FREE char *head = mem_strndup(path, (size_t)(part.ptr - path) + part.len);
        AUTO_FREE char *full = fsx_path_join(init->top, head);
        if (!str_eq_c(part, ".") && fsx_exists(full)) {
            enum entry_size size = entry_size_of(init->top, head, &(uint64_t){});
            if (size != SIZE_LARGE
                || !fsx_is_dir(full)) { /* else its entries are placed singly */
                return size == SIZE_SMALL;
            }
        }
    }
    return true;
}

/* The trial's number alone would recur in other sweeps and repeats. An attempt that
 * cannot resume from the files must not find them. */
const char *outputs_unique(struct inference *init, struct str base, char separator)
{
    struct draft *draft = &init->draft;
    const char *path =
        draft_keep(draft, "%.*s%c{trial}-{run_id}", STR_ARG(base), separator);
    if (init->result->resumes
        && (init->resume.is_automatic || is_private(init, path))) {
        return path;
    }
    return draft_keep(draft, "%s-{attempt}", path);
}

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
        || finds("[{}%$]|^/dev/(?!shm/)", str_from(value))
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
    struct str line = {};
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

/* Another value can break the program, so a private path stays, unless a new directory
 * is sure to work and hides the files of an earlier run. */
static bool needs_other_path(const struct inference *init,
                             const struct setting *setting)
{
    const char *value = text_or(setting->default_value, "");
    return value[0] == '\0' || !is_private(init, value)
           || (fsx_is_dir(value) && is_created_with_parents(init, setting));
}

static bool names_file(const char *value)
{
    return has_extension(value) && !fsx_is_dir(value);
}

/* It is not known whether the program creates directories, except that it must if the
 * current one is missing. */
static bool must_exist(const struct inference *init,
                       const struct setting *setting,
                       const char *path)
{
    return fsx_exists(path) && !is_created_with_parents(init, setting)
           && !str_contains(str_from(setting->uses), "mkdir(");
}

/* A path like the current one. */
static const char *separate_path(struct inference *init, const struct setting *setting)
{
    const char *value = text_or(setting->default_value, ".");
    struct str base = str_from(value);
    if (names_file(value)) {
        const char *point = strrchr(value, '.');
        base.len = (size_t)(point - value);
        return draft_keep(&init->draft, "%s%s", outputs_unique(init, base, '-'), point);
    }
    const char *slash = str_ends(base, STR_LIT("/")) ? "/" : "";
    base.len -= strlen(slash);
    base = str_eq_c(base, ".") ? STR_LIT("outputs") : base;
    const char *path =
        must_exist(init, setting, value)
            ? "{artifacts}"
            : outputs_unique(init, base,
                             is_created_with_parents(init, setting) ? '/' : '-');
    return draft_keep(&init->draft, "%s%s", path, slash);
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
    if (in_output
        || (resumes
            && (fsx_exists(path)
                || (has_extension(path) && !is_private(init, path))))) {
        vec_push(&init->draft.command_notes,
                 draft_keep(&init->draft,
                            DRAFT_CHECK
                            "%s is '%s' in every trial. Change it unless all "
                            "trials should start from that checkpoint.",
                            setting->flag, path));
    }
}

/* ---- checkpoints outside the project ---- */

/* The absolute path without a final slash; NULL if it does not leave the project. */
static const char *outside_path(struct inference *init, const char *given)
{
    AUTO_FREE char *inner = project_path_inside(init->workdir, given);
    AUTO_FREE char *here = NULL;
    const char *home = environ_nonempty("HOME");
    if (home != NULL && text_has_head(given, "~", '/')) {
        given = draft_keep(&init->draft, "%s%s", home, given + 1);
    } else if (inner != NULL || fsx_real_path(".", &here, NULL) != ERR_OK) {
        return NULL;
    }
    AUTO_FREE char *full = project_path_from_top(here, given);
    int len = (int)strlen(full) - str_ends(str_from(full), STR_LIT("/"));
    return full[0] != '/' || len == 0 || spec_path_climbs(full)
               ? NULL
               : draft_keep(&init->draft, "%.*s", len, full);
}

/* A framework saves its checkpoints there, whatever the program's source shows. */
static bool is_run_directory(const struct setting *setting)
{
    return finds("^(?:hydra\\.run\\.dir|--trainer\\.default_root_dir|--output_dir)$",
                 str_from(setting->flag))
           && !contains_any(str_from(setting->default_value), "{|}|$");
}

static bool is_file_setting(const struct setting *setting)
{
    return names_file(text_or(setting->default_value, ""))
           && !meaning_has_name(setting, "*dir");
}

/* How likely a setting holds the checkpoints; 0: it does not. */
static int checkpoint_rank(const struct inference *init, const struct setting *setting)
{
    if (!is_settable(setting) || str_contains(str_from(setting->flag), "logger")
        || !(is_output(init, setting) || is_run_directory(setting))) {
        return 0;
    }
    if (meaning_has_name(setting, "checkpoint* ckpt* model* save*")) {
        return 3;
    }
    if (is_file_setting(setting) && !path_is_model(setting->default_value)) {
        return 0;
    }
    return meaning_has_name(setting, "log* tensorboard* result*") ? 1 : 2;
}

static struct setting *find_checkpoint_setting(const struct inference *init)
{
    struct setting *found = NULL;
    int best = 0;
    for (size_t i = 0; i < init->settings.list.len; i++) {
        int rank = checkpoint_rank(init, &init->settings.list.ptr[i]);
        if (rank > best) {
            found = &init->settings.list.ptr[i];
            best = rank;
        }
    }
    return found;
}

void outputs_place_checkpoints(struct inference *init)
{
    struct setting *setting =
        init->result->resumes ? find_checkpoint_setting(init) : NULL;
    const char *value = setting != NULL ? setting->default_value : NULL;
    const char *path = value != NULL ? outside_path(init, value) : NULL;
    if (path == NULL) {
        return;
    }
    const char *name = strrchr(path, '/');
    bool is_file = is_file_setting(setting);
    init->resume.directory = is_file
                                 ? draft_keep(&init->draft, "%.*s",
                                              (int)(name - path) + (name == path), path)
                                 : path;
    setting->assigned =
        draft_keep(&init->draft, "{checkpoint_dir}%s%s",
                   !is_file && must_exist(init, setting, path) ? "" : name,
                   str_ends(str_from(value), STR_LIT("/")) ? "/" : "");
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

static void check_leftover(struct inference *init, const char *path)
{
    struct draft *draft = &init->draft;
    if (!facts_has(json_array_get(init->input.reports, 0), "reloaded",
                   str_from(path + (text_has_head(path, ".", '/') ? 2 : 0)))) {
        vec_push(&draft->command_notes,
                 draft_keep(draft,
                            DRAFT_CHECK
                            "the program writes and reads back '%s'. Move the "
                            "existing file away, or trials may resume from it.",
                            path));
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
        if (is_settable(setting) && !holds_config && is_output(init, setting)
            && needs_other_path(init, setting)) {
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
    const char *leftover = resume_find_leftover(init);
    if (shared != NULL && !is_private(init, shared)) {
        init->shared_file = shared;
    } else if (shared != NULL && leftover == NULL && fsx_exists(shared)) {
        check_leftover(init, shared);
    }
    if (leftover != NULL) {
        check_leftover(init, leftover);
    }
}
