/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_link.c – any bytes as a frame of a model's worker: an error with words, or
 * answers that lie within the frame and can be packed again. */
#include "serving/serving.h"

#include "base/assert.h"
#include "base/mem.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct link_frame frame;
    struct link_read *hold = NULL;
    struct err err = {};
    if (link_read(data, size, &frame, &hold, &err) != ERR_OK) {
        ASSERT(err.msg[0] != '\0');
        return 0;
    }
    size_t bytes = 0;
    for (size_t i = 0; i < frame.responses_len; i++) {
        bytes += frame.responses[i].text.len;
    }
    ASSERT(frame.kind < LINK_KIND_NR);
    ASSERT(bytes + frame.rows.len <= size);
    uint8_t *packed = NULL;
    size_t len = 0;
    enum err_code code = link_pack(&frame, &packed, &len, &err);
    ASSERT(code == ERR_OK || code == ERR_TOOBIG);
    mem_free(packed);
    link_release(hold);
    return 0;
}
