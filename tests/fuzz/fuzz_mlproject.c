/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_mlproject.c – any bytes as an MLproject file beside a fixed sweep: an error with
 * a position, or a command that expands. */
#include "base/assert.h"
#include "base/limits.h"
#include "core/spec/environment.h"
#include "core/spec/requirements.h"
#include "core/spec/sweep_spec.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static enum err_code
no_suggest(const struct suggest_request *, double *, uint64_t *, struct err *err)
{
    return err_set(err, ERR_NOTFOUND, "none");
}

static const struct sampler_ops stub = { .name = "random", .suggest = no_suggest };
static const struct sampler_ops *const stubs[] = { &stub };
static const struct sampler_registry registry = { .ops = stubs, .len = 1 };

static const char sweep[] = "sweep: 1\nname: f\nproject: {path: .}\n"
                            "objective: {metric: m}\n"
                            "space:\n  x: {float: [0, 1]}\n"
                            "  y: {int: [1, 2], when: x > 0.5}\n"
                            "budget: {trials: 1}\n";

/* The same bytes as the files that an MLproject file names. */
static void read_environment(const char *text, size_t len)
{
    struct env_python python = {};
    struct err err = {};
    struct strbuf line = STRBUF_INIT(LINE_BYTES_MAX);
    struct str rest = str_from_n(text, len);
    if (env_parse_python(text, len, "m", &python, &err) != ERR_OK) {
        ASSERT(strncmp(err.msg, "m:", 2) == 0);
    }
    env_python_fini(&python);
    IGNORE_ERR(env_parse_conda(text, len, "m", NULL, &err), "any answer will do");
    while (requirement_next(&rest, &line)) {
        struct requirement found = requirement_read(strbuf_str(&line));
        ASSERT(found.path.len + found.rest.len <= line.len);
    }
    strbuf_fini(&line);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct sweep_spec_input input = {
        .text = sweep,
        .text_len = strlen(sweep),
        .source = "f",
        .mlproject = (const char *)data,
        .mlproject_len = size,
        .mlproject_source = "m",
        .samplers = &registry,
    };
    struct sweep_spec *spec = NULL;
    struct err err = {};
    if (size > 0) {
        read_environment((const char *)data, size);
    }
    if (size == 0 || sweep_spec_parse(&input, &spec, &err) != ERR_OK) {
        ASSERT(size == 0 || strncmp(err.msg, "m:", 2) == 0);
        return 0;
    }
    for (size_t i = 0; i < 2; i++) {
        double x[] = { i == 0 ? 0.25 : 0.75, 1.0 };
        struct argv argv = {};
        space_prune(spec->space, x);
        if (command_expand(spec->command, spec->space, x, NULL, &argv, NULL)
            == ERR_OK) {
            ASSERT(argv.len > 0);
            argv_fini(&argv);
        }
    }
    sweep_spec_destroy(spec);
    return 0;
}
