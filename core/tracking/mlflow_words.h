/* SPDX-License-Identifier: Apache-2.0 */
/* mlflow_words.h – strings of MLflow's server that its clients match on. */
#ifndef CORE_TRACKING_MLFLOW_WORDS_H
#define CORE_TRACKING_MLFLOW_WORDS_H

/* The version whose calls are answered here. From 3.4 on clients would also send spans
 * of traces, which are not. */
#define MLFLOW_VERSION "3.3.2"

/* Clients send a file whole only after a refusal that begins with these words. */
#define MLFLOW_NO_MULTIPART                                                            \
    "Multipart upload is not supported for the current artifact repository"

#endif
