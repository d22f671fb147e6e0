/* SPDX-License-Identifier: Apache-2.0 */
/* test_config_merge.c – the exact text of merged files, and a property test in which
 * base/yaml.h, which resolves aliases and `<<` by its own code, reads them. */
#include "core/config/config.h"

#include <string.h>

#include "base/rng.h"
#include "base/yaml.h"
#include "tests/lib/test.h"

#define CHANGES_MAX 8

/* `changes` is "name=JSON;+new=JSON;?optional=JSON". Gives the text or the message. */
static char *merge(const char *name, struct str base, const char *changes)
{
    struct config_change list[CHANGES_MAX];
    AUTO_CONFIG_FILE struct config_file file = {};
    struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    struct str rest = str_from(changes);
    struct str one;
    struct err err = {};
    size_t len = 0;
    for (; str_split_next(&rest, ';', &one); len++) {
        enum config_missing missing = one.ptr[0] == '+'   ? CONFIG_MISSING_ADDED
                                      : one.ptr[0] == '?' ? CONFIG_MISSING_SKIPPED
                                                          : CONFIG_MISSING_FAILS;
        one = str_sub(one, missing != CONFIG_MISSING_FAILS, SIZE_MAX);
        size_t equals = str_chr(one, '=');
        list[len] = (struct config_change){
            mem_strndup(one.ptr, equals),
            mem_strndup(one.ptr + equals + 1, one.len - equals - 1), missing
        };
    }
    if (config_file_open(&file, name, base, &err) == ERR_OK
        && config_merge(&file, list, len, &err) == ERR_OK) {
        config_file_encode(&file, &out);
    } else {
        strbuf_adds(&out, err.msg);
    }
    for (size_t i = 0; i < len; i++) {
        mem_free(list[i].name);
        mem_free(list[i].value);
    }
    return strbuf_take(&out);
}

struct example {
    const char *base, *changes, *merged;
};

static void check(const char *name, const struct example *table, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        AUTO_FREE char *merged = merge(name, str_from(table[i].base), table[i].changes);
        assert_string_equal(merged, table[i].merged);
    }
}

static void test_values(void **)
{
    static const struct example table[] = {
        { "# é\na: 0.1  # lr\nb: yes\nc: ${a}\n", "a=1e-05",
          "# é\na: 1.0e-05  # lr\nb: yes\nc: ${a}\n" },
        { "a: x\nb: x\nc: x\nd: 'x'\n", "a=\"no\";b=\"1.0\";c=\"adam\";d=\"adam\"",
          "a: \"no\"\nb: \"1.0\"\nc: adam\nd: \"adam\"\n" },
        { "a: 1\nb: 1\n", "a=[1e21,\"1e5\",true];b=\"\xc2\x85\"",
          "a: [1.0e+21, \"1e5\", true]\nb: \"\\u0085\"\n" },
        { "\xef\xbb\xbfz:\r\n  b:\r\n", "z.b=2;+z.c=3",
          "\xef\xbb\xbfz:\r\n  b: 2\r\n  c: 3\r\n" },
        { "a:\n- 1\n- 2 # c\nb: |\n  x\nc: 1\n", "a=[3];b=4",
          "a: [3] # c\nb: 4\nc: 1\n" },
        { "a: !!python/tuple [1]\nb: !!float 1\nc: !!str 1\n", "a=[2,3];b=2;c=3",
          "a: !!python/tuple [2, 3]\nb: !!float 2\nc: 3\n" },
        { "a.b: 1\nc: {d.e: [1, {f: 2}]}\n", "a.b=5;c.d.e.1.f=6;+a.n=7",
          "a.b: 5\nc: {d.e: [1, {f: 6}]}\na.n: 7\n" },
        { "a: {b: 1}\nc: 1\n", "?a=1;?x=2;?c=3", "a: {b: 1}\nc: 3\n" },
        { "a:\n", "+a.b=1;+a.c=2;+x.y.z=3", "a: {b: 1, c: 2}\nx: {\"y\": {z: 3}}\n" },
        { "a: |\n  x", "+b=1", "b: 1\na: |\n  x" },
        { "a: |+\n  x\n\n", "+b=1", "a: |+\n  x\n\nb: 1\n" },
        { "# nothing", "+b=1", "# nothing\n{b: 1}\n" },
    };
    check("f.yaml", table, ARRAY_LEN(table));
}

