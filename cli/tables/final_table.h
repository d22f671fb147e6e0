/* SPDX-License-Identifier: Apache-2.0 */
/* final_table.h – the table of results that follows a sweep. */
#ifndef CLI_TABLES_FINAL_TABLE_H
#define CLI_TABLES_FINAL_TABLE_H

#include "base/strbuf.h"

struct look;
struct where;

/* Appends the table of `ref` if it is short, and the command for it. */
void final_table_add(struct look *look,
                     const struct where *where,
                     const char *ref,
                     struct strbuf *out);

#endif
