/* SPDX-License-Identifier: Apache-2.0 */
/* command_expand.c – a command template at one point: argv, and the files it names.
 * Owns nothing. Knows groups in brackets, quoting for a shell and paths. Does not know
 * whether files exist, or how a process is started. */
#include "core/spec/command.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/text.h"
#include "base/yaml.h"
#include "core/repeat.h"
#include "core/spec/command_internal.h"
#include "core/spec/point.h"
#include "core/value_python.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

static struct value value_at(const struct command_place *place, int32_t param)
{
    size_t i = (size_t)param;
    return space_value(place->space, i, space_at(place->space, i, place->x));
}

/* Inactive, or the choice that says "without". */
static bool is_nothing(const struct command_place *place, const struct piece *piece)
{
    if (piece->placeholder == PLACEHOLDER_LATEST_CHECKPOINT) {
        return place->setting.latest_checkpoint == NULL;
    }
    return piece->param >= 0
           && (value_at(place, piece->param).kind == VALUE_NONE
               || value_at(place, piece->param).kind == VALUE_NULL);
}

/* Marks the groups in which some parameter is nothing. A flag that is not passed says
 * as little about its group as one that is. */
static void find_dropped(const struct command_template *command,
                         const struct command_place *place,
                         bool *dropped)
{
    for (size_t i = 0; i < command->words.len; i++) {
        const struct word *word = &command->words.ptr[i];
        for (size_t k = 0; word->group >= 0 && k < word->len; k++) {
            const struct piece *piece = &command->pieces.ptr[word->first + k];
            if (is_nothing(place, piece)) {
                dropped[word->group] = true;
            }
        }
    }
}

static void print_param(const struct piece *piece,
                        const struct command_place *place,
                        struct strbuf *out)
{
    size_t i = (size_t)piece->param;
    struct value value = value_at(place, piece->param);
    switch (piece->format) {
    case PIECE_TEXT:
    case PIECE_ARGS:
        point_print_value(place->space, i, space_at(place->space, i, place->x), out);
        return;
    case PIECE_JSON:
        value_print_json(value, out);
        return;
    case PIECE_REPR:
        if (value.kind == VALUE_STR) {
            python_print_repr(value.as.str, out);
        } else {
            value_print_python(value, out);
        }
        return;
    }
    UNREACHABLE();
}

static bool print_number(uint32_t number, struct strbuf *out)
{
    strbuf_addf(out, "%" PRIu32, number);
    return true;
}

static bool print_known(const char *text, struct strbuf *out)
{
    strbuf_adds(out, text != NULL ? text : "");
    return text != NULL;
}

/* False, and nothing appended, if the setting does not have the value. */
static bool print_placeholder(enum placeholder placeholder,
                              const struct command_setting *setting,
                              struct strbuf *out)
{
    switch (placeholder) {
    case PLACEHOLDER_SEED:
        return print_number(setting->seed, out);
    case PLACEHOLDER_TRIAL:
        return print_number(run_of_number(setting->number).trial, out);
    case PLACEHOLDER_REPEAT:
        return print_number(run_of_number(setting->number).run, out);
    case PLACEHOLDER_ATTEMPT:
        return setting->attempt > 0 && print_number(setting->attempt, out);
    case PLACEHOLDER_PORT:
        return setting->port > 0 && print_number(setting->port, out);
    case PLACEHOLDER_RUN_ID:
        return print_known(setting->run_id, out);
    case PLACEHOLDER_ARTIFACTS:
        return print_known(setting->artifacts, out);
    case PLACEHOLDER_CHECKPOINT_DIR:
        return print_known(setting->checkpoint_dir, out);
    case PLACEHOLDER_CONFIG:
        return print_known(setting->config, out);
    case PLACEHOLDER_ARGS_JSON_FILE:
        return print_known(setting->args_json_file, out);
    case PLACEHOLDER_MODEL_FILE:
        return print_known(setting->model_file, out);
    case PLACEHOLDER_LATEST_CHECKPOINT:
        return print_known(text_or(setting->latest_checkpoint, ""), out);
    case PLACEHOLDER_NONE:
    case PLACEHOLDER_NR:
        break;
    }
    UNREACHABLE();
}

bool command_piece_text(const struct piece *piece,
                        const struct command_place *place,
                        struct strbuf *out)
{
    if (piece->input > 0) {
        const char *const *paths = place->setting.inputs;
        const char *path = paths != NULL ? paths[piece->input - 1] : NULL;
        strbuf_adds(out, path != NULL ? path : piece->literal);
        return path != NULL;
    }
    bool placeholder = piece->placeholder != PLACEHOLDER_NONE;
    if (placeholder && print_placeholder(piece->placeholder, &place->setting, out)) {
        return true;
    }
    if (piece->param >= 0 && value_at(place, piece->param).kind != VALUE_NONE) {
        print_param(piece, place, out);
        return true;
    }
    /* A parameter without a default gets here only if it is undefined, as 0 / 0 is. */
    strbuf_adds(out, text_or(piece->literal, "nan"));
    return !placeholder;
}

