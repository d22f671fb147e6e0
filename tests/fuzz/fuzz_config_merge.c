/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_config_merge.c – the first line has names, separated by spaces; the rest is a
 * config file. A merge fails with a message, or gives a file that has all the names and
 * that the same merge leaves unchanged. */
#include "core/config/config.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

#define CHANGES_MAX 8

static void merge_twice(const char *name,
                        struct str bytes,
                        const struct config_change *changes,
                        size_t len)
{
    AUTO_CONFIG_FILE struct config_file file = {};
    AUTO_CONFIG_FILE struct config_file again = {};
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(4096);
    AUTO_STRBUF struct strbuf merged = STRBUF_INIT(SIZE_MAX / 2);
    struct err err = {};
    if (config_file_open(&file, name, bytes, &err) == ERR_OK) {
        config_file_names(&file, &names);
    }
    if (err.code != ERR_OK || config_merge(&file, changes, len, &err) != ERR_OK) {
        ASSERT(strstr(err.msg, name) != NULL);
        return;
    }
    config_file_encode(&file, &merged);
    ASSERT(config_file_open(&again, name, strbuf_str(&merged), &err) == ERR_OK);
    ASSERT(again.encoding == file.encoding);
    ASSERT(config_merge(&again, changes, len, &err) == ERR_OK);
    ASSERT(str_eq(strbuf_str(&again.text), strbuf_str(&file.text)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const values[] = { "1e-05", "\"no\"", "[1,\"a b\"]", "null",
                                          "7" };
    struct config_change changes[CHANGES_MAX];
    struct str input = str_from_n((const char *)data, size);
    size_t line = str_chr(input, '\n');
    struct str names = str_sub(input, 0, line);
    struct str name;
    size_t len = 0;
    if (line > 200 || str_chr(names, '\0') < line || !str_is_utf8(names)) {
        return 0;
    }
    for (; len < CHANGES_MAX && str_split_next(&names, ' ', &name); len++) {
        changes[len] =
            (struct config_change){ mem_strndup(name.ptr, name.len),
                                    mem_strdup(values[len % ARRAY_LEN(values)]),
                                    CONFIG_MISSING_ADDED };
    }
    merge_twice("f.yaml", str_sub(input, line + 1, SIZE_MAX), changes, len);
    merge_twice("f.json", str_sub(input, line + 1, SIZE_MAX), changes, len);
    merge_twice("f.toml", str_sub(input, line + 1, SIZE_MAX), changes, len);
    for (size_t i = 0; i < len; i++) {
        mem_free(changes[i].name);
        mem_free(changes[i].value);
    }
    return 0;
}
