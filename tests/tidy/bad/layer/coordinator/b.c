/* SPDX-License-Identifier: Apache-2.0 */
/* b.c – a room that looks up to one above it. */
#include "coordinator/http/http_thread.h"
