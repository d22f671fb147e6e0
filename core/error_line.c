/* SPDX-License-Identifier: Apache-2.0 */
/* error_line.c – skips the stack traces and trailers that common languages print after
 * an error. */
#include "core/error_line.h"

#include "base/minmax.h"
#include "base/printable.h"

/* Lines that begin so, after their blanks. */
static const char *const beginnings[] = {
    "winnow: ",
    "Execution halted",           /* R … */
    "Calls: ",                    /* … and what led to it */
    "Node.js v",                  /* Node */
    "note: run with `RUST_BACK",  /* Rust */
    "Stacktrace:",                /* Julia */
    "in expression starting at ", /* Julia */
    "Set the environment variable HYDRA_FULL_ERROR",
    "To append to your config use ", /* Hydra */
    "full_key: ",                    /* OmegaConf */
    "reference_type=",
    "object_type=",
    "wandb: ",
    "CUDA kernel errors might be ", /* PyTorch's hints after a GPU error … */
    "HIP kernel errors might be ",
    "For debugging consider passing ",
    "For more detailed error information, run with CUDA",
    "Compile with `TORCH_USE_",
    "Device-side assertion",
    "GPU device may be out of range",
    "Search for `cuda",
    "Search for `hip",
    "Exception raised from ", /* … and its C++ stack */
    "frame #",
};
/* Likewise, where blanks stand before them: places in the source. */
static const char *const places[] = { "at ", "from ", "File \"", "@ ", "..." };

static bool begins_with_one(struct str line, const char *const *texts, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (str_starts(line, str_from(texts[i]))) {
            return true;
        }
    }
    return false;
}

/* Letters of any script, or digits: not a rule, a brace or marks below a line. */
static bool has_word(struct str line)
{
    for (size_t i = 0; i < line.len; i++) {
        unsigned char c = (unsigned char)line.ptr[i];
        bool is_word = (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z')
                       || (c >= 'a' && c <= 'z') || c >= 0x80;
        if (is_word) {
            return true;
        }
    }
    return false;
}

static bool is_reason(struct str line)
{
    struct str text = str_trim(line);
    bool is_indented = text.len > 0 && text.ptr != line.ptr;
    return has_word(text) && !begins_with_one(text, beginnings, ARRAY_LEN(beginnings))
           && !(is_indented && begins_with_one(text, places, ARRAY_LEN(places)))
           /* torchrun stops the other ranks, and NCCL warns as they exit. */
           && !str_contains(text, " closing signal SIG")
           && !str_contains(text, "destroy_process_group() was not called")
           && !str_contains(text, "process group has NOT been destroyed");
}

/* torch.distributed starts each line of a traceback with "[rank0]: ". */
static struct str without_rank(struct str line)
{
    size_t end = str_find(line, STR_LIT("]:"));
    if (!str_starts(line, STR_LIT("[rank")) || end == line.len) {
        return line;
    }
    return str_sub(line, end + (str_at(line, end + 2) == ' ' ? 3 : 2), line.len);
}

/* torchrun follows a worker's error with its own traceback and a summary. That is the
 * only cause of a worker killed by a signal, except for SIGABRT. */
static struct str without_torchrun(struct str text)
{
    struct str rest = text;
    size_t end = text.len;
    for (struct str line; str_split_next(&rest, '\n', &line);) {
        if (str_contains(line, "failed (exitcode: ")
            && str_contains(line, ") local_rank: ")) {
            bool is_killed = str_contains(line, "(exitcode: -")
                             && !str_contains(line, "(exitcode: -6)");
            end = is_killed ? text.len : (size_t)(line.ptr - text.ptr);
        }
    }
    return str_sub(text, 0, end);
}

static void add_beginning(struct str line, struct strbuf *out)
{
    size_t len = MIN_OF(line.len, ERROR_LINE_BYTES_MAX);
    while (len < line.len && len > 0 && ((unsigned char)line.ptr[len] & 0xc0) == 0x80) {
        len--; /* not within a character */
    }
    printable_add(str_sub(line, 0, len), "", out);
    strbuf_adds(out, len < line.len ? "…" : "");
}

/* Hydra follows an error with lists: a heading, and items that are indented. Returns
 * the text before those that end it. */
static struct str without_lists(struct str text)
{
    static const char *const headings[] = { "Available options in '",
                                            "Config search path:" };
    struct str rest = text;
    struct str line = {};
    size_t end = text.len;
    while (str_split_next(&rest, '\n', &line)) {
        struct str trimmed = str_trim(line);
        if (begins_with_one(line, headings, ARRAY_LEN(headings))) {
            end = end < text.len ? end : (size_t)(line.ptr - text.ptr);
        } else if (trimmed.ptr == line.ptr && is_reason(line)) {
            end = text.len;
        }
    }
    return str_sub(text, 0, end);
}

void error_line(struct str output, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf plain = STRBUF_INIT(output.len * 4 + 64);
    printable_add_plain(output, &plain);
    struct str rest = without_lists(without_torchrun(strbuf_str(&plain)));
    while (rest.len > 0) {
        size_t begin = rest.len;
        while (begin > 0 && rest.ptr[begin - 1] != '\n') {
            begin--;
        }
        struct str line = without_rank(str_sub(rest, begin, rest.len));
        if (is_reason(line)) {
            add_beginning(str_trim(line), out);
            return;
        }
        rest = str_sub(rest, 0, begin > 0 ? begin - 1 : 0);
    }
}
