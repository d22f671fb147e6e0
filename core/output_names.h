/* SPDX-License-Identifier: Apache-2.0 */
/* output_names.h – where a trial's declared `outputs` are recorded.
 *
 * Each output is one artifact, a directory being a tar, and one tag. The tag holds the
 * output as a pinned input, in JSON, and remains when the artifact is removed. */
#ifndef CORE_OUTPUT_NAMES_H
#define CORE_OUTPUT_NAMES_H

#define OUTPUTS_DIR "winnow-outputs"
/* The only retention rule that applies to these artifacts. */
#define OUTPUTS_PATTERN OUTPUTS_DIR "/**"
/* Followed by the output's position in the sweep file, from 0. */
#define TAG_OUTPUT_PREFIX "winnow.output."

#endif
