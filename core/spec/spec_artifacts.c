/* SPDX-License-Identifier: Apache-2.0 */
/* spec_artifacts.c – parses `artifacts` and `keep_files`: which files of the working
 * directory are stored, and for how many trials. */
#include "core/spec/spec_sections.h"

#include <inttypes.h>

#include "base/base.h"
#include "base/glob.h"
#include "base/json.h"

#define KEEP_FILES_BEST   5
#define KEEP_FILES_BYTES  ((uint64_t)20 * 1024 * 1024 * 1024)
#define KEEP_OTHERS_BYTES ((uint64_t)1 << 20)

static void read_path(struct spec_item item, struct artifact_rule *rule)
{
    const char *text = NULL;
    struct err problem = {};
    if (!spec_text(item, &text)) {
        return;
    }
    if (item.node->text_len >= PATH_BYTES_MAX) {
        spec_fail(item, "expected a path of 1 to %d bytes", PATH_BYTES_MAX - 1);
        return;
    }
    if (glob_check(str_from(text), &problem) != ERR_OK) {
        spec_fail(item, "invalid path: %s", problem.msg);
        return;
    }
    rule->path = mem_strdup(text);
}

/* `all`, `last 2` or `best 3`. */
static void read_keep(struct spec_item item, struct artifact_rule *rule)
{
    const char *text = "all";
    char found[SPEC_DESCRIBE_SIZE];
    uint64_t len = 0;
    if (!spec_text(item, &text) || strcmp(text, "all") == 0) {
        return;
    }
    struct str rest = str_from(text);
    struct str word;
    bool last = str_split_next(&rest, ' ', &word) && str_eq_c(word, "last");
    if ((last || str_eq_c(word, "best")) && num_parse_u64(rest, &len) == ERR_OK
        && len > 0 && len <= ARTIFACT_KEEP_MAX) {
        rule->keep = last ? KEEP_LAST : KEEP_BEST;
        rule->keep_len = (uint32_t)len;
        return;
    }
    spec_fail(item,
              "'artifacts.keep' must be all, 'last N' or 'best N' with N from 1 to %d, "
              "not %s",
              ARTIFACT_KEEP_MAX, spec_describe(item.node, found));
}

static void read_rule(struct spec_item item, struct artifact_rule *rule)
{
    if (item.node->kind == YAML_SCALAR) {
        read_path(spec_item(item.r, item.node, "artifacts.path"), rule);
        return;
    }
    struct spec_map map = spec_map(item);
    read_path(spec_need(&map, "path", ", such as 'models/*.pt'"), rule);
    read_keep(spec_key(&map, "keep"), rule);
    spec_map_end(&map);
}

void spec_read_artifacts(struct spec_item item, struct sweep_spec *spec)
{
    if (!spec_list(item, ARTIFACT_RULES_MAX)) {
        return;
    }
    spec->artifacts_len = item.node->len;
    spec->artifacts = mem_alloc_array(item.node->len, sizeof *spec->artifacts);
    for (size_t i = 0; i < item.node->len; i++) {
        read_rule(spec_at(item, item.node->items[i]), &spec->artifacts[i]);
    }
}

/* The trials of `serve`, `score` and `models check` only leave temporary files. */
static bool runs_hidden_command(const struct command_template *command)
{
    return command != NULL && command_words_len(command) > 1
           && strcmp(command_word(command, 0), "winnow") == 0
           && (strcmp(command_word(command, 1), "worker") == 0
               || strcmp(command_word(command, 1), "evaluate") == 0);
}

void spec_read_keep_files(struct spec_item item, struct sweep_spec *spec)
{
    struct keep_files *keep = &spec->keep_files;
    bool is_on = spec->command != NULL && !runs_hidden_command(spec->command);
    /* Without an objective, all trials are equally good. */
    *keep = (struct keep_files){ .best = spec->no_objective ? ARTIFACT_KEEP_MAX
                                                            : KEEP_FILES_BEST,
                                 .bytes = KEEP_FILES_BYTES,
                                 .others_bytes = KEEP_OTHERS_BYTES,
                                 .given = item.node != NULL };
    if (item.node != NULL && item.node->kind == YAML_SCALAR) {
        spec_bool(item, &is_on);
    } else {
        struct spec_map map = spec_map(item);
        spec_u32(spec_key(&map, "best"), 1, ARTIFACT_KEEP_MAX, &keep->best);
        spec_size(spec_key(&map, "size"), &keep->bytes);
        spec_size(spec_key(&map, "others"), &keep->others_bytes);
        spec_map_end(&map);
    }
    keep->best = is_on && keep->bytes > 0 ? keep->best : 0;
    /* In one directory, trials would resume from each other's checkpoints. */
    spec->project.keeps_files =
        (keep->given && keep->best > 0) || spec->run.checkpoint == CHECKPOINT_AUTO;
}

static void print_keep_files(const struct keep_files *keep, struct strbuf *out)
{
    char size[NUM_TEXT_SIZE];
    (void)num_format_size_bytes(keep->bytes, size);
    if (keep->best > 0) {
        strbuf_addf(out, "keep_files: {best: %" PRIu32 ", size: %s", keep->best, size);
        (void)num_format_size_bytes(keep->others_bytes, size);
        if (keep->others_bytes != KEEP_OTHERS_BYTES) {
            strbuf_addf(out, ", others: %s", size);
        }
        strbuf_adds(out, "}\n");
    } else if (keep->bytes == 0) { /* unlike `false`, it keeps no checkpoint */
        strbuf_adds(out, "keep_files: {size: 0B}\n");
    } else {
        strbuf_adds(out, "keep_files: false\n");
    }
}

static void print_rule(const struct artifact_rule *rule, struct strbuf *out)
{
    static const char *const words[KEEP_NR] = { "all", "last", "best" };
    strbuf_adds(out, "{path: ");
    json_emit_str(str_from(rule->path), out);
    strbuf_addf(out, ", keep: %s", words[rule->keep]);
    if (rule->keep != KEEP_ALL) {
        strbuf_addf(out, " %" PRIu32, rule->keep_len);
    }
    strbuf_addc(out, '}');
}

void spec_print_artifacts(const struct sweep_spec *spec, struct strbuf *out)
{
    bool any = false;
    for (size_t i = 0; i < spec->artifacts_len; i++) {
        if (!spec->artifacts[i].implied) {
            strbuf_adds(out, any ? "  - " : "artifacts:\n  - ");
            print_rule(&spec->artifacts[i], out);
            strbuf_addc(out, '\n');
            any = true;
        }
    }
    if (spec->keep_files.given) {
        print_keep_files(&spec->keep_files, out);
    }
}
