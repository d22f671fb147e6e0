/* SPDX-License-Identifier: Apache-2.0 */
/* spec_checkpoint.c – `run.checkpoint`, and the keys that make a program save and
 * resume. */
#include "core/spec/spec_sections.h"

#include "base/glob.h"
#include "core/spec/save_signals.h"

static void read_checkpoint_path(struct spec_item item, struct run_options *run)
{
    const char *path = NULL;
    if (!spec_text(item, &path)) {
        return;
    }
    if (path[0] == '\0' || item.node->text_len > PATH_BYTES_MAX) {
        spec_fail(item, "'run.checkpoint.path' must have 1 to %d bytes",
                  PATH_BYTES_MAX);
        return;
    }
    if (spec_path_climbs(path)) { /* a relative one stays where the file is */
        spec_fail(item, "'run.checkpoint.path' must be absolute or inside the sweep "
                        "file's directory, without '..'");
        return;
    }
    run->checkpoint = CHECKPOINT_PATH;
    run->checkpoint_path = mem_strdup(path);
}

void spec_read_checkpoint(struct spec_item item, struct sweep_spec *spec)
{
    struct run_options *run = &spec->run;
    char found[SPEC_DESCRIBE_SIZE];
    if (item.node == NULL) {
        return;
    }
    if (spec_is(item, "local")) {
        run->checkpoint = CHECKPOINT_LOCAL;
        return;
    }
    if (spec_is(item, "auto")) {
        run->checkpoint = CHECKPOINT_AUTO;
        return;
    }
    if (item.node->kind != YAML_MAP || item.node->len == 0) {
        spec_fail(item,
                  "'run.checkpoint' must be none, auto, local or {path: DIR}, not %s",
                  spec_describe(item.node, found));
        return;
    }
    struct spec_map map = spec_map(item);
    read_checkpoint_path(spec_key(&map, "path"), run);
    spec_bool(spec_key(&map, "keep"), &run->keeps_checkpoint_dir);
    spec_map_end(&map);
}

void spec_print_checkpoint(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->run.checkpoint == CHECKPOINT_LOCAL) {
        strbuf_adds(out, "local");
    } else if (spec->run.checkpoint == CHECKPOINT_AUTO) {
        strbuf_adds(out, "auto");
    } else if (spec->run.checkpoint == CHECKPOINT_PATH) {
        strbuf_adds(out, "{path: ");
        spec_print_text(spec->run.checkpoint_path, out);
        strbuf_adds(out, spec->run.keeps_checkpoint_dir ? ", keep: true}" : "}");
    }
}

/* Whether the key is given, and can have an effect. */
static bool is_usable(struct spec_item item, struct sweep_spec *spec)
{
    char name[ERR_MSG_SIZE];
    if (item.node == NULL) {
        return false;
    }
    return spec->run.checkpoint != CHECKPOINT_NONE
           || spec_fail(item,
                        "'%s' needs the trial's files: add 'checkpoint: auto' to 'run'",
                        spec_name(item, name));
}

void spec_read_resume(struct spec_item item, struct sweep_spec *spec)
{
    if (is_usable(item, spec) && spec->space != NULL) {
        spec->run.resume = command_parse(item, spec->space);
    }
}

void spec_print_resume(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->run.resume != NULL) {
        spec_print_words(spec->run.resume, out);
    }
}

void spec_read_resume_from(struct spec_item item, struct sweep_spec *spec)
{
    const char *pattern = NULL;
    struct err err = {};
    if (!is_usable(item, spec) || !spec_text(item, &pattern)) {
        return;
    }
    struct str text = str_from(pattern + (text_has_head(pattern, ".", '/') ? 2 : 0));
    text.len -= str_ends(text, STR_LIT("/"));
    if (glob_check(text, &err) != ERR_OK || str_chr(text, '{') < text.len) {
        spec_fail(item,
                  "'run.resume_from' must match the end of a checkpoint's path, as "
                  "'last.pt' or 'out/checkpoint-*' do: %s",
                  err.code != ERR_OK ? err.msg : "leave out the placeholder");
        return;
    }
    spec->run.resume_from = mem_strndup(text.ptr, text.len);
}

void spec_print_resume_from(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->run.resume_from != NULL) {
        spec_print_text(spec->run.resume_from, out);
    }
}

void spec_read_epochs(struct spec_item item, struct sweep_spec *spec)
{
    if (item.node == NULL || spec->space == NULL) {
        return;
    }
    int32_t index = space_find_all(spec->space, text_or(item.node->text, ""));
    if (index >= 0) {
        spec->run.epochs_param = (uint32_t)index + 1;
    } else {
        spec_u32(item, 1, UINT32_MAX, &spec->run.epochs);
    }
}

void spec_print_epochs(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->run.epochs_param > 0) {
        spec_print_text(spec->space->params[spec->run.epochs_param - 1].name, out);
    } else if (spec->run.epochs > 0) {
        strbuf_addf(out, "%u", spec->run.epochs);
    }
}

#define SIGNAL_NAME(name) #name,
static const char *const signal_names[] = { SAVE_SIGNALS(SIGNAL_NAME) };

void spec_read_save_signal(struct spec_item item, struct sweep_spec *spec)
{
    size_t index = spec_word(item, signal_names, ARRAY_LEN(signal_names), 0);
    spec->run.save_signal = is_usable(item, spec) ? (int)index + 1 : 0;
}

void spec_print_save_signal(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->run.save_signal > 0) {
        strbuf_adds(out, signal_names[spec->run.save_signal - 1]);
    }
}