static void test_anchors(void **)
{
    static const struct example table[] = {
        { "a: &a 1\nb: *a\n", "a=2", "a: &a 2\nb: *a\n" },
        { "a: &a 1\nb: *a\n", "b=2", "a: &a 1\nb: 2\n" },
        { "a: &a\n  x: 1\n  s: ${x}\nb: *a\n", "b.x=2",
          "a: &a\n  x: 1\n  s: ${x}\nb: {x: 2, s: \"${x}\"}\n" },
        { "a: &a {x: 1, t: !u 010}\nb:\n  <<: *a\n", "a.x=2",
          "a: &a {x: 2, t: !u 010}\nb:\n  <<: {x: 1, t: !u 010}\n" },
        { "a: &a {x: 1}\nb: &b {x: 2}\nc: {<<: [*a, *b]}\n", "c.x=3",
          "a: &a {x: 1}\nb: &b {x: 2}\nc: {<<: [{x: 3}, *b]}\n" },
        { "a: [&i 1]\nb: *i\n", "a=[2]", "a: [2]\nb: 1\n" },
    };
    check("f.yaml", table, ARRAY_LEN(table));
}

static void test_toml(void **)
{
    static const struct example table[] = {
        { "a = 1 # c\n[t]\n  b='x'\n[u]\n[t.v]\nc.d = 1_000\n",
          "a=1e-05;t.b=\"y\";t.v.c.d=2",
          "a = 1.0e-05 # c\n[t]\n  b=\"y\"\n[u]\n[t.v]\nc.d = 2\n" },
        { "[[l]]\nn = 1\n[[l]]\nn = 2\n[l.s]\nk = [\n 1, # c\n 2,\n]\n",
          "l.1.n=3;l.1.s.k.1=.inf",
          "[[l]]\nn = 1\n[[l]]\nn = 3\n[l.s]\nk = [\n 1, # c\n inf,\n]\n" },
        { "s = \"\"\"\nx = 1\"\"\"\"\n\"x\" = 1979-05-27 07:32:00\n", "x={\"a\":[1,2]}",
          "s = \"\"\"\nx = 1\"\"\"\"\n\"x\" = {\"a\" = [1, 2]}\n" },
        { "i = {}\r\n[t] # c\r\na = 1", "+n=1;+t.u.v=2;+i.a=3;+i.b=4",
          "\"n\" = 1\r\ni = {\"b\" = 4, \"a\" = 3}\r\n[t] # c\r\n\"u\".\"v\" = 2\r\na "
          "= 1" },
        { "", "+a=true", "\"a\" = true\n" },
        { "a = 1\n", "a=null",
          "f.toml: cannot set 'a' to null, which TOML does not have" },
        { "\na = adam\n", "a=1",
          "f.toml:2: invalid TOML: expected a value; strings need quotes" },
        { "a: 1\n", "a=1", "f.toml:1: invalid TOML: expected '='" },
    };
    check("f.toml", table, ARRAY_LEN(table));
}

static void test_json(void **)
{
    static const struct example table[] = {
        { "{\n\t\"a\":NaN, // c\n\t\"\\u00e9\": {},\n}", "a=\"x\";+é.b=.inf;+c=1e-05",
          "{\n\t\"a\":\"x\", // c\n\t\"\\u00e9\": {\"b\": Infinity},\n\t\"c\": "
          "1.0e-05,\n}" },
        { "{\"a\": 1\n\"b\": 2}", "a=1",
          "f.json:2: invalid JSON: expected ',' or '}'" },
        { "```json\n{}\n```", "a=1",
          "f.json:1: invalid JSON: expected a value; remove the Markdown code fences" },
    };
    check("f.json", table, ARRAY_LEN(table));
}

