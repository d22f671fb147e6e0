/* SPDX-License-Identifier: Apache-2.0 */
/* test_pool_spec.c – reading and printing pools, alone and in a sweep's file. */
#include <string.h>

#include "base/mem.h"
#include "base/rng.h"
#include "core/spec/pool_spec.h"
#include "tests/lib/test.h"
#include "tests/unit/core/spec_rig.h"

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: ./t {x}\nobjective: {metric: loss}\n"                 \
    "space:\n  x: {float: [0, 1]}\nbudget: {trials: 10}\n"

static struct pool_spec *must(const char *text)
{
    struct pool_spec *spec = NULL;
    struct err err = {};
    assert_ok(pool_spec_parse(text, "pool", &spec, &err), &err);
    return spec;
}

static char *print(const struct pool_spec *spec)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1u << 20);
    pool_spec_print(spec, &text);
    return strbuf_take(&text);
}

/* What a text is with all defaults; printed and read again it is the same. */
static void test_what_is_meant(void **)
{
    static const struct {
        const char *text, *printed;
    } table[] = {
        { "slurm", "{kind: \"slurm\", name: \"slurm\", max_jobs: 20, slots: 1, "
                   "idle: 30000ms}" },
        { "{kind: ssh, hosts: [a, 'b:22']}", "{kind: \"ssh\", name: \"ssh\", max_jobs: "
                                             "20, slots: 0, idle: 30000ms, hosts: "
                                             "\"a,b:22\"}" },
        { "{kind: pbs, time: 4:00:00}", "{kind: \"pbs\", name: \"pbs\", max_jobs: 20, "
                                        "slots: 1, time: 14400000ms, idle: 30000ms}" },
        { "{kind: pbs, time: 1-12:00:01}",
          "{kind: \"pbs\", name: \"pbs\", max_jobs: 20, slots: 1, time: 129601000ms, "
          "idle: 30000ms}" },
        { "{kind: pbs, time: 1-12:30}", "{kind: \"pbs\", name: \"pbs\", max_jobs: 20, "
                                        "slots: 1, time: 131400000ms, idle: 30000ms}" },
        { "{kind: pbs, time: 2-0}", "{kind: \"pbs\", name: \"pbs\", max_jobs: 20, "
                                    "slots: 1, time: 172800000ms, idle: 30000ms}" },
        { "{kind: slurm, name: gpu, max_jobs: 4, slots: 2, time: 4h, idle: 2m, "
          "partition: long, before: \"module load a\\nmodule load b\", args: [--qos=x, "
          "7]}",
          "{kind: \"slurm\", name: \"gpu\", max_jobs: 4, slots: 2, time: 14400000ms, "
          "idle: 120000ms, before: \"module load a\\nmodule load b\", args: "
          "[\"--qos=x\", "
          "\"7\"], partition: \"long\"}" },
        { "./sites/our_site.sh", "{kind: \"./sites/our_site.sh\", name: "
                                 "\"our_site.sh\", max_jobs: 20, slots: 1, "
                                 "idle: 30000ms}" },
        { "{kind: /opt/site, options: {queue: short, Zone: 3}}",
          "{kind: \"/opt/site\", name: \"site\", max_jobs: 20, slots: 1, idle: "
          "30000ms, "
          "options: {queue: \"short\", zone: \"3\"}}" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        AUTO_POOL_SPEC struct pool_spec *spec = must(table[i].text);
        AUTO_FREE char *printed = print(spec);
        assert_string_equal(printed, table[i].printed);
        AUTO_POOL_SPEC struct pool_spec *again = must(printed);
        AUTO_FREE char *twice = print(again);
        assert_string_equal(twice, printed);
    }
}

static void test_what_is_wrong(void **)
{
    static const struct {
        const char *text, *says;
    } table[] = {
        { "slrum", "did you mean 'slurm'?" },
        { "{kind: kubernets}", "did you mean 'kubernetes'?" },
        { "{max_jobs: 3}", "'pool.kind' is missing, such as 'kind: slurm'" },
        { "{kind: slurm, partitoin: x}", "did you mean 'partition'?" },
        { "{kind: slurm, max_job: 3}", "did you mean 'max_jobs'?" },
        { "{kind: pbs, partition: x}", "partition" },
        { "{kind: slurm, max_jobs: 0}", "max_jobs" },
        { "{kind: slurm, time: 5}", "time" },
        { "{kind: slurm, time: 4:00}", "time" },
        { "{kind: slurm, time: 0:00:00}", "time" },
        { "{kind: slurm, time: 1:2:3:4}", "time" },
        { "{kind: slurm, time: 1-}", "time" },
        { "{kind: slurm, time: 1-:2}", "time" },
        { "{kind: slurm, name: 'a b'}", "a pool name may contain only letters" },
        { "{kind: slurm, args: --x}", "args" },
        { "'./our site'", "; give the pool a 'name'" },
        { "{kind: './our site'}", "; give the pool a 'name'" },
        { "{kind: ./site, options: [x]}", "options" },
        { "{kind: ./site, options: {'a b': 1}}", "letters, digits and '_'" },
        { "{kind: ssh, hosts: {a: b}}", "hosts" },
        { "[slurm]", "a list" },
        { "{kind: }", "kind" },
        { "{", "" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct pool_spec *spec = NULL;
        struct err err = {};
        if (pool_spec_parse(table[i].text, "pool", &spec, &err) == ERR_OK
            || strstr(err.msg, table[i].says) == NULL) {
            fail_msg("%s: %s", table[i].text, err.msg);
        }
        assert_null(spec);
    }
}

/* ---- any pool, printed and read ---- */

static void
put_word(struct rng *rng, const char *letters, size_t most, struct strbuf *out)
{
    size_t len = 1 + (size_t)rng_below(rng, most);
    for (size_t i = 0; i < len; i++) {
        strbuf_addc(out, letters[rng_below(rng, strlen(letters))]);
    }
}

/* In YAML's single quotes, where only they are special. */
static void put_text(struct rng *rng, const char *key, struct strbuf *out)
{
    strbuf_addf(out, "%s'", key);
    put_word(rng, "ab Z9:,#{}[]&*!|>%@`\"\\$~-?=/.\t", 12, out);
    strbuf_adds(out, "'");
}

static char *any_pool(struct rng *rng)
{
    static const char *const kinds[] = { "slurm, partition: ", "lsf, queue: ",
                                         "kubernetes, image: ", "ssh, hosts: ",
                                         "./x.sh, options: {a: 1, B_2: " };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    size_t kind = (size_t)rng_below(rng, ARRAY_LEN(kinds));
    strbuf_adds(&text, "{kind: ");
    put_text(rng, kinds[kind], &text);
    strbuf_adds(&text, kind == ARRAY_LEN(kinds) - 1 ? "}, name: " : ", name: ");
    put_word(rng, "abcZ", 9, &text);
    put_text(rng, ", before: ", &text);
    put_text(rng, ", args: [", &text);
    put_text(rng, ", ", &text);
    strbuf_addf(&text, "], max_jobs: %u, slots: %u, time: %ums, idle: %us}",
                1 + (unsigned)rng_below(rng, 10000), (unsigned)rng_below(rng, 64),
                1 + (unsigned)rng_below(rng, 1u << 30),
                1 + (unsigned)rng_below(rng, 10000));
    return strbuf_take(&text);
}

static void test_printed_pools_read_the_same(void **)
{
    for (uint64_t seed = 0; seed < 500; seed++) {
        struct rng rng = rng_stream(seed, 0, STR_LIT("pool"), RNG_TEST);
        AUTO_FREE char *text = any_pool(&rng);
        AUTO_POOL_SPEC struct pool_spec *a = must(text);
        AUTO_FREE char *printed = print(a);
        AUTO_POOL_SPEC struct pool_spec *b = must(printed);
        AUTO_FREE char *twice = print(b);
        assert_string_equal(twice, printed);
        assert_string_equal(a->before, b->before);
        assert_string_equal(a->args[1], b->args[1]);
        assert_string_equal(a->options[a->options_len - 1].value,
                            b->options[b->options_len - 1].value);
        assert_true(a->time_ms == b->time_ms && a->idle_ms == b->idle_ms);
        assert_int_equal(a->max_jobs, b->max_jobs);
    }
}

static void test_many_hosts(void **)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1u << 20);
    strbuf_adds(&text, "{kind: ssh, hosts: [first");
    for (int i = 0; i < 400; i++) {
        strbuf_addf(&text, ", node%04d.cluster.example.org", i);
    }
    strbuf_adds(&text, ", last]}");
    AUTO_POOL_SPEC struct pool_spec *spec = must(strbuf_cstr(&text));
    assert_non_null(strstr(spec->options[0].value, ",last"));
    strbuf_truncate(&text, text.len - strlen("last]}"));
    for (int i = 0; i < 4000; i++) {
        strbuf_addf(&text, "node%04d.cluster.example.org, ", i);
    }
    strbuf_adds(&text, "last]}");
    struct pool_spec *none = NULL;
    struct err err = {};
    assert_code(pool_spec_parse(strbuf_cstr(&text), "pool", &none, &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "longer than 65536 bytes"));
}

