/* SPDX-License-Identifier: Apache-2.0 */
/* private_name.h – names the private experiment that each caller has in a home with
 * users. Only that caller can create it, and it starts hidden from `everybody`. */
#ifndef CORE_ACCESS_PRIVATE_NAME_H
#define CORE_ACCESS_PRIVATE_NAME_H

/* Followed by the caller's name. */
#define PRIVATE_EXPERIMENT_PREFIX "winnow-private/"

/* Followed by a model's name: the experiment with samples of its requests. It has the
 * model's editors and managers, and is renamed and deleted with the model. */
#define MONITORING_EXPERIMENT_PREFIX "winnow-monitoring/"
/* In the name that it gets when its model is deleted. */
#define MONITORING_DELETED_MARK " (of a deleted model, "
/* Creating a run with this tag returns the experiment's active run with the same value,
 * if there is one, so that racing servers share a window. */
#define MONITORING_KEY_TAG "winnow.window.key"
/* Starts the key of a copied reference or importance, which is an internal run. */
#define MONITORING_RESULT_KEY "result "

#endif
