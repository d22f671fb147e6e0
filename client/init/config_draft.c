/* SPDX-License-Identifier: Apache-2.0 */
/* config_draft.c – finds the file that configures a program, and turns its
 * keys into settings. A key and an option of the same name become one parameter that
 * sets both, as it is not known which of them the program prefers. */
#include "client/init/internal.h"

#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/spec/project_path.h"
#include "package/package.h"

enum {
    CANDIDATES_MAX = 16,
    ENTRIES_MAX = 20000 /* that are searched for a name */
};

struct candidate {
    const char *path;
    size_t setting; /* that names it; GIVEN_NO_SETTING: the source does */
    bool given;     /* in the user's command */
    struct settings keys;
    size_t searched; /* number of hyperparameters in it */
};

struct candidates {
    struct candidate list[CANDIDATES_MAX];
    size_t len;
    bool any;           /* every key with a range counts as a hyperparameter */
    struct str wrapper; /* the shell script that starts the program, if any */
};

bool config_is_path(const char *text)
{
    struct str path = str_from(text);
    return str_ends(path, STR_LIT(".yaml")) || str_ends(path, STR_LIT(".yml"))
           || str_ends(path, STR_LIT(".json")) || str_ends(path, STR_LIT(".toml"));
}

/* ---- finding the file ---- */

/* The path relative to the current directory, or NULL if it is outside. */
static const char *inner_path(struct inference *init, const char *path)
{
    char *AUTO_FREE here = NULL;
    char *AUTO_FREE real = NULL;
    char *AUTO_FREE from_top = project_path_from_top(init->workdir, path);
    if (str_is_inner_path(str_from(from_top)) && !text_has_head(path, ".", '/')) {
        return draft_keep(&init->draft, "%s", path);
    }
    if (fsx_real_path(".", &here, NULL) != ERR_OK
        || fsx_real_path(path, &real, NULL) != ERR_OK
        || !text_has_head(real, here, '/')) {
        return NULL;
    }
    return draft_keep(&init->draft, "%s", real + strlen(here) + 1);
}

static void add_candidate(struct inference *init,
                          struct candidates *found,
                          const char *path,
                          size_t setting)
{
    /* An earlier run may have saved its settings beside its results. */
    bool is_output = setting == GIVEN_NO_SETTING
                     && finds("(?i)metric|result", str_from(text_base_name(path)));
    if (is_output || found->len == CANDIDATES_MAX || !config_is_path(path)
        || !fsx_exists(path)) {
        return;
    }
    struct candidate *next = &found->list[found->len++];
    struct err err = {};
    *next = (struct candidate){ .path = inner_path(init, path), .setting = setting };
    next->given = setting != GIVEN_NO_SETTING && init->settings.list.ptr[setting].given;
    settings_init(&next->keys);
    if (settings_tree_load(path, &next->keys, &err) != ERR_OK) {
        if (next->given && !found->any) {
            init->warn("the keys of '%s' are not searched: %s", path, err.msg);
        }
        vec_reset(&next->keys.list);
    }
    for (size_t i = 0; i < next->keys.list.len; i++) {
        struct strbuf AUTO_STRBUF range = STRBUF_INIT(YAML_BYTES_MAX);
        struct range_choice choice =
            search_range_choose(&next->keys.list.ptr[i], &range);
        next->searched += choice.kind == RANGE_SEARCH
                          || command_ranges_name(init, &next->keys.list.ptr[i])
                          || (found->any && range.len > 0 && !choice.is_unlikely);
    }
    if (next->path == NULL && next->searched > 0) {
        init->warn(
            "the keys of '%s' are not searched, because it is outside the current "
            "directory: run winnow init in a directory that contains it",
            path);
        next->searched = 0;
    }
}

static bool may_name_config(const struct setting *setting)
{
    return !meaning_has_name(setting,
                             "*deepspeed* ds_config *fsdp* accelerat* train_file "
                             "valid*_file test_file *vocab* *annot* out* save* "
                             "log* result*");
}

