/* SPDX-License-Identifier: Apache-2.0 */
/* elf.c – reads what a 64-bit program needs in order to start. */
#include <fcntl.h>

#include "base/num.h"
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

static void read_dynamic(struct str dynamic, struct str strings, struct elf *elf)
{
    for (size_t at = 0; at < dynamic.len; at += sizeof(Elf64_Dyn)) {
        Elf64_Dyn entry;
        read_struct(dynamic, at, &entry, sizeof entry);
        if (entry.d_tag == DT_NEEDED && entry.d_un.d_val < strings.len
            && elf->needed_len < ARRAY_LEN(elf->needed)) {
            elf->needed[elf->needed_len++] = strings.ptr + entry.d_un.d_val;
        }
    }
    for (struct str text; str_split_next(&strings, '\0', &text);) {
        uint64_t minor = 0;
        if (str_starts(text, STR_LIT("GLIBC_2."))
            && num_parse_u64(str_sub(text, strlen("GLIBC_2."), 2), &minor) == ERR_OK
            && minor > elf->glibc) {
            elf->glibc = minor;
        }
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
            read_dynamic(str_sub(file, section.sh_offset, section.sh_size),
                         str_sub(file, names.sh_offset, names.sh_size), &elf);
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
