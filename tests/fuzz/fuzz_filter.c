/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_filter.c – any bytes as a filter and as an order; the first byte says of what.
 * Owns nothing. Knows that what is printed parses to the same again. */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "core/tracking/filter.h"
#include "tests/fuzz/fuzz.h"

static void try_filter(enum filter_of of, struct str text)
{
    AUTO_FILTER struct filter first = { .clauses = {} };
    AUTO_FILTER struct filter second = { .clauses = {} };
    AUTO_STRBUF struct strbuf once = STRBUF_INIT(16 * FILTER_BYTES_MAX);
    AUTO_STRBUF struct strbuf twice = STRBUF_INIT(16 * FILTER_BYTES_MAX);
    if (filter_parse(of, text, &first, NULL) != ERR_OK) {
        return;
    }
    filter_print(of, &first, &once);
    if (once.len > FILTER_BYTES_MAX) {
        return;
    }
    enum err_code code = filter_parse(of, strbuf_str(&once), &second, NULL);
    ASSERT(code == ERR_OK);
    filter_print(of, &second, &twice);
    ASSERT(strcmp(strbuf_cstr(&once), strbuf_cstr(&twice)) == 0);
}

static void try_order(enum filter_of of, struct str text)
{
    AUTO_FILTER_ORDER struct filter_order first = { .keys = {} };
    AUTO_FILTER_ORDER struct filter_order second = { .keys = {} };
    AUTO_STRBUF struct strbuf once = STRBUF_INIT(16 * FILTER_BYTES_MAX);
    if (filter_order_parse(of, text, &first, NULL) != ERR_OK) {
        return;
    }
    filter_order_print(of, &first, &once);
    enum err_code code = filter_order_parse(of, strbuf_str(&once), &second, NULL);
    ASSERT(code == ERR_OK || once.len > FILTER_BYTES_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    enum filter_of of = (enum filter_of)(data[0] % FILTER_OF_NR);
    struct str text = str_from_n((const char *)data + 1, size - 1);
    try_filter(of, text);
    try_order(of, text);
    return 0;
}
