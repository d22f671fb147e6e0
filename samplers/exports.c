/* SPDX-License-Identifier: Apache-2.0 */
/* exports.c – functions that libwinnow exports in addition to the study interface. */
#include "samplers/sampler.h"

const char *winnow_err_text(enum err_code code)
{
    return err_text(code);
}

const char *winnow_err_name(enum err_code code)
{
    return err_name(code);
}
