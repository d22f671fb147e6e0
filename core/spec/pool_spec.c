/* SPDX-License-Identifier: Apache-2.0 */
/* pool_spec.c – parses and prints a pool's settings, with their defaults. */
#include "core/spec/pool_spec.h"

#include <ctype.h>

#include "base/ascii.h"
#include "base/json.h"
#include "base/minmax.h"
#include "base/times.h"
#include "base/walltime.h"
#include "core/gpu_share.h"
#include "core/spec/spec_sections.h"

#define MAX_JOBS_DEFAULT 20u
#define IDLE_MS_DEFAULT  ((int64_t)30 * MS_PER_S)

/* The kinds that winnow has programs for, and the keys that only they have. */
static const struct {
    const char *kind;
    bool whole; /* a job is a whole machine, all of which its agent offers */
    const char *keys[5];
} kinds[] = { { "slurm", false, { "partition" } },
              { "kubernetes",
                false,
                { "image", "namespace", "secrets", "context", "max_offline" } },
              { "ssh", true, { "hosts" } },
              { "ray", false, { "address" } },
              { "pbs", false, { "queue" } },
              { "lsf", false, { "queue" } },
              { "sge", false, { "queue", "pe", "memory_resource", "gpu_resource" } },
              { "htcondor", false, { NULL } },
              { "srun", true, { NULL } } };

static size_t kind_index(const char *kind)
{
    size_t i = 0;
    while (i < ARRAY_LEN(kinds) && strcmp(kinds[i].kind, kind) != 0) {
        i++;
    }
    return i;
}

/* A program of the site's own is named by its path. */
static bool read_kind(struct spec_item item, struct pool_spec *spec)
{
    const char *text = NULL;
    const char *names[ARRAY_LEN(kinds)];
    if (!spec_text(item, &text)) {
        return false;
    }
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        names[i] = kinds[i].kind;
    }
    if (kind_index(text) == ARRAY_LEN(kinds) && strchr(text, '/') == NULL) {
        return spec_unknown(item, "kind of pool", names, ARRAY_LEN(names));
    }
    spec->kind = mem_strdup(text);
    return true;
}

/* Names stand on command lines and in tables. One that is not given is that of the
 * kind. */
static void
read_name(struct spec_item item, struct spec_item kind, struct pool_spec *spec)
{
    const char *text = NULL;
    if (!spec_text(item, &text)) {
        text = text_base_name(spec->kind);
    }
    size_t len = strlen(text);
    bool good = len > 0 && len <= NAME_BYTES_MAX;
    for (size_t i = 0; i < len; i++) {
        good = good && (isalnum((unsigned char)text[i]) || strchr("-_.", text[i]));
    }
    if (!good) {
        spec_fail(item.node != NULL ? item : kind,
                  "a pool name may contain only letters, digits, '-', '_' and '.'%s",
                  item.node != NULL ? "" : "; give the pool a 'name'");
    }
    spec->name = mem_strdup(text);
}

static void read_args(struct spec_item item, struct pool_spec *spec)
{
    const char *text = NULL;
    if (item.node == NULL || !spec_list(item, POOL_ARGS_MAX)) {
        return;
    }
    spec->args = mem_alloc_array(item.node->len, sizeof *spec->args);
    for (size_t i = 0; i < item.node->len; i++) {
        if (spec_text(spec_at(item, item.node->items[i]), &text)) {
            spec->args[spec->args_len++] = mem_strdup(text);
        }
    }
}

/* One text, or a list of them: `hosts: [a, b]` is as good as `hosts: a,b`. */
static char *read_words(struct spec_item item)
{
    const char *text = NULL;
    if (item.node->kind != YAML_SEQ) {
        return spec_text(item, &text) ? mem_strdup(text) : NULL;
    }
    AUTO_STRBUF struct strbuf all = STRBUF_INIT(POOL_OPTION_BYTES_MAX);
    for (size_t i = 0; i < item.node->len; i++) {
        if (spec_text(spec_at(item, item.node->items[i]), &text)) {
            strbuf_addf(&all, "%s%s", i > 0 ? "," : "", text);
        }
    }
    if (all.toobig) {
        spec_fail(item, "the list is longer than %d bytes", POOL_OPTION_BYTES_MAX);
    }
    return mem_strdup(strbuf_cstr(&all));
}