/* A file's name without the scheme that MLflow allows. */
static struct str path_of(struct str text)
{
    return str_starts(text, STR_LIT("file://")) ? str_sub(text, 7, SIZE_MAX) : text;
}

/* Appends the items of a list, or the words of another value, each followed by NUL. */
static void split_value(struct value value, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(COMMAND_BYTES_MAX);
    AUTO_YAML struct yaml_node *list = nullptr;
    value_print(value, &text);
    if (value.kind == VALUE_LIST
        && yaml_parse(text.ptr, text.len, "", &list, nullptr) == ERR_OK) {
        for (size_t i = 0; i < list->len; i++) {
            strbuf_add(out, list->items[i]->text, list->items[i]->text_len + 1);
        }
        return;
    }
    for (struct str rest = strbuf_str(&text), word;
         str_split_next(&rest, ' ', &word);) {
        if (word.len > 0) {
            strbuf_add_str(out, word);
            strbuf_addc(out, '\0');
        }
    }
}

static enum err_code quote_value(enum shell_place place,
                                 struct str value,
                                 struct strbuf *out,
                                 struct err *err)
{
    return shell_quote(place, value, out)
               ? ERR_OK
               : err_set(err, ERR_INVALID,
                         "a shell could read the value '%.*s' as code in this command",
                         STR_ARG(str_sub(value, 0, 60)));
}

/* Separates the arguments by NUL, or by spaces for a shell. */
static enum err_code print_arguments(const struct piece *piece,
                                     const struct command_place *place,
                                     struct strbuf *out,
                                     struct err *err)
{
    AUTO_STRBUF struct strbuf items = STRBUF_INIT(COMMAND_BYTES_MAX);
    enum err_code code = ERR_OK;
    split_value(value_at(place, piece->param), &items);
    for (size_t at = 0; at < items.len && code == ERR_OK;
         at += strlen(items.ptr + at) + 1) {
        if (at > 0) {
            strbuf_addc(out, piece->place == SHELL_NOT ? '\0' : ' ');
        }
        code = quote_value(piece->place, str_from(items.ptr + at), out, err);
    }
    return code;
}

static enum err_code print_piece(const struct piece *piece,
                                 const struct command_place *place,
                                 struct strbuf *out,
                                 struct err *err)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(COMMAND_BYTES_MAX);
    struct strbuf AUTO_STRBUF full = STRBUF_INIT(COMMAND_BYTES_MAX);
    if (piece->format == PIECE_ARGS) {
        return print_arguments(piece, place, out, err);
    }
    bool known = command_piece_text(piece, place, &text);
    struct str value = strbuf_str(&text);
    if (piece->path) {
        value = path_of(value);
    }
    if (piece->path && place->setting.folder != NULL
        && !str_starts(value, STR_LIT("/"))) {
        strbuf_addf(&full, "%s/%.*s", place->setting.folder, STR_ARG(value));
        value = strbuf_str(&full);
    }
    return quote_value(known ? piece->place : SHELL_NOT, value, out, err);
}

/* One allocation: the pointers, then the words' bytes. */
static struct argv make_argv(const struct strbuf *bytes)
{
    size_t len = 0;
    for (size_t i = 0; i < bytes->len; i++) {
        len += bytes->ptr[i] == '\0';
    }
    size_t table = (len + 1) * sizeof(char *);
    char *memory = mem_alloc(table + bytes->len);
    struct argv argv = { .words = (char **)(void *)memory, .len = len };
    char *at = memory + table;
    if (bytes->len > 0) {
        memcpy(at, bytes->ptr, bytes->len);
    }
    for (size_t i = 0; i < len; i++) {
        argv.words[i] = at;
        at += strlen(at) + 1;
    }
    return argv;
}

static bool flag_is_set(const struct command_template *command,
                        const struct word *word,
                        const struct command_place *place)
{
    struct value value = value_at(place, command->pieces.ptr[word->first].param);
    return value.kind == VALUE_BOOL && value.as.boolean;
}

