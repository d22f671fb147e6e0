/* SPDX-License-Identifier: Apache-2.0 */
/* pool_program.c – runs `PROGRAM describe`, and parses its lines. */
#include "coordinator/pool_program.h"

#include "base/sys/command.h"
#include "base/sys/fsx.h"

#define DESCRIBE_MS 10000

char *pool_programs(void)
{
    /* Of an installation, of the portable archive, and where it was built. */
    static const char *const places[] = { "../share/winnow/pools", "share/winnow/pools",
                                          "pools" };
    AUTO_FREE char *exe = NULL;
    if (fsx_real_path("/proc/self/exe", &exe, NULL) != ERR_OK) {
        return NULL;
    }
    *strrchr(exe, '/') = '\0';
    for (size_t i = 0; i < ARRAY_LEN(places); i++) {
        AUTO_FREE char *path = fsx_path_join(exe, places[i]);
        if (fsx_exists(path)) {
            return mem_take(&path);
        }
    }
    return NULL;
}

static unsigned read_features(struct str words)
{
    static const struct {
        const char *name;
        enum pool_feature feature;
    } all[] = { { "shared_files", POOL_SHARES_FILES },
                { "exclude", POOL_EXCLUDES_NODES },
                { "coordinator", POOL_RUNS_COORDINATOR },
                { "default_time", POOL_HAS_DEFAULT_TIME },
                { "check", POOL_CHECKS_REQUESTS },
                { "steps", POOL_RUNS_STEPS },
                { "secrets", POOL_SENDS_SECRETS },
                { "whole_nodes", POOL_FILLS_NODES } };
    unsigned features = POOL_IS_DESCRIBED;
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        features |=
            str_list_has(words, ' ', all[i].name) ? (unsigned)all[i].feature : 0;
    }
    return features;
}

static char *next_field(struct str *rest)
{
    struct str field = { .len = 0 };
    IGNORE_ERR(str_split_next(rest, '\t', &field), "then it is empty");
    return mem_strndup(field.ptr, field.len);
}

static struct kept_directory read_kept(struct str fields)
{
    struct kept_directory kept = { .job = next_field(&fields) };
    AUTO_FREE char *state = next_field(&fields);
    kept.is_undelivered = strcmp(state, "undelivered") == 0;
    kept.is_running = strcmp(state, "runs") == 0;
    kept.sweeps = next_field(&fields);
    kept.place = next_field(&fields);
    return kept;
}

static void read_line(struct str line, struct pool_description *out)
{
    struct str key = str_sub(line, 0, str_chr(line, ' '));
    struct str value = str_sub(line, key.len + (key.len < line.len), line.len);
    if (str_eq_c(key, "features")) {
        out->features = read_features(value);
    } else if (str_eq_c(key, "missing") && out->missing == NULL) {
        out->missing = mem_strndup(value.ptr, value.len);
    } else if (str_eq_c(key, "gpu_request") && out->gpu_request == NULL) {
        out->gpu_request = mem_strndup(value.ptr, value.len);
    } else if (str_eq_c(key, "warning") && out->warning == NULL) {
        out->warning = mem_strndup(value.ptr, value.len);
    } else if (str_eq_c(key, "kept")) {
        vec_push(&out->kept, read_kept(value));
    } else if (str_eq_c(key, "coordinator_arg")) {
        vec_push(&out->coordinator_args, mem_strndup(value.ptr, value.len));
    }
}

char *pool_program_path(const struct pool_spec *pool, const char *directory)
{
    AUTO_FREE char *programs = pool_programs();
    return fsx_path_join(
        text_or(strchr(pool->kind, '/') != NULL ? directory : programs, "."),
        pool->kind);
}

struct pool_description pool_describe(const struct pool_spec *pool,
                                      const char *directory)
{
    struct pool_description out = { .features = pool_features_by_name(pool->kind) };
    AUTO_FREE char *path = pool_program_path(pool, directory);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(POOL_OPTION_BYTES_MAX);
    const char *argv[POOL_ARGS_MAX + 3] = { path, "describe" };
    for (size_t i = 0; i < pool->args_len; i++) {
        argv[2 + i] = pool->args[i];
    }
    VEC(char *) options = {};
    for (size_t i = 0; i < pool->options_len; i++) {
        vec_push(&options, pool_option_variable(&pool->options[i]));
    }
    vec_push(&options, NULL);
    const struct command command = { argv, (const char *const *)options.ptr,
                                     .timeout_ms = DESCRIBE_MS };
    struct err err = {};
    enum err_code code = command_run(&command, &text, &err);
    vec_destroy_all(&options, mem_free);
    if (code == ERR_OK) {
        struct str rest = strbuf_str(&text);
        for (struct str line; str_split_next(&rest, '\n', &line);) {
            read_line(line, &out);
        }
    } else if (!fsx_exists(path)) {
        out.missing = mem_take(&path);
    }
    for (size_t i = 0; (out.features & POOL_IS_DESCRIBED) == 0 && i < pool->args_len;
         i++) {
        vec_push(&out.coordinator_args, mem_strdup(pool->args[i]));
    }
    return out;
}

void pool_description_fini(struct pool_description *description)
{
    mem_free(description->missing);
    mem_free(description->gpu_request);
    mem_free(description->warning);
    for (size_t i = 0; i < description->kept.len; i++) {
        mem_free(description->kept.ptr[i].job);
        mem_free(description->kept.ptr[i].sweeps);
    }
    vec_free_members(&description->kept, place);
    vec_destroy_all(&description->coordinator_args, mem_free);
}

bool pool_program_has(const struct pool_spec *pool, enum pool_feature feature)
{
    AUTO_POOL_DESCRIPTION struct pool_description description =
        pool_describe(pool, NULL);
    return (description.features & feature) != 0;
}

struct kept_work pool_text_kept_work(const char *text)
{
    struct kept_work work = {};
    AUTO_POOL_SPEC struct pool_spec *spec = NULL;
    if (text == NULL || pool_spec_parse(text, "--pool", &spec, NULL) != ERR_OK) {
        return work;
    }
    AUTO_POOL_DESCRIPTION struct pool_description program = pool_describe(spec, NULL);
    for (size_t i = 0; i < program.kept.len; i++) {
        work.undelivered += program.kept.ptr[i].is_undelivered;
        work.running += program.kept.ptr[i].is_running;
    }
    return work;
}

bool pool_text_runs_steps(const char *text)
{
    AUTO_POOL_SPEC struct pool_spec *spec = NULL;
    return text != NULL && pool_spec_parse(text, "--pool", &spec, NULL) == ERR_OK
           && pool_program_has(spec, POOL_RUNS_STEPS);
}