/* ---- in a sweep's file ---- */

static void test_pools_of_a_sweep(void **)
{
    static const char *const lists[] = { "", "pools: slurm\n",
                                         "pools: [slurm, {kind: ssh, hosts: [a, b]}]\n",
                                         "pools:\n  - {kind: slurm, name: a}\n"
                                         "  - {kind: slurm, name: b, partition: x}\n" };
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        AUTO_FREE char *text = mem_printf(SWEEP "%s", lists[i]);
        AUTO_STRBUF struct strbuf printed = STRBUF_INIT(1u << 20);
        AUTO_STRBUF struct strbuf keys = STRBUF_INIT(1000);
        struct sweep_spec *spec = spec_rig_must(text, NULL);
        assert_int_equal(spec->pools_len, i > 1 ? 2 : i);
        sweep_spec_print(spec, &printed);
        struct sweep_spec *again = spec_rig_must(strbuf_cstr(&printed), NULL);
        assert_int_equal(sweep_spec_diff(spec, again, &keys), 0);
        struct sweep_spec *other = spec_rig_must(SWEEP "pools: lsf\n", NULL);
        assert_int_equal(sweep_spec_diff(spec, other, &keys), 1);
        assert_string_equal(strbuf_cstr(&keys), "pools");
        sweep_spec_destroy(spec);
        sweep_spec_destroy(again);
        sweep_spec_destroy(other);
    }
}

