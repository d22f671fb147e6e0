/* SPDX-License-Identifier: Apache-2.0 */
/* tar.c – writes tar headers.
 * Owns nothing. Knows: the GNU tar form. Does not know: files. */
#include "package/tar.h"

#include "base/assert.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* As POSIX lays them out; numbers are octal text. */
struct header {
    char name[100];
    char mode[8];
    char uid[8];
    char gid[8];
    char size[12];
    char mtime[12];
    char checksum[8];
    char type;
    char link[100];
    char magic[8];
    char rest[247]; /* names of the owner, device numbers, padding: all 0 */
};

static_assert(sizeof(struct header) == TAR_BLOCK, "one block");

static void put_octal(char *field, size_t size, uint64_t value)
{
    char text[32];
    if (value >> (3 * (size - 1)) != 0) { /* from 8 GiB on: GNU's base-256 form */
        for (size_t i = size - 1; i > 0; i--, value >>= 8) {
            field[i] = (char)(value & 0xFFu);
        }
        field[0] = '\x80';
        return;
    }
    int n = snprintf(text, sizeof text, "%0*" PRIo64, (int)size - 1, value);
    ASSERT(n > 0 && (size_t)n < size);
    memcpy(field, text, size - 1);
}

/* Fills the field; the rest of a longer text is in an entry before. */
static void put_text(char *field, size_t size, const char *text)
{
    size_t len = strlen(text);
    memcpy(field, text, MIN_OF(len, size));
}

static void add_block(struct strbuf *out,
                      char type,
                      const char *name,
                      const char *link,
                      struct header header)
{
    header.type = type;
    put_text(header.name, sizeof header.name, name);
    put_text(header.link, sizeof header.link, link);
    put_octal(header.uid, sizeof header.uid, 0);
    put_octal(header.gid, sizeof header.gid, 0);
    put_octal(header.mtime, sizeof header.mtime, 0);
    memcpy(header.magic, "ustar  ", sizeof header.magic);
    memset(header.checksum, ' ', sizeof header.checksum);
    const unsigned char *bytes = (const unsigned char *)&header;
    unsigned sum = 0;
    for (size_t i = 0; i < sizeof header; i++) {
        sum += bytes[i];
    }
    put_octal(header.checksum, sizeof header.checksum - 1, sum);
    header.checksum[6] = '\0'; /* six digits, NUL, space */
    strbuf_add(out, &header, sizeof header);
}

static void add_zeros(struct strbuf *out, size_t n)
{
    static const char zeros[TAR_BLOCK];
    strbuf_add(out, zeros, n);
}

/* An entry that holds a text too long for its field. */
static void add_long(struct strbuf *out, char type, const char *text)
{
    struct header header = { .rest = {} };
    size_t len = strlen(text) + 1;
    put_octal(header.mode, sizeof header.mode, 0644);
    put_octal(header.size, sizeof header.size, len);
    add_block(out, type, "././@LongLink", "", header);
    strbuf_add(out, text, len);
    add_zeros(out, tar_padding(len));
}

bool tar_header_is_of(const char block[TAR_BLOCK], const char *name, uint64_t *size_out)
{
    struct header header;
    memcpy(&header, block, sizeof header);
    *size_out = 0;
    for (size_t i = 0; i < sizeof header.size - 1; i++) {
        *size_out = *size_out * 8 + (uint64_t)(header.size[i] & 7);
    }
    return strncmp(header.name, name, sizeof header.name) == 0;
}

size_t tar_padding(uint64_t size)
{
    return (size_t)((TAR_BLOCK - size % TAR_BLOCK) % TAR_BLOCK);
}

void tar_add_header(struct strbuf *out, const struct scan_entry *entry)
{
    static const char types[] = {
        [PACKAGE_FOLDER] = '5', [PACKAGE_FILE] = '0', [PACKAGE_LINK] = '2'
    };
    struct header header = { .rest = {} };
    const char *target = entry->target != NULL ? entry->target : "";
    bool runs = entry->kind != PACKAGE_FILE || entry->executable;
    if (strlen(target) > sizeof header.link) {
        add_long(out, 'K', target);
    }
    if (strlen(entry->path) > sizeof header.name) {
        add_long(out, 'L', entry->path);
    }
    put_octal(header.mode, sizeof header.mode, runs ? 0755 : 0644);
    put_octal(header.size, sizeof header.size, entry->size);
    add_block(out, types[entry->kind], entry->path, target, header);
}
