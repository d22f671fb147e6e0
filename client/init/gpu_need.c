/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_need.c – decides from a command and its source how many GPUs a trial needs. */
#include "client/init/init.h"

#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "client/init/internal.h"

bool source_uses_gpu(struct str source)
{
    return finds("\\bcuda\\b|\\bgpu_hist\\b|\\btorch\\.accelerator\\b|"
                 "\\b(?:import|from) (?:tensorflow|keras|jax|flax|cupy|lightning|"
                 "pytorch_lightning|transformers|accelerate|deepspeed|fastai)\\b",
                 source);
}

/* A number that is not written out, such as `gpu` or `$N`, may be any. */
static size_t count_processes(struct str text, size_t available)
{
    struct pattern_match match;
    uint64_t count = 1;
    if (find("(?:torchrun|torch\\.distributed\\.|accelerate|deepspeed)(?:(?!\\.py\\b)"
             "(?:.|(?<=\\\\)\\n))*? --(?:nproc(?:[-_]per[-_]node)?|"
             "num[-_]processes|num_gpus)[ =]+[\"']?(?<count>\\d*)",
             text, &match)
        && num_parse_u64(match.groups[0], &count) != ERR_OK) {
        count = available;
    }
    return MIN_OF(MAX_OF(count, 1U), available);
}

size_t command_count_gpus(const char *const *words, size_t len, size_t available)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SOURCE_BYTES_MAX);
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(&text, "%s ", words[i]);
    }
    return count_processes(strbuf_str(&text), available);
}

/* Python is started only to follow the imports of the project's own modules. */
static bool program_uses_gpu(const struct program *program)
{
    AUTO_FREE char *script = program_python_file(program);
    AUTO_STRBUF struct strbuf source = STRBUF_INIT(SOURCE_BYTES_MAX);
    if (script == nullptr || fsx_read_file(script, &source, nullptr) != ERR_OK
        || (!source_uses_gpu(strbuf_str(&source))
            && source_imports_local_module(script, strbuf_str(&source)))) {
        json_decref(program_source(program, "", &source));
    }
    return source_uses_gpu(strbuf_str(&source));
}

size_t infer_gpus(char *const *command, bool is_certain, size_t available)
{
    const struct program program = { .words = command, .len = program_len(command) };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SOURCE_BYTES_MAX);
    for (char *const *word = command; *word != nullptr; word++) {
        strbuf_addf(&text, "%s ", *word);
    }
    bool uses_gpu = is_certain || program_uses_gpu(&program);
    if (str_ends(str_from(command[program.len - 1]), STR_LIT(".sh"))) {
        AUTO_STRBUF struct strbuf shell = STRBUF_INIT(SOURCE_BYTES_MAX / 2);
        IGNORE_ERR(fsx_read_file(command[program.len - 1], &shell, nullptr),
                   "then only the command counts");
        strbuf_addf(&text, "\n%s", strbuf_cstr(&shell));
    }
    /* Shell text may run several scripts. */
    AUTO_COMPILED struct pattern *scripts =
        find_compile("(?<=\\s)(?:-m +[\\w.]+|[\\w./-]+\\.py)(?=[\\s;]|$)");
    for (struct pattern_match match = {};
         !uses_gpu && find_next(scripts, strbuf_str(&text), &match);) {
        bool is_module = str_at(match.whole, 0) == '-';
        struct str name = str_trim(str_sub(match.whole, is_module ? 2 : 0, SIZE_MAX));
        AUTO_FREE char *word = mem_strndup(name.ptr, name.len);
        char *const words[] = { unconst("python3"), is_module ? unconst("-m") : word,
                                is_module ? word : nullptr, nullptr };
        uses_gpu = strcmp(word, command[program.len - 1]) != 0
                   && program_uses_gpu(
                       &(struct program){ .words = words, .len = is_module ? 3 : 2 });
    }
    return uses_gpu ? count_processes(strbuf_str(&text), available) : 0;
}
