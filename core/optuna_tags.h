/* SPDX-License-Identifier: Apache-2.0 */
/* optuna_tags.h – the tags that relate runs to an Optuna study. A sweep of
 * `winnow optuna` is one call of `optimize`, so its study may have earlier trials. */
#ifndef CORE_OPTUNA_TAGS_H
#define CORE_OPTUNA_TAGS_H

/* Of a run: its number in the study. A trial has it only if its own number differs. */
#define TAG_OPTUNA_NUMBER "optuna.number"
/* Of a sweep whose study had complete, feasible trials before it, as JSON:
 * {count, best?: {number, value, trial?}}. There is no `best` with several objectives.
 * `trial` is SWEEP/NUMBER if winnow ran it, perhaps in another home. */
#define TAG_OPTUNA_EARLIER "optuna.earlier"
/* Of a run that was copied from a study: the digest of its trial. */
#define TAG_OPTUNA_DIGEST "optuna.digest"
/* Of a trial whose objective has returned or raised. */
#define TAG_OPTUNA_RESULT "optuna.result"

#endif
