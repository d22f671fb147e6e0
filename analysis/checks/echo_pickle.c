/* SPDX-License-Identifier: Apache-2.0 */
/* echo_pickle.c – finds scalar attributes in a pickle of protocol 2. Hugging Face's
 * Trainer saves its arguments only in this form, uncompressed inside a zip file. */
#include "analysis/checks/checks.h"

#define STRING_BYTES_MAX 1024u

/* Opcodes, by their names in Python's pickletools. */
#define BINUNICODE  'X'
#define BINPUT      'q'
#define LONG_BINPUT 'r'
#define BINGET      'h'
#define GLOBAL      'c'
#define BINFLOAT    'G'
#define BININT      'J'
#define BININT1     'K'
#define BININT2     'M'
#define NONE        'N'
#define TUPLE1      '\x85'
#define NEWTRUE     '\x88'
#define NEWFALSE    '\x89'

static void skip(struct str *rest, size_t len)
{
    *rest = str_sub(*rest, len, rest->len);
}

/* The integer of `len` bytes after the opcode. */
static uint64_t read_operand(struct str rest, size_t len, bool big_endian)
{
    uint64_t value = 0;
    for (size_t i = 0; i < len; i++) {
        value = value << 8 | (unsigned char)str_at(rest, big_endian ? 1 + i : len - i);
    }
    return value;
}

static bool take_memo(struct str *rest)
{
    char opcode = str_at(*rest, 0);
    skip(rest, opcode == BINPUT ? 2 : opcode == LONG_BINPUT ? 5 : 0);
    return opcode == BINPUT || opcode == LONG_BINPUT;
}

static bool take_string(struct str *rest, struct str *string_out)
{
    uint64_t len =
        str_at(*rest, 0) == BINUNICODE ? read_operand(*rest, 4, false) : UINT64_MAX;
    if (len > STRING_BYTES_MAX) {
        return false;
    }
    struct str after = str_sub(*rest, 5 + len, rest->len);
    if (!take_memo(&after)) {
        return false;
    }
    *string_out = str_sub(*rest, 5, len);
    *rest = after;
    return true;
}

/* An enum is a call of its class with one string. */
static bool take_enum(struct str *rest, struct str *string_out)
{
    struct str after = *rest;
    if (str_at(after, 0) == GLOBAL) {
        skip(&after, str_chr(str_sub(after, 0, STRING_BYTES_MAX), '\n') + 1);
        skip(&after, str_chr(str_sub(after, 0, STRING_BYTES_MAX), '\n') + 1);
        take_memo(&after);
    } else if (str_at(after, 0) == BINGET) {
        skip(&after, 2);
    }
    if (!take_string(&after, string_out) || str_at(after, 0) != TUPLE1) {
        return false;
    }
    *rest = after;
    return true;
}

/* Empty if the opcode is no number or constant. */
static struct str format_scalar(struct str rest, char text[NUM_TEXT_SIZE])
{
    char opcode = str_at(rest, 0);
    if (opcode == BINFLOAT) {
        uint64_t bits = read_operand(rest, sizeof bits, true);
        double real = 0;
        memcpy(&real, &bits, sizeof real);
        return str_from_n(text, num_format_f64(real, text));
    }
    size_t len = opcode == BININT1   ? 1
                 : opcode == BININT2 ? 2
                 : opcode == BININT  ? 4
                                     : 0;
    if (len > 0) {
        int64_t integer = (int64_t)read_operand(rest, len, false);
        integer -= integer > INT32_MAX ? (int64_t)1 << 32 : 0;
        return str_from_n(text, num_format_i64(integer, text));
    }
    return str_from(opcode == NEWTRUE    ? "True"
                    : opcode == NEWFALSE ? "False"
                    : opcode == NONE     ? "None"
                                         : "");
}

void echo_scan_pickle(struct str bytes, echo_fn *found, void *ctx)
{
    while (bytes.len > 0) {
        char text[NUM_TEXT_SIZE];
        struct echo echo = { .kind = ECHO_SETTING, .quoted = true };
        if (!take_string(&bytes, &echo.key)) {
            skip(&bytes, 1);
            continue;
        }
        if (!take_string(&bytes, &echo.value) && !take_enum(&bytes, &echo.value)) {
            echo.value = format_scalar(bytes, text);
        }
        if (echo.value.len > 0) {
            found(ctx, &echo);
        }
    }
}