/* In capital letters, as a part of a variable's name; false: it cannot be one. */
static bool raise_name(char *name)
{
    bool good = true;
    for (char *c = name; *c != '\0'; c++) {
        good = good && (isalnum((unsigned char)*c) || *c == '_');
        *c = ascii_upper(*c);
    }
    return good;
}

static void add_option(struct pool_spec *spec, const char *name, struct spec_item item)
{
    struct pool_option option = { .name = mem_strdup(name), .value = read_words(item) };
    if (!raise_name(option.name)) {
        spec_fail(item, "an option name may contain only letters, digits and '_'");
    }
    spec->options[spec->options_len++] = option;
}

#define KIND_KEYS_MAX (ARRAY_LEN(kinds) * ARRAY_LEN(kinds[0].keys))

/* Those of one kind, or beyond the last kind those of all. Returns their number. */
static size_t list_keys(size_t kind, const char **out)
{
    size_t len = 0;
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        for (size_t k = 0; k < ARRAY_LEN(kinds[i].keys) && kinds[i].keys[k] != NULL;
             k++) {
            if ((kind == i || kind == ARRAY_LEN(kinds))
                && !text_is_one_of(kinds[i].keys[k], out, len)) {
                out[len++] = kinds[i].keys[k];
            }
        }
    }
    return len;
}

/* A built-in kind accepts only its own keys. A custom one, which may be a copy of any,
 * accepts all of them, and `options`. */
static void read_options(struct spec_map *map, struct pool_spec *spec)
{
    size_t kind = kind_index(spec->kind);
    bool is_custom = kind == ARRAY_LEN(kinds);
    struct spec_item options =
        is_custom ? spec_key(map, "options") : (struct spec_item){ .node = NULL };
    const struct yaml_node *own =
        options.node != NULL ? spec_map(options).item.node : NULL;
    spec->options = mem_alloc_array(KIND_KEYS_MAX + (own != NULL ? own->len : 0),
                                    sizeof *spec->options);
    const char *keys[KIND_KEYS_MAX] = { NULL };
    for (size_t i = 0, len = list_keys(kind, keys); i < len; i++) {
        struct spec_item item = spec_key(map, keys[i]);
        if (item.node != NULL) {
            add_option(spec, keys[i], item);
        }
    }
    for (size_t i = 0; own != NULL && i < own->len; i++) {
        add_option(spec, own->keys[i]->text, spec_at(options, own->items[i]));
    }
}

char *pool_option_variable(const struct pool_option *option)
{
    return mem_printf("WINNOW_POOL_%s=%s", option->name, option->value);
}

/* Of `a,b:4`: five. More jobs than that would only be refused. */
static uint32_t places_at(const char *hosts)
{
    struct str rest = str_from(hosts);
    struct str host = {};
    uint64_t places = 0;
    while (str_split_next(&rest, ',', &host)) {
        uint64_t at_host = 1;
        if (str_starts(host, STR_LIT("ssh://"))) { /* skip to its port */
            host = str_sub(host, strlen("ssh://"), host.len);
            size_t bracket = str_chr(host, ']');
            host = str_sub(host, bracket < host.len ? bracket : 0, host.len);
            host = str_sub(host, str_chr(host, ':') + 1, host.len);
        }
        size_t colon = str_chr(host, ':');
        if (colon < host.len) {
            IGNORE_ERR(num_parse_u64(str_sub(host, colon + 1, host.len), &at_host),
                       "the site says what is wrong with it");
        }
        places += at_host;
    }
    return places > 0 && places < POOL_JOBS_MAX ? (uint32_t)places : POOL_JOBS_MAX;
}

static void bound_by_hosts(struct pool_spec *spec)
{
    for (size_t i = 0; i < spec->options_len; i++) {
        if (strcmp(spec->options[i].name, "HOSTS") == 0) {
            uint32_t places = places_at(spec->options[i].value);
            spec->max_jobs = MIN_OF(spec->max_jobs, places);
        }
    }
}

static void set_defaults_of_kind(struct pool_spec *spec)
{
    size_t i = kind_index(spec->kind);
    spec->slots = i < ARRAY_LEN(kinds) && kinds[i].whole ? 0 : 1;
    spec->max_jobs = (pool_features_by_name(spec->kind) & POOL_RUNS_STEPS) != 0
                         ? POOL_JOBS_MAX
                         : MAX_JOBS_DEFAULT;
}

