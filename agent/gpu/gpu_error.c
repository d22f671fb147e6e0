/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_error.c – recognises GPU out-of-memory errors in a failed program's output.
 *
 * It matters only for a trial that had no other beside it, to decide whether a free or
 * a larger GPU is worth an attempt. So the phrases are broad. */
#include "agent/gpu/gpu_watch.h"

static const char *const OUT_OF_MEMORY[] = {
    "out of memory", /* CUDA and HIP, and through them PyTorch, NCCL, Triton, XGBoost */
    "Out of memory", /* CuPy, XLA */
    "OUT_OF_MEMORY",
    "ALLOC_FAILED", /* cuBLAS, cuDNN */
    "ALLOCATION_FAILED",
    "Memory allocation error on worker", /* XGBoost */
    "by allocator GPU_", /* TensorFlow, after "OOM when allocating tensor" */
    "failed to allocate memory [Op:",
    "Dst tensor is not initialized",
    "RESOURCE_EXHAUSTED: Failed to allocate", /* XLA */
    "desired GPU memory utilization",         /* vLLM */
    "increasing `gpu_memory_utilization`",
    NULL
};
static const char *const WARNINGS[] = { "WARNING", "Warning", "warning", NULL };
/* Signs that a later traceback results from the error: a chained exception, a
 * destructor, or a launcher such as torchrun or vLLM's. */
static const char *const CONSEQUENCES[] = { "During handling of the above exception",
                                            "was the direct cause of",
                                            "Exception ignored",
                                            "ChildFailedError",
                                            "CalledProcessError",
                                            "See root cause above",
                                            NULL };

static bool contains_any(struct str text, const char *const *parts)
{
    while (*parts != NULL && !str_contains(text, *parts)) {
        parts++;
    }
    return *parts != NULL;
}

bool gpu_error_is_out_of_memory(struct str output)
{
    bool is_found = false;
    struct str after = STR_LIT("");
    struct str line;
    while (str_split_next(&output, '\n', &line)) {
        if (contains_any(line, OUT_OF_MEMORY) && !contains_any(line, WARNINGS)) {
            is_found = true;
            after = output;
        }
    }
    bool has_later_error = str_contains(after, "Traceback (most recent call last)");
    return is_found && (!has_later_error || contains_any(after, CONSEQUENCES));
}
