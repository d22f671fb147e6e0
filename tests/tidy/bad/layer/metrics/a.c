/* SPDX-License-Identifier: Apache-2.0 */
/* a.c – a room that looks up to one above it. */
#include "agent/gpu/gpus.h"