/* The file that an option names unless the user's command does. */
static const char *
default_file(struct inference *init, struct str wrapper, const struct setting *setting)
{
    struct pattern_match match;
    char *AUTO_FREE passed = mem_printf(
        "(?m)^[^#\\n]* \\Q%s\\E[ =][\"']?(?<path>[^\\s\"']+)", setting->flag);
    return wrapper.len > 0 && find(passed, wrapper, &match)
               ? settings_keep(&init->settings, match.groups[0])
               : setting->default_value;
}

static void find_named(struct inference *init, struct candidates *found)
{
    for (size_t i = 0; i < init->given.list.len; i++) {
        const struct given_argument *argument = &init->given.list.ptr[i];
        if (argument->value == NULL
            || !may_name_config(&init->settings.list.ptr[argument->setting])) {
            continue;
        }
        for (size_t k = argument->len > 1 ? 1 : 0; k < argument->len; k++) {
            add_candidate(init, found, k > 0 ? argument->words[k] : argument->value,
                          argument->setting);
        }
    }
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *setting = &init->settings.list.ptr[i];
        if (!setting->given && may_name_config(setting)) {
            add_candidate(init, found, default_file(init, found->wrapper, setting), i);
        }
    }
}

/* The project's file of this name; NULL unless there is exactly one. */
static const char *only_file_named(struct inference *init, const char *name)
{
    const char *path = NULL;
    AUTO_WALK struct walk walk = walk_open(".");
    for (size_t n = 0; n < ENTRIES_MAX && walk_next(&walk); n++) {
        if (S_ISDIR(walk.status.st_mode)
            && (walk.name[0] == '.' || entry_is_cache(walk.path))) {
            walk_prune(&walk);
        } else if (strcmp(walk.name, name) == 0) {
            if (path != NULL) {
                return NULL;
            }
            path = draft_keep(&init->draft, "%s", walk.relative);
        }
    }
    return path;
}

/* The program adds the directory itself, so the option must keep its value. */
static void find_by_base_name(struct inference *init, struct candidates *found)
{
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *setting = &init->settings.list.ptr[i];
        const char *name = setting->given ? setting->default_value
                                          : default_file(init, found->wrapper, setting);
        if (config_is_path(name) && may_name_config(setting) && !fsx_exists(name)) {
            add_candidate(init, found, text_or(only_file_named(init, name), ""),
                          GIVEN_NO_SETTING);
        }
    }
}

/* A path that a statement builds from settings: join(args.model_dir, "params.json"). */
static const char *built_path(struct inference *init, struct str line)
{
    char *AUTO_FREE key = mem_strndup(line.ptr, line.len);
    return facts_path(
        init, text_or(json_str(json_object_get(init->facts, "configs"), key), ""));
}

/* A file that a string names, in the current directory or next to the script. */
static void add_literal(struct inference *init,
                        struct candidates *found,
                        struct str line,
                        const struct pattern_match *match)
{
    const char *script = init->program.words[init->program.len - 1];
    int above = (int)(text_base_name(script) - script);
    /* In getenv("CONFIG", "c.yaml"), the first string is not a directory. */
    struct str directory =
        contains_any(line, "environ.get(|getenv(") ? STR_LIT("") : match->groups[0];
    char *AUTO_FREE path =
        mem_printf("%.*s%.*s%s%.*s", above, script, STR_ARG(directory),
                   directory.len > 0 ? "/" : "", STR_ARG(match->groups[1]));
    bool is_beside = str_contains(line, "__file__") || !fsx_exists(path + above);
    add_candidate(init, found, is_beside ? path : path + above, GIVEN_NO_SETTING);
}

