/* SPDX-License-Identifier: Apache-2.0 */
/* free_pages.c – reads the freelist (sqlite.org/fileformat2.html#the_freelist). Each of
 * its trunk pages has the number of the next one, a count, and so many leaf pages. */
#include "store/journal/journal.h"

#include "base/big_endian.h"
#include "base/sys/read_at.h"

/* Offsets in the file's header. */
enum {
    AT_PAGE_SIZE = 16,
    AT_FIRST_TRUNK = 32,
    AT_FREE_COUNT = 36
};
#define LEAVES_MAX (DB_PAGE_BYTES / 4 - 2)

static bool read_page(int fd, uint64_t number, uint8_t page[DB_PAGE_BYTES])
{
    return read_all_at(fd, page, DB_PAGE_BYTES, (number - 1) * DB_PAGE_BYTES)
           == DB_PAGE_BYTES;
}

static bool mark_leaves(int fd, uint32_t pages, bool *is_free)
{
    uint8_t page[DB_PAGE_BYTES];
    if (!read_page(fd, 1, page)
        || big_endian_get(page + AT_PAGE_SIZE, 2) != DB_PAGE_BYTES) {
        return false;
    }
    uint64_t left = big_endian_get(page + AT_FREE_COUNT, 4);
    for (uint64_t trunk = big_endian_get(page + AT_FIRST_TRUNK, 4); trunk != 0;
         trunk = big_endian_get(page, 4)) {
        uint64_t leaves =
            read_page(fd, trunk, page) ? big_endian_get(page + 4, 4) : UINT64_MAX;
        if (leaves > LEAVES_MAX || leaves >= left) {
            return false;
        }
        left -= 1 + leaves;
        for (size_t i = 0; i < leaves; i++) {
            uint64_t leaf = big_endian_get(page + 8 + 4 * i, 4);
            if (leaf < 2 || leaf > pages || is_free[leaf]) {
                return false;
            }
            is_free[leaf] = true;
        }
    }
    return left == 0;
}

bool *free_pages_read(int db_fd, uint32_t pages)
{
    bool *is_free = mem_alloc_array((size_t)pages + 1, sizeof *is_free);
    if (!mark_leaves(db_fd, pages, is_free)) {
        memset(is_free, 0, ((size_t)pages + 1) * sizeof *is_free);
    }
    return is_free;
}
