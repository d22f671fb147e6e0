/* SPDX-License-Identifier: Apache-2.0 */
/* elf.c – reads what a 64-bit program needs in order to start, and sets its RPATH. */
#include <fcntl.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "base/sys/read_at.h"
#include "serving/image/internal.h"

/* Linux reads no more of a script's first line. */
#define HEAD_BYTES 256

/* Whatever is beyond the end of the file reads as zero. */
static void read_struct(struct str file, uint64_t offset, void *out, size_t size)
{
    memset(out, 0, size);
    if (offset < file.len && size <= file.len - offset) {
        memcpy(out, file.ptr + offset, size);
    }
}

static void read_version(struct str text, const char *prefix, uint64_t *highest)
{
    uint64_t n = str_starts(text, str_from(prefix))
                     ? strtoull(text.ptr + strlen(prefix), NULL, 10)
                     : 0;
    *highest = MAX_OF(n, *highest);
}

static void read_dynamic(struct elf *elf)
{
    struct str strings = elf->strings;
    for (size_t at = 0; at < elf->dynamic.len; at += sizeof(Elf64_Dyn)) {
        Elf64_Dyn entry;
        read_struct(elf->dynamic, at, &entry, sizeof entry);
        const char *text =
            entry.d_un.d_val < strings.len ? strings.ptr + entry.d_un.d_val : "";
        if (entry.d_tag == DT_NEEDED && elf->needed_len < ARRAY_LEN(elf->needed)) {
            elf->needed[elf->needed_len++] = text;
        } else if (entry.d_tag == DT_RPATH || entry.d_tag == DT_RUNPATH) {
            elf->rpath = text;
        }
    }
    for (struct str text; str_split_next(&strings, '\0', &text);) {
        read_version(text, "GLIBC_2.", &elf->glibc);
        read_version(text, "GLIBCXX_3.4.", &elf->gcc);
        read_version(text, "GCC_", &elf->gcc);
    }
}

struct elf elf_parse(struct str file)
{
    Elf64_Ehdr head;
    read_struct(file, 0, &head, sizeof head);
    if (memcmp(head.e_ident, ELFMAG, SELFMAG) != 0) {
        return (struct elf){ .machine = 0 };
    }
    struct elf elf = { .machine = head.e_machine };
    for (size_t i = 0; i < head.e_phnum; i++) {
        Elf64_Phdr segment;
        read_struct(file, head.e_phoff + i * sizeof segment, &segment, sizeof segment);
        if (segment.p_type == PT_INTERP && segment.p_offset < file.len) {
            elf.loader = file.ptr + segment.p_offset;
        }
    }
    for (size_t i = 0; i < head.e_shnum; i++) {
        Elf64_Shdr section;
        Elf64_Shdr names;
        read_struct(file, head.e_shoff + i * sizeof section, &section, sizeof section);
        read_struct(file, head.e_shoff + section.sh_link * sizeof names, &names,
                    sizeof names);
        if (section.sh_type == SHT_DYNAMIC) {
            elf.dynamic = str_sub(file, section.sh_offset, section.sh_size);
            elf.strings = str_sub(file, names.sh_offset, names.sh_size);
            read_dynamic(&elf);
        }
    }
    return elf;
}

struct elf elf_read(const char *path, struct strbuf *bytes)
{
    char head[HEAD_BYTES] = "";
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = read_all_at(fd, head, sizeof head, 0);
    if (memcmp(head, ELFMAG, SELFMAG) == 0) {
        IGNORE_ERR(fsx_read_fd(fd, path, bytes, NULL), "copying the file reports it");
    } else if (n > 0) {
        strbuf_add(bytes, head, (size_t)n);
    }
    return elf_parse(strbuf_str(bytes));
}

/* Nothing moves in the file. The entry replaces DT_DEBUG, and its text replaces the
 * name of a weak symbol that only gprof defines. glibc ignores DT_DEBUG in a library.
 */
bool elf_set_rpath(struct strbuf *file, bool is_program)
{
    static const char rpath[] = "$ORIGIN/lib";
    struct elf elf = elf_parse(strbuf_str(file));
    size_t name = str_find(elf.strings, STR_LIT("__gmon_start__"));
    if (is_program && name >= elf.strings.len) {
        return false;
    }
    if (is_program) {
        memcpy(file->ptr + (elf.strings.ptr - file->ptr) + name, rpath, sizeof rpath);
    }
    for (size_t at = 0; at < elf.dynamic.len; at += sizeof(Elf64_Dyn)) {
        Elf64_Dyn entry;
        read_struct(elf.dynamic, at, &entry, sizeof entry);
        if (entry.d_tag == DT_RPATH || entry.d_tag == DT_RUNPATH
            || entry.d_tag == DT_DEBUG) {
            entry = is_program ? (Elf64_Dyn){ DT_RPATH, { name } }
                               : (Elf64_Dyn){ DT_DEBUG, { 0 } };
            memcpy(file->ptr + (elf.dynamic.ptr - file->ptr) + at, &entry,
                   sizeof entry);
        }
    }
    return elf.machine != 0;
}