static void test_errors(void **)
{
    static const struct example table[] = {
        { "a: 1\n", "b=1", "f.yaml has no 'b'" },
        { "a: 1\na: 2\n", "a=1",
          "f.yaml:2: duplicate key 'a', first on line 1; remove one" },
        { "a.b: 1\na: {b: 2}\n", "a.b=1",
          "f.yaml: 'a.b' is ambiguous: it names the values on lines 1 and 2; remove "
          "one" },
        { "a: [1]\n", "+a.1=1",
          "f.yaml:1: cannot add 'a.1', because the list there has no such item" },
        { "a: [1]\n", "a=[2];a.0=1",
          "f.yaml:1: 'a' and 'a.0' set the same value; remove one" },
        { "a: 1\n---\nb: 1\n", "a=1", "f.yaml:2:1: more than one document" },
        { "a: &a {b: *a, c: 1}\n", "a.c=2",
          "f.yaml:1: cannot set a value that is shared through '*a', because the alias "
          "refers to itself" },
    };
    check("f.yaml", table, ARRAY_LEN(table));
}

static void test_utf16(void **)
{
    static const char merged[] = "\xfe\xff\0a\0:\0 \0\"\xd8\x3d\xde\x00\0\"";
    AUTO_FREE char *got = merge("f.yaml", STR_LIT("\xfe\xff\0a\0:\0 \0x"), "a=\"😀\"");
    assert_memory_equal(got, merged, sizeof merged);
}

/* ---- random files ---- */

struct writer {
    struct rng rng;
    struct strbuf text;
    const char *newline;
    unsigned anchors;   /* defined so far */
    VEC(unsigned) maps; /* the anchors of finished maps */
};

static unsigned draw(struct writer *w, size_t n)
{
    return (unsigned)rng_below(&w->rng, n);
}

static void write_leaf(struct writer *w, int indent)
{
    static const char *const leaves[] = {
        "",          " 1e-3",          " yes # c",  " 010",
        " '${a.b}'", " x ${é}, y",     " [1, [2]]", " {}",
        " \"\\t#\"", " {k0: 1, k1: }", " ~",        " http://h:1/?q",
    };
    unsigned kind = draw(w, ARRAY_LEN(leaves) + 6);
    if (kind < ARRAY_LEN(leaves)) {
        strbuf_adds(&w->text, leaves[kind]);
    } else if (kind == ARRAY_LEN(leaves)) {
        strbuf_addf(&w->text, " |%s%*s  a: #%s", w->newline, indent, "", w->newline);
    } else if (kind == ARRAY_LEN(leaves) + 1 || w->maps.len == 0) {
        strbuf_addf(&w->text, "%s%*s- 1%s%*s- k0: 2", w->newline, indent, "",
                    w->newline, indent, "");
    } else {
        strbuf_addf(&w->text, " *m%u", w->maps.ptr[draw(w, w->maps.len)]);
    }
    strbuf_adds(&w->text, w->newline);
}

static void write_file(struct writer *w)
{
    struct {
        unsigned anchor, keys;
    } open[4] = { { 0, 0 } };
    int depth = 0;
    for (unsigned left = 12; left > 0 || open[depth].keys == 0; left -= left > 0) {
        while (depth > 0 && open[depth].keys > 0 && draw(w, 3) == 0) {
            vec_push(&w->maps, open[depth].anchor);
            depth--;
        }
        if (open[depth].keys == 0 && w->maps.len > 0 && draw(w, 2) == 0) {
            strbuf_addf(&w->text, "%*s<<: [*m%u, *m%u]%s", 2 * depth, "",
                        w->maps.ptr[draw(w, w->maps.len)],
                        w->maps.ptr[draw(w, w->maps.len)], w->newline);
        }
        strbuf_addf(&w->text, "%*sk%u:", 2 * depth, "", open[depth].keys++);
        if (left > 0 && depth < 3 && draw(w, 3) == 0) {
            strbuf_addf(&w->text, " &m%u # c%s", w->anchors, w->newline);
            open[++depth].anchor = w->anchors++;
            open[depth].keys = 0;
        } else {
            write_leaf(w, 2 * depth);
        }
    }
}

