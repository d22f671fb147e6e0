/* SPDX-License-Identifier: Apache-2.0 */
/* table_file.c – decodes a data file. Formats are recognised by their first bytes,
 * because a pipe has no file name. */
#include "client/points/points.h"

#define ZLIB_CONST
#include <zlib.h>

#include "base/plain_text.h"

/* Enough to recognise every format. */
#define MAGIC_BYTES   8
#define INFLATE_BYTES ((size_t)64 * 1024)
/* The largest window, with a gzip header. */
#define GZIP_WINDOW (15 + 16)

struct table_file {
    struct strbuf start; /* the first bytes, until the format is known */
    bool is_known;
    bool is_gzip;
    bool in_member; /* a gzip member has begun and not ended */
    z_stream gzip;
    struct plain_pieces plain;
};

struct table_file *table_file_create(void)
{
    struct table_file *file = mem_alloc(sizeof *file);
    strbuf_init(&file->start, SIZE_MAX / 2);
    return file;
}

void table_file_destroy(struct table_file *file)
{
    if (file == NULL) {
        return;
    }
    if (file->is_gzip) {
        (void)inflateEnd(&file->gzip);
    }
    strbuf_fini(&file->start);
    mem_free(file);
}

bool table_file_is_compressed(const struct table_file *file)
{
    return file->is_gzip;
}

static enum err_code
recognise(struct table_file *file, struct str start, struct err *err)
{
    static const char *const formats[][2] = {
        { "PK\x03\x04", "a workbook (.xlsx, .ods) or ZIP archive" },
        { "\xD0\xCF\x11\xE0", "an Excel workbook (.xls)" },
        { "PAR1\x15", "a Parquet file (.parquet)" },
        { "ARROW1", "an Arrow file (.feather)" },
        { "\x28\xB5\x2F\xFD", "compressed with zstd" },
        { "\xFD\x37zXZ", "compressed with xz" },
        { "BZh91AY&", "compressed with bzip2" },
    };
    for (size_t i = 0; i < ARRAY_LEN(formats); i++) {
        if (str_starts(start, str_from(formats[i][0]))) {
            return err_set(
                err, ERR_INVALID,
                "the file is %s, which winnow cannot read: save it as CSV or "
                "JSON lines, optionally compressed with gzip",
                formats[i][1]);
        }
    }
    file->is_known = true;
    file->is_gzip = str_starts(start, STR_LIT("\x1F\x8B"));
    return !file->is_gzip || inflateInit2(&file->gzip, GZIP_WINDOW) == Z_OK
               ? ERR_OK
               : err_set(err, ERR_NOMEM, "cannot start to decompress the file");
}

static void add_text(struct table_file *file, struct str bytes, struct strbuf *text)
{
    AUTO_STRBUF struct strbuf decoded = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_add_str(text, plain_text_piece(&file->plain, bytes, &decoded));
}

/* A file may consist of several members, as `cat a.gz b.gz` makes it. */
static enum err_code add_inflated(struct table_file *file,
                                  struct str bytes,
                                  struct strbuf *text,
                                  struct err *err)
{
    AUTO_FREE char *out = mem_alloc(INFLATE_BYTES);
    z_stream *gzip = &file->gzip;
    gzip->next_in = (const Bytef *)bytes.ptr;
    gzip->avail_in = (uInt)bytes.len;
    bool more = bytes.len > 0;
    while (more && !text->toobig) {
        gzip->next_out = (Bytef *)out;
        gzip->avail_out = (uInt)INFLATE_BYTES;
        int rc = inflate(gzip, Z_NO_FLUSH);
        add_text(file, str_from_n(out, INFLATE_BYTES - gzip->avail_out), text);
        file->in_member = rc != Z_STREAM_END;
        more = gzip->avail_in > 0 || (file->in_member && gzip->avail_out == 0);
        rc = file->in_member ? rc : inflateReset(gzip);
        if (rc != Z_OK && rc != Z_BUF_ERROR) {
            return err_set(err, ERR_INVALID, "the gzip data is corrupt");
        }
    }
    return ERR_OK;
}

enum err_code table_file_feed(struct table_file *file,
                              struct str bytes,
                              struct strbuf *text,
                              struct err *err)
{
    bool at_end = bytes.len == 0;
    enum err_code code = ERR_OK;
    if (!file->is_known) {
        strbuf_add_str(&file->start, bytes);
        bytes = strbuf_str(&file->start);
        if (bytes.len < MAGIC_BYTES && !at_end) {
            return ERR_OK;
        }
        code = recognise(file, bytes, err);
    }
    if (code == ERR_OK && file->is_gzip) {
        code = add_inflated(file, bytes, text, err);
    } else if (code == ERR_OK) {
        add_text(file, bytes, text);
    }
    strbuf_fini(&file->start);
    if (code == ERR_OK && text->toobig) {
        return err_set(err, ERR_TOOBIG, "the text is longer than %zu bytes", text->max);
    }
    return code == ERR_OK && at_end && file->in_member
               ? err_set(err, ERR_INVALID, "the gzip data is truncated")
               : code;
}