static void read_time(struct spec_item item, struct pool_spec *spec)
{
    if (item.node != NULL && item.node->kind == YAML_SCALAR) {
        spec->time_ms = walltime_ms(str_from(item.node->text));
    }
    if (spec->time_ms == 0) {
        spec_duration(item, &spec->time_ms);
    }
}

static void read_map(struct spec_item item, struct pool_spec *spec)
{
    const char *before = NULL;
    struct spec_map map = spec_map(item);
    struct spec_item kind = spec_need(&map, "kind", ", such as 'kind: slurm'");
    if (!read_kind(kind, spec)) {
        return;
    }
    read_name(spec_key(&map, "name"), kind, spec);
    set_defaults_of_kind(spec);
    spec_u32(spec_key(&map, "max_jobs"), 1, POOL_JOBS_MAX, &spec->max_jobs);
    spec_u32(spec_key(&map, "max_waiting"), 1, POOL_JOBS_MAX, &spec->max_waiting);
    spec_u32(spec_key(&map, "slots"), 0, SLOTS_PER_AGENT_MAX, &spec->slots);
    read_time(spec_key(&map, "time"), spec);
    spec_duration(spec_key(&map, "lead_time"), &spec->lead_ms);
    spec_duration(spec_key(&map, "idle"), &spec->idle_ms);
    if (spec_text(spec_key(&map, "before"), &before)) {
        spec->before = mem_strdup(before);
    }
    read_args(spec_key(&map, "args"), spec);
    read_options(&map, spec);
    bound_by_hosts(spec);
    spec_map_end(&map);
}

const char *pool_spec_nearest_key(struct str name)
{
    static const char *const common[] = { "kind",   "name", "max_jobs",  "max_waiting",
                                          "slots",  "time", "lead_time", "idle",
                                          "before", "args", "options" };
    const char *keys[ARRAY_LEN(common) + KIND_KEYS_MAX] = { NULL };
    memcpy(keys, common, sizeof common);
    size_t len =
        ARRAY_LEN(common) + list_keys(ARRAY_LEN(kinds), keys + ARRAY_LEN(common));
    return str_nearest(name, keys, len);
}

struct pool_spec *pool_spec_read(struct spec_item item)
{
    struct pool_spec *spec = mem_alloc(sizeof *spec);
    size_t faults = item.r->faults->len;
    spec->idle_ms = IDLE_MS_DEFAULT;
    if (item.node->kind != YAML_SCALAR) {
        read_map(item, spec);
    } else if (read_kind(item, spec)) {
        set_defaults_of_kind(spec);
        read_name(spec_at(item, NULL), item, spec);
    }
    if (item.r->faults->len > faults) {
        pool_spec_destroy(spec);
        return NULL;
    }
    return spec;
}

enum err_code pool_spec_parse(const char *text,
                              const char *source,
                              struct pool_spec **out,
                              struct err *err)
{
    AUTO_YAML struct yaml_node *root = NULL;
    enum err_code code = yaml_parse(text, strlen(text), source, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = source,
                                   .text = str_from(text),
                                   .faults = &faults };
    *out = pool_spec_read(spec_item(&r, root, "pool"));
    return spec_faults_first(&faults, err);
}

void spec_read_pools(struct spec_item item, struct sweep_spec *spec)
{
    if (item.node == NULL) {
        return;
    }
    bool one = item.node->kind != YAML_SEQ;
    if (!one && !spec_list(item, POOLS_MAX)) {
        return;
    }
    size_t len = one ? 1 : item.node->len;
    spec->pools = mem_alloc_array(len, sizeof(void *));
    for (size_t i = 0; i < len; i++) {
        struct spec_item given = one ? item : spec_at(item, item.node->items[i]);
        struct pool_spec *pool = pool_spec_read(given);
        for (size_t k = 0; pool != NULL && k < spec->pools_len; k++) {
            if (strcmp(spec->pools[k]->name, pool->name) == 0) {
                spec_fail(
                    given,
                    "two pools are called '%s'; give one of them a different 'name'",
                    pool->name);
            }
        }
        if (pool != NULL) {
            spec->pools[spec->pools_len++] = pool;
        }
    }
}

static void put_text(const char *key, const char *text, struct strbuf *out)
{
    strbuf_addf(out, ", %s: ", key);
    json_emit_str(str_from(text), out);
}

