/* SPDX-License-Identifier: Apache-2.0 */
/* gpus.c – the GPUs an agent offers.
 * Owns which variables show devices to a program. Knows how both makers name devices.
 * Does not know where the texts come from, nor who gets a device. */
#include "agent/gpu/gpus.h"

#include <ctype.h>
#include <string.h>

#include "base/assert.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/str.h"
#include "base/text.h"

static bool is_uuid(struct str text)
{
    if (!str_starts(text, STR_LIT("GPU-")) && !str_starts(text, STR_LIT("MIG-"))) {
        return false;
    }
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (!isalnum((unsigned char)c) && c != '-' && c != '/') {
            return false;
        }
    }
    return text.len > 4 && text.len < GPU_NAME_SIZE;
}

static bool has_number(const struct gpus *gpus, uint32_t number)
{
    for (size_t i = 0; i < gpus->len; i++) {
        if (gpus->numbers[i] == number) {
            return true;
        }
    }
    return false;
}

/* False when it names no device, or one that is there already. */
static bool gpu_add(struct gpus *gpus, struct str name)
{
    uint64_t index = 0;
    bool is_index = num_parse_u64(name, &index) == ERR_OK;
    uint32_t number = is_index ? (uint32_t)(index & UINT32_MAX) : (uint32_t)gpus->len;
    if (gpus->len == GPUS_PER_AGENT_MAX || index >= GPUS_PER_AGENT_MAX
        || (!is_index && !is_uuid(name)) || has_number(gpus, number)) {
        return false;
    }
    memcpy(gpus->names[gpus->len], name.ptr, name.len);
    gpus->names[gpus->len][name.len] = '\0';
    gpus->numbers[gpus->len++] = number;
    return true;
}

enum err_code
gpus_parse(const char *text, const char *what, struct gpus *out, struct err *err)
{
    struct str rest = str_trim(str_from(text));
    struct str part;
    struct gpus found = { .by_bus = true };
    bool empty = rest.len == 0;
    while (!empty && str_split_next(&rest, ',', &part)) {
        if (!gpu_add(&found, str_trim(part))) {
            return err_set(err, ERR_USAGE,
                           "%s is '%s', expected distinct device indexes from 0 to %d "
                           "or UUIDs, separated by commas, such as 0,1",
                           what, text, GPUS_PER_AGENT_MAX - 1);
        }
    }
    *out = found;
    return ERR_OK;
}

void gpus_parse_visible(const char *text, struct gpus *out)
{
    struct str rest = str_from(text);
    struct str part;
    *out = (struct gpus){};
    while (str_split_next(&rest, ',', &part) && gpu_add(out, str_trim(part))) {
    }
}

void gpus_count(uint32_t n, struct gpus *out)
{
    *out = (struct gpus){ .by_bus = true };
    for (uint32_t i = 0; i < n && i < GPUS_PER_AGENT_MAX; i++) {
        char name[NUM_TEXT_SIZE];
        size_t len = num_format_f64(i, name);
        bool added = gpu_add(out, str_from_n(name, len));
        ASSERT(added);
    }
}

void gpus_keep(struct gpus *gpus, uint64_t mask, size_t len)
{
    const struct gpus all = *gpus;
    gpus->len = 0;
    for (size_t i = 0; i < all.len; i++) {
        if ((mask >> all.numbers[i] & 1) != 0) {
            gpus->numbers[gpus->len] = all.numbers[i];
            memcpy(gpus->names[gpus->len++], all.names[i], GPU_NAME_SIZE);
        }
    }
    if (gpus->len < len) {
        *gpus = all;
        gpus->len = MIN_OF(len, all.len);
    }
}

/* HIP_VISIBLE_DEVICES counts among the devices that ROCR_VISIBLE_DEVICES leaves, which
 * then stays as it is. */
bool gpus_is_variable(const struct gpus *gpus, const char *entry)
{
    bool by_hip = gpus->variable != NULL && strcmp(gpus->variable, GPUS_BY_HIP) == 0;
    return text_has_head(entry, GPUS_BY_CUDA, '=')
           || text_has_head(entry, GPUS_BY_HIP, '=')
           || text_has_head(entry, "GPU_DEVICE_ORDINAL", '=')
           || (!by_hip && text_has_head(entry, GPUS_BY_ROCR, '='))
           || (gpus->by_bus && text_has_head(entry, "CUDA_DEVICE_ORDER", '='));
}

uint32_t gpus_print_env(const struct gpus *gpus, uint64_t mask, struct strbuf *out)
{
    const char *variable = gpus->variable != NULL ? gpus->variable : GPUS_BY_CUDA;
    bool first = true;
    strbuf_addf(out, "%s=", variable);
    for (size_t i = 0; i < gpus->len; i++) {
        if ((mask >> gpus->numbers[i] & 1) != 0) {
            strbuf_addf(out, "%s%s", first ? "" : ",", gpus->names[i]);
            first = false;
        }
    }
    strbuf_add(out, "", 1);
    if (!gpus->by_bus || strcmp(variable, GPUS_BY_CUDA) != 0) {
        return 1;
    }
    strbuf_adds(out, "CUDA_DEVICE_ORDER=PCI_BUS_ID");
    strbuf_add(out, "", 1);
    return 2;
}

static const char *const SHARING[][2] = { { "XLA_PYTHON_CLIENT_PREALLOCATE", "false" },
                                          { "TF_FORCE_GPU_ALLOW_GROWTH", "true" } };

static unsigned sharing_bit(const char *entry)
{
    for (size_t i = 0; i < ARRAY_LEN(SHARING); i++) {
        if (text_has_head(entry, SHARING[i][0], '=')) {
            return 1U << i;
        }
    }
    return 0;
}

bool gpus_is_sharing_variable(const char *entry)
{
    return sharing_bit(entry) != 0;
}

unsigned gpus_sharing_unset(const char *const *entries)
{
    unsigned set = 0;
    for (; *entries != nullptr; entries++) {
        set |= sharing_bit(*entries);
    }
    return ~set;
}

uint32_t gpus_print_sharing(unsigned unset, struct strbuf *out)
{
    uint32_t len = 0;
    for (size_t i = 0; i < ARRAY_LEN(SHARING); i++) {
        if ((unset >> i & 1) != 0) {
            strbuf_addf(out, "%s=%s", SHARING[i][0], SHARING[i][1]);
            strbuf_add(out, "", 1);
            len++;
        }
    }
    return len;
}