static void test_wrong_pools_of_a_sweep(void **)
{
    static const struct {
        const char *pools, *says;
    } table[] = {
        { "pools: [slurm, slurm]\n", "two pools are called 'slurm'" },
        { "pools: [slurm, slrum]\n", "did you mean 'slurm'?" },
        { "pool: slurm\n", "did you mean 'pools'?" },
        { "pools: [slurm, {kind: lsf, queu: x}]\n", "did you mean 'queue'?" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        AUTO_FREE char *text = mem_printf(SWEEP "%s", table[i].pools);
        struct sweep_spec *spec = NULL;
        struct err err = {};
        if (spec_rig_parse(text, NULL, &spec, &err) == ERR_OK
            || strstr(err.msg, table[i].says) == NULL) {
            fail_msg("%s: %s", table[i].pools, err.msg);
        }
    }
}

static void test_a_port_is_no_number_of_jobs(void **)
{
    static const struct {
        const char *hosts;
        uint32_t max_jobs;
    } rows[] = { { "ssh://me@a", 1 },          { "ssh://me@a:40122", 1 },
                 { "ssh://me@a:40122:3", 3 },  { "ssh://[::1]:22", 1 },
                 { "ssh://me@[::1]:22:2", 2 }, { "ssh://a:22,b:4,c", 6 } };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_FREE char *text = mem_printf("{kind: ssh, hosts: '%s'}", rows[i].hosts);
        AUTO_POOL_SPEC struct pool_spec *spec = must(text);
        assert_int_equal(spec->max_jobs, rows[i].max_jobs);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_what_is_meant),
        TEST(test_what_is_wrong),
        TEST(test_printed_pools_read_the_same),
        TEST(test_many_hosts),
        TEST(test_pools_of_a_sweep),
        TEST(test_wrong_pools_of_a_sweep),
        TEST(test_a_port_is_no_number_of_jobs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