/* Files that the source names. */
static void find_fixed(struct inference *init, struct candidates *found)
{
    struct pattern *AUTO_COMPILED literal =
        find_compile("(?:[\"'](?<directory>[\\w./"
                     "-]+)(?<!\\.yml|\\.yaml|\\.json|\\.toml)[\"'] *[,/] *)?"
                     "[\"'](?<path>[\\w./-]+\\.(?:ya?ml|json|toml))[\"']");
    struct str rest = strbuf_str(&init->source);
    struct str line = {};
    while (str_split_next(&rest, '\n', &line)) {
        struct pattern_match match = { .end = 0 };
        if (!contains_any(line, ".yaml|.yml|.json|.toml")
            || contains_any(line, "add_argument(|\"w\"|'w'|dump(|save|write")) {
            continue;
        }
        const char *built = built_path(init, line);
        if (!str_contains(line, "__file__") && config_is_path(built)
            && fsx_exists(built)) {
            add_candidate(init, found, built, GIVEN_NO_SETTING);
            find_next(literal, line, &match); /* the same file */
        }
        while (find_next(literal, line, &match)) {
            add_literal(init, found, line, &match);
        }
    }
}

/* The file with the most hyperparameters, preferably one that the user named. */
static const struct candidate *best_of(const struct candidates *found)
{
    const struct candidate *best = NULL;
    for (size_t i = 0; i < found->len; i++) {
        const struct candidate *next = &found->list[i];
        if (next->searched > 0
            && (best == NULL
                || (next->given == best->given && next->searched >= best->searched))) {
            best = next;
        }
    }
    return best;
}

/* ---- its keys ---- */

static size_t count_same(const struct settings *list, const struct setting *setting)
{
    size_t count = 0;
    for (size_t i = 0; i < list->list.len; i++) {
        count += meaning_is_same(&list->list.ptr[i], setting) ? 1 : 0;
    }
    return count;
}

/* The option or `key=value` argument that duplicates a config key, or NULL. */
static struct setting *find_twin(struct inference *init,
                                 const struct settings *keys,
                                 const struct setting *key)
{
    struct setting *similar = NULL;
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        if (setting->key != NULL || setting->form == FORM_POSITIONAL) {
            continue;
        }
        if (strcmp(setting->flag + strspn(setting->flag, "-"), key->flag) == 0) {
            return setting;
        }
        similar = meaning_is_same(setting, key) ? setting : similar;
    }
    return similar != NULL && count_same(keys, key) == 1 ? similar : NULL;
}

/* A file that the user names is taken to override those that the program names. */
static bool competes(const struct candidate *other, const struct candidate *chosen)
{
    return other->path != NULL && other->searched > 0
           && strcmp(other->path, chosen->path) != 0
           && (other->given || !chosen->given);
}

/* Files are usually merged in the order in which they are named. */
static void exclude_overridden(struct inference *init,
                               const struct candidates *found,
                               const struct candidate *chosen,
                               struct setting *setting)
{
    for (const struct candidate *other = chosen + 1; other < found->list + found->len;
         other++) {
        bool is_later = other->given || competes(other, chosen);
        if (is_later && settings_find(&other->keys, str_from(setting->key)) != NULL) {
            setting->excluded =
                draft_keep(&init->draft, "%s sets it too, and may override it",
                           text_or(other->path, "a later file"));
        }
    }
}

/* Finds `--set KEY=VALUE` and yacs's `KEY VALUE`, also in the shell script `wrapper`.
 */
static void
find_override(struct inference *init, struct str wrapper, struct setting *setting)
{
    char *AUTO_FREE assignment = mem_printf("%s=", setting->key);
    char *AUTO_FREE within =
        mem_printf(" %s=|,%s=|=%s=", setting->key, setting->key, setting->key);
    bool is_dotted = strchr(setting->key, '.') != NULL;
    if ((is_dotted || setting->form == FORM_ENTRY)
        && (contains_any(wrapper, within)
            || (is_dotted
                && find_word(wrapper, str_from(setting->key), 0) < wrapper.len))) {
        setting->excluded = "the shell script overrides it";
    }
    for (char *const *word = init->program.words; *word != NULL && !setting->given;
         word++) {
        const char *value = strstr(*word, assignment);
        if (value != *word && !contains_any(str_from(*word), within)) {
            if (is_dotted && strcmp(*word, setting->key) == 0) {
                setting->excluded = "a later argument overrides it";
            }
        } else if (strpbrk(*word, ", {}") != NULL || setting->override != NULL
                   || setting->form != FORM_ENTRY) {
            setting->excluded = "a later argument overrides it";
        } else {
            setting->override = *word;
            setting->default_value = strrchr(*word, '=') + 1;
        }
    }
}