static enum err_code print_words(const struct command_template *command,
                                 const struct command_place *place,
                                 struct strbuf *bytes,
                                 struct err *err)
{
    bool *AUTO_FREE dropped =
        mem_alloc_array((size_t)command->groups + 1, sizeof(bool));
    find_dropped(command, place, dropped);
    for (size_t i = 0; i < command->words.len; i++) {
        const struct word *word = &command->words.ptr[i];
        if (word->bracket || (word->group >= 0 && dropped[word->group])
            || (word->flag && !flag_is_set(command, word, place))) {
            continue;
        }
        size_t start = bytes->len;
        if (word->flag) {
            strbuf_adds(bytes, command->pieces.ptr[word->first].literal);
        }
        for (size_t k = 0; k < word->len && !word->flag; k++) {
            enum err_code code =
                print_piece(&command->pieces.ptr[word->first + k], place, bytes, err);
            if (code != ERR_OK) {
                return code;
            }
        }
        /* An empty list gives no argument. */
        if (bytes->len > start || word->len != 1
            || command->pieces.ptr[word->first].format != PIECE_ARGS) {
            strbuf_addc(bytes, '\0');
        }
    }
    return ERR_OK;
}

enum err_code command_expand(const struct command_template *command,
                             const struct space *space,
                             const double *x,
                             const struct command_setting *setting,
                             struct argv *argv_out,
                             struct err *err)
{
    struct strbuf AUTO_STRBUF bytes = STRBUF_INIT(COMMAND_BYTES_MAX);
    struct command_place place = { .space = space, .x = x };
    if (setting != NULL) {
        place.setting = *setting;
    }
    enum err_code code = print_words(command, &place, &bytes, err);
    if (code != ERR_OK) {
        return code;
    }
    if (bytes.toobig) {
        return err_set(err, ERR_TOOBIG, "the command is longer than %zu bytes",
                       COMMAND_BYTES_MAX);
    }
    *argv_out = make_argv(&bytes);
    return ERR_OK;
}

/* Control characters set symbols apart from what a user writes. */
static void
print_symbol(const struct piece *piece, const struct space *space, struct strbuf *out)
{
    strbuf_addf(out, "\001%s %d %d %s\001",
                piece->param >= 0 ? space->params[piece->param].name : "",
                (int)piece->placeholder, (int)piece->format,
                text_or(piece->literal, ""));
}

void command_print_fixed(const struct command_template *command,
                         const struct command_place *place,
                         const bool *varies,
                         struct strbuf *out)
{
    AUTO_FREE bool *dropped =
        mem_alloc_array((size_t)command->groups + 1, sizeof(bool));
    size_t group_start = out->len;
    bool group_varies = false;
    find_dropped(command, place, dropped);
    for (size_t i = 0; i < command->words.len; i++) {
        const struct word *word = &command->words.ptr[i];
        if (word->bracket) {
            if (group_varies) { /* only then can it drop out of some trials */
                strbuf_addf(out, "\001optional from %zu\001", group_start);
            }
            group_start = out->len;
            group_varies = false;
        }
        bool is_passed = !word->bracket && (word->group < 0 || !dropped[word->group]);
        for (size_t k = 0; is_passed && k < word->len; k++) {
            const struct piece *piece = &command->pieces.ptr[word->first + k];
            bool is_searched = piece->param >= 0 && varies[piece->param];
            group_varies |= is_searched && word->group >= 0;
            if (is_searched || piece->placeholder != PLACEHOLDER_NONE) {
                print_symbol(piece, place->space, out);
            } else if (word->flag) {
                is_passed = flag_is_set(command, word, place);
                strbuf_adds(out, is_passed ? piece->literal : "");
            } else {
                IGNORE_ERR(print_piece(piece, place, out, NULL),
                           "no trial would start");
            }
        }
        strbuf_adds(out, is_passed ? "\002" : "");
    }
}

static void add_file(struct str path, struct strbuf *out)
{
    strbuf_add_str(out, path_of(path));
    strbuf_addc(out, '\0');
}

void command_files(const struct command_template *command,
                   const struct space *space,
                   const double *x,
                   struct strbuf *out)
{
    if (command->script != NULL) {
        add_file(str_from(command->script), out);
    }
    for (size_t i = 0; i < command->pieces.len; i++) {
        const struct piece *piece = &command->pieces.ptr[i];
        if (!piece->path) {
            continue;
        }
        bool active = piece->param >= 0 && (x == NULL || !isnan(x[piece->param]));
        const struct param *param = active ? &space->params[piece->param] : NULL;
        if (param == NULL) {
            add_file(str_from(piece->literal), out);
        } else if (x != NULL) {
            struct strbuf AUTO_STRBUF text = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
            point_print_value(space, (size_t)piece->param, x[piece->param], &text);
            add_file(strbuf_str(&text), out);
        }
        for (size_t k = 0; x == NULL && param != NULL && k < param->items_len; k++) {
            struct strbuf AUTO_STRBUF text = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
            value_print(param->items[k], &text);
            add_file(strbuf_str(&text), out);
        }
    }
}

void argv_fini(struct argv *argv)
{
    mem_free(argv->words);
    *argv = (struct argv){};
}
