/* SPDX-License-Identifier: Apache-2.0 */
/* report_truncate.c – truncates the strings of a report to the limits of release 0.1,
 * which has the same limits as we do but counts bytes. */
#include "agent/internal.h"

#include <stdio.h>

#include "core/record.h"
#include "proto/codec.h"

/* "~", the digits and the NUL. */
#define MARK_SIZE 10

/* Cuts in place, between characters. */
static bool cut(char *text, size_t bytes_max)
{
    if (text == NULL || strnlen(text, bytes_max + 1) <= bytes_max) {
        return false;
    }
    while (((unsigned char)text[bytes_max] & 0xC0U) == 0x80U) {
        bytes_max--;
    }
    text[bytes_max] = '\0';
    return true;
}

static bool cut_name(char *name)
{
    char mark[MARK_SIZE];
    uint32_t hash = (uint32_t)str_hash64(str_from(name));
    if (name == NULL || strlen(name) <= METRIC_NAME_CHARS_MAX) {
        return false;
    }
    int len = snprintf(mark, sizeof mark, "~%08x", hash);
    ASSERT(len == MARK_SIZE - 1);
    bool done = cut(name, METRIC_NAME_CHARS_MAX - (MARK_SIZE - 1));
    memcpy(name + strlen(name), mark, sizeof mark);
    return done;
}

static bool cut_note(Winnow__Note *note)
{
    if (note->kind != NOTE_PARAM && note->kind != NOTE_TAG) {
        return false; /* a request or a file, where nothing has changed */
    }
    bool name = cut_name(note->name);
    return cut(note->value,
               note->kind == NOTE_PARAM ? PARAM_VALUE_CHARS_MAX : TAG_VALUE_CHARS_MAX)
           || name;
}

bool report_truncate(uint8_t **data, size_t *len)
{
    struct codec_message message;
    struct codec_decoder *decoder = codec_decoder_create(MSG_FROM_AGENT);
    bool truncated = false;
    if (codec_decode(decoder, *data, *len, &message, NULL) == ERR_OK
        && message.type == MSG_REPORT) {
        const Winnow__Report *report = message.env->report;
        for (size_t i = 0; i < report->n_names; i++) {
            truncated |= cut_name(report->names[i]);
        }
        for (size_t i = 0; i < report->n_notes; i++) {
            truncated |= cut_note(report->notes[i]);
        }
    }
    uint8_t *cut_data = NULL;
    if (truncated && codec_pack(message.env, &cut_data, len, NULL) == ERR_OK) {
        mem_free(*data);
        *data = cut_data;
    }
    codec_decoder_destroy(decoder);
    return truncated;
}