/* Of several files with hyperparameters, only one can be searched. */
static void check_other_files(struct inference *init,
                              const struct candidates *found,
                              const struct candidate *chosen)
{
    const char *rival = NULL;
    for (const struct candidate *other = found->list; other < found->list + found->len;
         other++) {
        for (size_t i = 0; competes(other, chosen) && i < init->settings.list.len;
             i++) {
            struct setting *setting = &init->settings.list.ptr[i];
            if (meaning_find(setting) == NULL
                || count_same(&other->keys, setting) == 0) {
                continue;
            }
            if (setting->key == NULL && !setting->given) {
                setting->doubt = draft_keep(
                    &init->draft, "%s sets it too, and may override it", other->path);
            } else if (!other->given) {
                rival = other->path;
            }
        }
    }
    if (rival != NULL) {
        vec_push(&init->draft.command_notes,
                 draft_keep(&init->draft,
                            DRAFT_CHECK
                            "'%s' has some of the same settings as '%s'. `config` "
                            "must be the file whose values the program uses.",
                            rival, chosen->path));
    }
}

static struct setting *
add_key(struct inference *init, const struct settings *keys, const struct setting *key)
{
    struct settings *settings = &init->settings;
    struct setting *setting = find_twin(init, keys, key);
    if (setting == NULL) {
        struct setting fresh = setting_named(settings, str_from(key->flag));
        fresh.form = FORM_ENTRY;
        vec_push(&settings->list, fresh);
        setting = &settings->list.ptr[settings->list.len - 1];
    }
    setting->key = settings_keep(settings, str_from(key->flag));
    if (setting->type == SETTING_ANY) {
        setting->type = key->type;
        setting->untyped = true;
    }
    if (!setting->given) {
        setting_set_default(settings, setting, str_from(key->default_value));
    }
    setting->excluded = text_or(setting->excluded, key->excluded);
    if (setting->form == FORM_SWITCH || setting->many) {
        setting->excluded = "both the command and the config file can set it";
    }
    return setting;
}

static void add_keys(struct inference *init,
                     const struct candidates *found,
                     const struct candidate *chosen)
{
    size_t options = init->settings.list.len;
    for (size_t i = 0; i < chosen->keys.list.len; i++) {
        const struct setting *key = &chosen->keys.list.ptr[i];
        struct setting *setting = add_key(init, &chosen->keys, key);
        exclude_overridden(init, found, chosen, setting);
        find_override(init, found->wrapper, setting);
    }
    check_other_files(init, found, chosen);
    for (size_t i = 0; i < options; i++) {
        struct setting *option = &init->settings.list.ptr[i];
        if (option->key == NULL && !option->given
            && count_same(&chosen->keys, option) > 0) {
            option->excluded = "the config file has several keys of this name";
        }
    }
}

/* A copy in another directory would not find the files that it includes. */
static bool includes_files(const struct settings *keys)
{
    for (size_t i = 0; i < keys->list.len; i++) {
        if (meaning_has_name(&keys->list.ptr[i],
                             "base base_config include includes extends "
                             "inherit* parent defaults import imports")) {
            return true;
        }
    }
    return false;
}

/* `"./" + args.config` fails with the absolute path of a copy. */
static bool is_prefixed(const struct inference *init, const struct setting *setting)
{
    char *AUTO_FREE identifier = setting_identifier(setting);
    char *AUTO_FREE prefixed =
        mem_printf("/(?:[\"'] *\\+ *|\\{)\\w+\\.\\Q%s\\E\\b", identifier);
    return finds(prefixed, strbuf_str(&init->source));
}