/* Appends a random name of a value that is not a map, or of a new key. */
static void
draw_name(struct writer *w, const struct yaml_node *node, struct strbuf *name)
{
    while (node->kind == YAML_MAP) {
        size_t i = draw(w, node->len + 1);
        strbuf_addf(name, "%s%s", name->len > 0 ? "." : "",
                    i < node->len ? node->keys[i]->text : "added");
        if (i == node->len) {
            return;
        }
        node = node->items[i];
    }
}

/* `after` has the value at `name`, and equals `before` everywhere else. */
static void check_one_change(const struct yaml_node *before,
                             const struct yaml_node *after,
                             const char *name,
                             const struct yaml_node *value)
{
    struct str rest = str_from(name);
    struct str part;
    while (str_split_next(&rest, '.', &part)) {
        AUTO_FREE char *key = mem_strndup(part.ptr, part.len);
        assert_int_equal(after->len, before->len + (yaml_get(before, key) == NULL));
        for (size_t i = 0; i < before->len; i++) {
            const char *other = before->keys[i]->text;
            assert_true(strcmp(other, key) == 0
                        || yaml_equal(before->items[i], yaml_get(after, other)));
        }
        before = yaml_get(before, key);
        after = yaml_get(after, key);
        assert_non_null(after);
    }
    assert_true(yaml_equal(value, after));
}

static struct yaml_node *must_parse(const char *text)
{
    struct yaml_node *root = NULL;
    struct err err = {};
    if (yaml_parse_aliases(text, strlen(text), "f", &root, &err) != ERR_OK) {
        fail_msg("%s in\n%s", err.msg, text);
    }
    return root;
}

/* Three changes in turn each change one value; merged at once they give the same. */
static void check_random_file(struct writer *w)
{
    static const char *const values[] = { "1e-05", "\"null\"", "\"a: #\"", "[1,\"x\"]",
                                          "null",  "\"adam\"", "-3",       "false" };
    AUTO_FREE char *text = mem_strdup(w->text.ptr);
    AUTO_STRBUF struct strbuf all = STRBUF_INIT(4096);
    for (int i = 0; i < 3; i++) {
        const char *json = values[draw(w, ARRAY_LEN(values))];
        AUTO_YAML struct yaml_node *before = must_parse(text);
        AUTO_YAML struct yaml_node *value = must_parse(json);
        AUTO_STRBUF struct strbuf name = STRBUF_INIT(4096);
        draw_name(w, before, &name);
        AUTO_FREE char *start = mem_printf("+%s=", name.ptr);
        if (strstr(strbuf_cstr(&all), start) != NULL) {
            continue;
        }
        AUTO_FREE char *change = mem_printf("%s%s", start, json);
        AUTO_FREE char *previous = mem_take(&text);
        text = merge("f.yaml", str_from(previous), change);
        AUTO_YAML struct yaml_node *after = must_parse(text);
        check_one_change(before, after, name.ptr, value);
        strbuf_addf(&all, "%s%s", all.len > 0 ? ";" : "", change);
    }
    AUTO_FREE char *at_once = merge("f.yaml", strbuf_str(&w->text), all.ptr);
    AUTO_YAML struct yaml_node *a = must_parse(text);
    AUTO_YAML struct yaml_node *b = must_parse(at_once);
    assert_true(yaml_equal(a, b));
}

static void test_random_files(void **)
{
    for (uint64_t seed = 0; seed < 600; seed++) {
        struct writer w = { .rng = rng_stream(seed, 0, STR_LIT("config"), RNG_SUGGEST),
                            .text = STRBUF_INIT(SIZE_MAX / 2),
                            .newline = seed % 3 == 0 ? "\r\n" : "\n" };
        write_file(&w);
        check_random_file(&w);
        strbuf_fini(&w.text);
        vec_fini(&w.maps);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_values), TEST(test_anchors), TEST(test_json),         TEST(test_toml),
        TEST(test_errors), TEST(test_utf16),   TEST(test_random_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
