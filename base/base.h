/* SPDX-License-Identifier: Apache-2.0 */
/* base.h – what nearly every file uses: errors, memory, strings, arrays and limits. */
#ifndef BASE_BASE_H
#define BASE_BASE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "base/bits.h"
#include "base/compiler.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/owned.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/text.h"
#include "base/vec.h"

#endif