static void use_config(struct inference *init,
                       const struct candidates *found,
                       const struct candidate *chosen)
{
    init->config = chosen->path;
    init->config_in_place =
        chosen->setting == GIVEN_NO_SETTING || includes_files(&chosen->keys);
    size_t occurrences = 0;
    for (size_t i = 0; i < found->len; i++) {
        occurrences += found->list[i].setting == chosen->setting ? 1 : 0;
    }
    bool is_alone = chosen->setting != GIVEN_NO_SETTING && occurrences == 1
                    && !init->settings.list.ptr[chosen->setting].many;
    init->config_in_place |=
        !is_alone || is_prefixed(init, &init->settings.list.ptr[chosen->setting]);
    if (is_alone) {
        init->settings.list.ptr[chosen->setting].assigned =
            init->config_in_place ? chosen->path : "{config}";
    }
    add_keys(init, found, chosen);
}

/* Hugging Face's examples read a file only if it is their sole argument. */
static void drop_options(struct inference *init)
{
    for (size_t i = 0; i < init->settings.list.len; i++) {
        struct setting *setting = &init->settings.list.ptr[i];
        if (setting_is_option(setting)) {
            setting->form = FORM_ENTRY;
            setting->required = false;
            if (setting->key == NULL) {
                setting->excluded = "the config file does not set it";
            }
        }
    }
}

void config_draft_read(struct inference *init, bool any)
{
    struct strbuf AUTO_STRBUF wrapper = STRBUF_INIT(SOURCE_BYTES_MAX);
    const char *script = init->program.words[init->program.len - 1];
    if (str_ends(str_from(script), STR_LIT(".sh"))) {
        IGNORE_ERR(fsx_read_text(script, &wrapper, NULL), "then it shows no arguments");
    }
    struct candidates found = { .wrapper = strbuf_str(&wrapper), .any = any };
    find_named(init, &found);
    const struct candidate *chosen = best_of(&found);
    find_by_base_name(init, &found);
    find_fixed(init, &found);
    chosen = chosen != NULL ? chosen : best_of(&found);
    if (chosen != NULL) {
        use_config(init, &found, chosen);
    }
    if (chosen != NULL && chosen->given && init->given.list.len == 1
        && contains_any(strbuf_str(&init->source),
                        ".parse_json_file(|.parse_yaml_file(")
        && init->settings.list.ptr[chosen->setting].form == FORM_POSITIONAL) {
        drop_options(init);
    }
    for (size_t i = 0; i < found.len; i++) {
        settings_fini(&found.list[i].keys);
    }
}

/* ---- writing ---- */

void config_draft_write(struct inference *init)
{
    struct strbuf AUTO_STRBUF set = STRBUF_INIT(YAML_BYTES_MAX);
    struct strbuf AUTO_STRBUF added = STRBUF_INIT(YAML_BYTES_MAX);
    struct draft *draft = &init->draft;
    if (init->config == NULL) {
        return;
    }
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *setting = &init->settings.list.ptr[i];
        const char *key =
            text_or(setting->key, setting->flag + strspn(setting->flag, "-"));
        if (setting->assigned == NULL
            || (setting->key == NULL && setting->form != FORM_ENTRY)) {
            continue;
        }
        strbuf_addf(&set, "%s%s: %s", set.len > 0 ? ", " : "", draft_text(draft, key),
                    finds("^(?:(?i:true|false)|-?[0-9.]+(?:e-?[0-9]+)?)$",
                          str_from(setting->assigned))
                        ? setting->assigned
                        : draft_text(draft, setting->assigned));
        if (setting->key == NULL) {
            strbuf_addf(&added, "%s%s", added.len > 0 ? ", " : "", key);
        }
    }
    struct draft_row row = {
        .name = "config",
        .value = draft_text(draft, init->config),
        .note = init->config_in_place ? "replaced in each trial's copy of the project"
                                      : "each trial gets a copy with its values",
    };
    if (set.len > 0) {
        row.value = draft_keep(draft, "{path: %s, %s%s%sset: {%s}}", row.value,
                               added.len > 0 ? "new: [" : "", strbuf_cstr(&added),
                               added.len > 0 ? "], " : "", strbuf_cstr(&set));
        row.note = "";
    }
    vec_push(&draft->before_command, row);
}
