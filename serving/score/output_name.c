/* SPDX-License-Identifier: Apache-2.0 */
/* output_name.c – maps file extensions to output formats, ignoring case. An unknown
 * extension, such as .txt, keeps the input's format. */
#include "serving/score/score.h"

static const struct {
    const char *name;
    enum reader_output output;
} formats[] = { { "csv", READER_CSV },     { "tsv", READER_TSV },
                { "tab", READER_TSV },     { "jsonl", READER_JSON },
                { "ndjson", READER_JSON }, { "json", READER_JSON } };

/* Programs would fail to open a text file with one of these extensions. */
static const char unsupported[] =
    "xlsx xlsm xlsb xls ods numbers docx pdf parquet parq pq pqt feather ftr arrow ipc "
    "orc avro h5 hdf hdf5 nc zarr pkl pickle joblib npy npz pt safetensors tfrecord "
    "msgpack db sqlite sqlite3 duckdb rds rda rdata dta sav sas7bdat xpt mat arff xml "
    "html htm yaml yml zip bz2 xz lzma zst zstd lz4 br snappy z 7z rar tar tgz gz";

/* The text after the last dot of the file's name; empty if it has none. */
static struct str extension_of(struct str name)
{
    size_t at = name.len;
    while (at > 0 && name.ptr[at - 1] != '.' && name.ptr[at - 1] != '/') {
        at--;
    }
    bool has_dot = at > 0 && name.ptr[at - 1] == '.';
    return has_dot ? str_sub(name, at, name.len) : STR_LIT("");
}

static bool is_unsupported(struct str extension)
{
    struct str rest = str_from(unsupported);
    struct str word;
    while (str_split_next(&rest, ' ', &word)) {
        if (str_eq_nocase(extension, word)) {
            return true;
        }
    }
    return false;
}

bool output_name_is_gzip(const char *path)
{
    struct str extension = extension_of(str_from(path));
    return str_eq_nocase_c(extension, "gz") || str_eq_nocase_c(extension, "gzip");
}

enum err_code output_name_format(const char *path,
                                 const char *format,
                                 enum reader_output *out,
                                 struct err *err)
{
    struct str name = str_from(path);
    if (output_name_is_gzip(path)) {
        name.len -= extension_of(name).len + 1;
    }
    struct str extension = extension_of(name);
    if (is_unsupported(extension)) {
        return err_set(err, ERR_USAGE,
                       "cannot write '%.100s': the format .%.*s is not supported; use "
                       ".csv, .tsv or .jsonl, optionally followed by .gz",
                       path, STR_ARG(extension));
    }
    for (size_t i = 0; i < ARRAY_LEN(formats); i++) {
        if (str_eq_nocase_c(format != NULL ? str_from(format) : extension,
                            formats[i].name)) {
            *out = formats[i].output;
            return ERR_OK;
        }
    }
    if (format != NULL) {
        return err_set(err, ERR_USAGE, "--format is '%s', expected csv, tsv or jsonl",
                       format);
    }
    *out = READER_SAME;
    return ERR_OK;
}
