/* SPDX-License-Identifier: Apache-2.0 */
/* registry_words.h – strings with a special meaning in MLflow's model registry. */
#ifndef CLIENT_MLFLOW_REGISTRY_WORDS_H
#define CLIENT_MLFLOW_REGISTRY_WORDS_H

/* Prompts are registered models with this tag. Searches return them only if the filter
 * names it. */
#define MLFLOW_PROMPT_TAG    "mlflow.prompt.is_prompt"
#define MLFLOW_PROMPT_FILTER "tag.`" MLFLOW_PROMPT_TAG "` = 'true'"

/* A deleted version remains in this stage, so that its number is not reused. */
#define MLFLOW_STAGE_DELETED "Deleted_Internal"

#endif
