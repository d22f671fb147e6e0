/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_image.c – `winnow models image`: writes a container image and prints its
 * Kubernetes Deployment. */
#include "cli/io/io.h"

#include "cli/io/output.h"
#include "serving/image/image.h"

int cmd_image(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf deployment = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_MODEL_FOLDER struct model_folder model = { .name = NULL };
    const struct image_config config = { .model = &model,
                                         .base = opts->values[OPT_BASE],
                                         .python_env = opts->values[OPT_PYTHON_ENV],
                                         .reference = opts->values[OPT_IMAGE],
                                         .output = opts->values[OPT_OUTPUT],
                                         .warn = output_say };
    struct blob_hash digest;
    struct where where;
    struct err err = {};
    where_resolve(opts, &where);
    if (config.base == NULL || config.output == NULL) {
        (void)err_set(&err, ERR_USAGE,
                      "models image: expected --base IMAGE and -o FILE.tar");
        return output_fail(&err);
    }
    if (model_folder_open(&where, opts->args[1], &model, &err) != ERR_OK) {
        return output_fail(&err);
    }
    err = (struct err){};
    if (image_build(&config, &digest, &deployment, &err) != ERR_OK) {
        return output_fail(&err);
    }
    output_say("wrote %s, with the digest sha256:%s", config.output, digest.hex);
    return output_flush(&deployment);
}
