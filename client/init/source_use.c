/* SPDX-License-Identifier: Apache-2.0 */
/* source_use.c – finds where a program's source uses each setting, and excludes the
 * settings that cannot have an effect. */
#include "client/init/init.h"

#include "base/map.h"
#include "client/init/internal.h"

#define USES_BYTES_MAX ((size_t)4096)

/* The usual names of the object that holds the settings. */
#define NAMESPACE "(?:\\w*args|opts?|options|cfg|conf|config|hparams|params|FLAGS)"

struct use {
    bool mentioned;   /* the name occurs */
    bool accessed;    /* as an attribute or a key */
    bool overwritten; /* by a constant, whatever its value was */
};

/* `args.lr = 0.1`, outside any condition. `at` is the position of the name. */
static bool is_overwritten(struct str source, struct str line, size_t at, size_t len)
{
    struct str before = str_sub(line, 0, at);
    struct str after = str_trim(str_sub(line, at + len, SIZE_MAX));
    double number = 0;
    return str_at(after, 0) == '='
           && num_parse_f64(str_trim(str_sub(after, 1, SIZE_MAX)), &number) == ERR_OK
           && finds("^ *" NAMESPACE "\\.$", before)
           && !python_is_guarded(source, line, " ", "__name__");
}

static struct use
find_uses(struct str source, struct settings *owner, struct setting *setting)
{
    struct strbuf AUTO_STRBUF uses = STRBUF_INIT(USES_BYTES_MAX);
    char *AUTO_FREE identifier = setting_identifier(setting);
    struct str name = str_from(identifier);
    struct str line = { 0 };
    struct use use = { .mentioned = false };
    bool declares = false;
    bool is_field = false; /* `lr: float = 0.1` in a dataclass does not read the key */
    for (size_t at = 0; (at = find_word(source, name, at)) < source.len; at++) {
        if (line.ptr == NULL || source.ptr + at > line.ptr + line.len) {
            line = python_line_at(source, at);
            declares = contains_any(line, "add_argument(|DEFINE_");
            is_field = setting->key != NULL && str_starts(str_trim(line), name)
                       && str_at(str_trim(line), name.len) == ':';
            if (!declares && uses.len + line.len < USES_BYTES_MAX) {
                strbuf_addf(&uses, "%.*s\n", STR_ARG(line));
            }
        }
        if (!declares) {
            size_t column = (size_t)(source.ptr + at - line.ptr);
            use.mentioned |= !is_field;
            use.accessed |= at > 0 && strchr(".\"'", source.ptr[at - 1]) != NULL;
            use.overwritten |= is_overwritten(source, line, column, name.len);
        }
    }
    setting->uses = settings_keep(owner, strbuf_str(&uses));
    return use;
}

/* Whether settings may be read without being named: through `**`, getattr(), or a
 * library that gets all of them. */
static bool has_unnamed_uses(struct str source)
{
    static const char reports[] =
        "print pprint pformat vars str repr format info debug warning write init "
        "update "
        "dump dumps safe_dump save log log_params log_hyperparams add_text dict "
        "deepcopy asdict "
        "parse_args parse_known_args hasattr setattr isinstance";
    struct pattern *AUTO_COMPILED dynamic = find_compile(
        "[(,{] *\\*\\*(?!kw)|getattr\\(" NAMESPACE ", *[^\"' ]|__dict__\\.update\\(|"
        "(?:globals|locals)\\(\\)\\.update\\(");
    struct pattern *AUTO_COMPILED passed =
        find_compile("\\b(?<function>\\w+)\\((?:[^()]*[,=] *)?" NAMESPACE " *[,)]");
    struct str rest = source;
    struct str line = { 0 };
    struct map_str CLEANUP(map_str_fini) defined = { .table = { 0 } };
    while (str_split_next(&rest, '\n', &line)) {
        map_str_set(&defined, python_defined_name(line), NULL);
    }
    for (rest = source; str_split_next(&rest, '\n', &line);) {
        struct pattern_match match = { .end = 0 };
        if (str_starts(str_trim(line), STR_LIT("def "))) {
            continue;
        }
        if (find_next(dynamic, line, &match)) {
            return true;
        }
        while (find_next(passed, line, &match)) {
            struct str function = match.groups[0];
            if (find_word(str_from(reports), function, 0) == strlen(reports)
                && !map_str_has(&defined, function)) {
                return true;
            }
        }
    }
    return false;
}

/* Whether a dictionary gives it a number: {"lr": 0.1} or dict(lr=0.1). */
static bool has_preset(const struct setting *setting)
{
    char *AUTO_FREE identifier = setting_identifier(setting);
    char *AUTO_FREE preset = mem_printf(
        "(?:[\"']\\Q%s\\E[\"'] *:|(?:dict|update)\\(.*\\b\\Q%s\\E *=) *[-.0-9]",
        identifier, identifier);
    return finds(preset, str_from(setting->uses));
}

void source_find_uses(struct str source, struct settings *settings)
{
    bool *AUTO_FREE unused = mem_alloc_array(settings->list.len, sizeof *unused);
    size_t checked = 0;
    size_t unused_len = 0;
    /* Hugging Face's Trainer reads the keys that the script does not declare. */
    bool library_reads_keys =
        contains_any(source, "HfArgumentParser(|TrainingArguments(**");
    bool updates =
        finds("(?:vars\\(\\w+\\)|" NAMESPACE "\\.__dict__)\\.update\\(", source);
    for (size_t i = 0; i < settings->list.len; i++) {
        struct setting *setting = &settings->list.ptr[i];
        struct use use = find_uses(source, settings, setting);
        if (use.overwritten) {
            setting->excluded = "the program overwrites it";
        }
        if (updates && setting_is_option(setting) && has_preset(setting)) {
            setting->doubt = "the program may overwrite it with a preset";
        }
        if (setting->dest != NULL || (setting->key != NULL && !library_reads_keys)) {
            unused[i] = setting->dest != NULL ? !use.accessed : !use.mentioned;
            unused_len += unused[i] ? 1 : 0;
            checked++;
        }
    }
    /* If most seem unused, they are read in a way that is not visible here. */
    if (unused_len == 0 || 2 * unused_len > checked || has_unnamed_uses(source)) {
        return;
    }
    for (size_t i = 0; i < settings->list.len; i++) {
        if (unused[i]) {
            settings->list.ptr[i].excluded = "the source never reads it";
        }
    }
}