static void put_option(const struct pool_option *option, struct strbuf *out)
{
    for (const char *c = option->name; *c != '\0'; c++) {
        strbuf_addc(out, ascii_lower(*c));
    }
    strbuf_adds(out, ": ");
    json_emit_str(str_from(option->value), out);
}

static void put_options(const struct pool_spec *spec, struct strbuf *out)
{
    bool own = kind_index(spec->kind) == ARRAY_LEN(kinds);
    for (size_t i = 0; i < spec->options_len; i++) {
        strbuf_adds(out, own && i == 0 ? ", options: {" : ", ");
        put_option(&spec->options[i], out);
    }
    strbuf_adds(out, own && spec->options_len > 0 ? "}" : "");
}

void pool_spec_print(const struct pool_spec *spec, struct strbuf *out)
{
    strbuf_adds(out, "{kind: ");
    json_emit_str(str_from(spec->kind), out);
    put_text("name", spec->name, out);
    strbuf_addf(out, ", max_jobs: %u, slots: %u", spec->max_jobs, spec->slots);
    if (spec->max_waiting > 0) {
        strbuf_addf(out, ", max_waiting: %u", spec->max_waiting);
    }
    if (spec->time_ms > 0) {
        strbuf_addf(out, ", time: %lldms", (long long)spec->time_ms);
    }
    if (spec->lead_ms > 0) {
        strbuf_addf(out, ", lead_time: %lldms", (long long)spec->lead_ms);
    }
    strbuf_addf(out, ", idle: %lldms", (long long)spec->idle_ms);
    if (spec->before != NULL) {
        put_text("before", spec->before, out);
    }
    for (size_t i = 0; i < spec->args_len; i++) {
        strbuf_adds(out, i == 0 ? ", args: [" : ", ");
        json_emit_str(str_from(spec->args[i]), out);
    }
    strbuf_adds(out, spec->args_len > 0 ? "]" : "");
    put_options(spec, out);
    strbuf_adds(out, "}");
}

void spec_print_pools(const struct sweep_spec *spec, struct strbuf *out)
{
    strbuf_adds(out, spec->pools_len > 0 ? "pools:\n" : "");
    for (size_t i = 0; i < spec->pools_len; i++) {
        strbuf_adds(out, "  - ");
        pool_spec_print(spec->pools[i], out);
        strbuf_adds(out, "\n");
    }
}

char *pool_idle_gpus(uint32_t job_gpus,
                     uint32_t slots,
                     uint32_t trial_gpus,
                     uint32_t gpu_share)
{
    gpu_share = gpu_fixed_share(gpu_share);
    uint32_t used = (uint32_t)gpu_devices_for(slots, trial_gpus, gpu_share);
    uint32_t per_device = GPU_PARTS / gpu_parts(gpu_share);
    if (slots == 1 && per_device > 1) {
        return mem_printf(
            "it runs one trial at a time where %u could share a GPU: raise --slots",
            per_device);
    }
    if (used >= job_gpus) {
        return NULL;
    }
    if (trial_gpus == 0) {
        return mem_strdup("trials see no GPU unless the sweep file requests one: add "
                          "run: {resources: {gpus: 1}}");
    }
    return mem_printf(
        "trials use only %u of the %u: raise --slots or run.resources.gpus", used,
        job_gpus);
}

void pool_spec_destroy(struct pool_spec *spec)
{
    if (spec == NULL) {
        return;
    }
    for (size_t i = 0; i < spec->args_len; i++) {
        mem_free(spec->args[i]);
    }
    for (size_t i = 0; i < spec->options_len; i++) {
        mem_free(spec->options[i].name);
        mem_free(spec->options[i].value);
    }
    mem_free(spec->args);
    mem_free(spec->options);
    mem_free(spec->name);
    mem_free(spec->kind);
    mem_free(spec->before);
    mem_free(spec);
}

void pool_spec_cleanup(struct pool_spec **spec)
{
    pool_spec_destroy(*spec);
}

unsigned pool_features_by_name(const char *kind)
{
    const char *name = text_base_name(kind);
    return (str_list_has(STR_LIT("slurm srun pbs lsf"), ' ', name) ? POOL_SHARES_FILES
                                                                   : 0u)
           | (str_list_has(STR_LIT("slurm srun lsf"), ' ', name) ? POOL_EXCLUDES_NODES
                                                                 : 0u)
           | (strcmp(kind, "srun") == 0 ? POOL_RUNS_STEPS : 0u);
}
