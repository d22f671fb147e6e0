/* SPDX-License-Identifier: Apache-2.0 */
/* trial_data.c – gives an attempt its inputs, and checks that they stay unchanged. */
#include "agent/internal.h"

#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/prepare/prepare.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "core/cause.h"
#include "core/spec/input_spec.h"
#include "core/spec/sweep_spec.h"
#include "package/show.h"

struct attempt_input {
    char *copy_dir;            /* of its private copy; NULL: it uses the shared one */
    struct input_watch *watch; /* of the private copy */
};

struct trial_data {
    size_t len;
    char **paths;
    struct attempt_input *inputs;
    size_t changed;      /* index of an input that has changed; len: none */
    char *changed_entry; /* in that input; NULL: unknown */
    void (*done)(struct trial *trial);
};

static uint64_t input_bit(size_t index)
{
    return (uint64_t)1 << index % 64;
}

/* The other nodes of a trial do not see a local cache, but may see its work-dir. */
static bool other_nodes_need_copy(const struct trial *trial)
{
    return trial->sweep->spec->run.resources.nodes > 1
           && network_fs_of(trial->agent->preparer.cache_dir) == NULL
           && network_fs_of(trial->agent->work_dir) != NULL;
}

struct trial_data *trial_data_create(const struct trial *trial,
                                     struct trial_words *words)
{
    const struct prepared_inputs *shared = &trial->prepared->inputs;
    if (shared->len == 0) {
        return NULL;
    }
    uint64_t copied =
        other_nodes_need_copy(trial) ? UINT64_MAX : trial->sweep->private_inputs;
    struct trial_data *data = mem_alloc(sizeof *data);
    data->len = data->changed = shared->len;
    data->paths = mem_alloc_array(data->len, sizeof *data->paths);
    data->inputs = mem_alloc_array(data->len, sizeof *data->inputs);
    for (size_t i = 0; i < data->len; i++) {
        const char *path = shared->ptr[i].path;
        if (shared->ptr[i].entry.fd >= 0 && (copied & input_bit(i)) != 0) {
            char *dir = mem_printf("%s/input-%zu", words->tmp_dir, i);
            data->inputs[i].copy_dir = dir;
            data->paths[i] = fsx_path_join(dir, text_base_name(path));
        } else {
            data->paths[i] = mem_strdup(path);
        }
    }
    words->inputs = (const char *const *)data->paths;
    return data;
}

/* ---- checkpoints of attempts that were never checked ---- */

/* The state of the inputs. Cached copies can only be compared on the same machine. */
struct inputs_seal {
    uint64_t in_place, cached;
    uint64_t machine; /* 0: no input is cached */
};

static struct inputs_seal seal_inputs(const struct trial *trial)
{
    const struct prepared_inputs *shared = &trial->prepared->inputs;
    struct inputs_seal seal = {};
    char host[256] = "";
    IGNORE_ERR(gethostname(host, sizeof host - 1), "the paths may still differ");
    for (size_t i = 0; i < shared->len; i++) {
        const struct prepared_input *input = &shared->ptr[i];
        if (input->entry.fd < 0) {
            seal.in_place += input_watch_seal(input->watch);
            continue;
        }
        seal.cached += input_watch_seal(input->watch);
        seal.machine += str_hash64(str_from(host)) ^ str_hash64(str_from(input->path));
    }
    return seal;
}

static bool rejects_checkpoint(struct trial *trial, const char *dir)
{
    AUTO_FREE char *path = checkpoint_seal_path(dir);
    AUTO_STRBUF struct strbuf saved = STRBUF_INIT(SIZE_MAX / 2);
    struct inputs_seal was = {};
    if (trial->prepared->inputs.len == 0
        || fsx_read_file(path, &saved, NULL) != ERR_OK) {
        return false;
    }
    if (saved.len == sizeof was) {
        memcpy(&was, saved.ptr, sizeof was);
    }
    struct inputs_seal now = seal_inputs(trial);
    bool rejects = was.in_place != now.in_place
                   || (was.machine == now.machine && was.cached != now.cached);
    if (rejects || was.machine != now.machine) {
        AUTO_FREE char *text = mem_printf(
            "trial %u was interrupted before its inputs were checked; %s",
            trial->key.trial,
            rejects ? "they have changed since, so its checkpoint is discarded"
                    : "it resumes, but the copies that it read on another agent "
                      "cannot be verified");
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
        artifacts_warn(trial, str_from(text));
    }
    return rejects;
}

enum err_code trial_data_take_checkpoint(struct trial *trial,
                                         bool fresh,
                                         struct checkpoint *out,
                                         struct err *err)
{
    enum err_code code =
        checkpoint_take(trial->agent, trial->sweep, trial->key, fresh, out, err);
    if (code != ERR_OK || !out->is_used || !rejects_checkpoint(trial, out->dir)) {
        return code;
    }
    mem_free(mem_take(&out->dir));
    out->is_rejected = true;
    return checkpoint_take(trial->agent, trial->sweep, trial->key, true, out, err);
}

static enum err_code seal_checkpoint(const struct trial *trial, struct err *err)
{
    AUTO_FREE char *path = checkpoint_seal_path(trial->checkpoint_dir);
    struct inputs_seal seal = seal_inputs(trial);
    return fsx_write_atomic(path, &seal, sizeof seal, 0644, err);
}

/* ---- before and after an attempt ---- */

static enum err_code copy_input(const struct trial *trial, size_t i, struct err *err)
{
    const struct input_spec *spec = &trial->sweep->spec->inputs.ptr[i];
    const char *path = trial->prepared->inputs.ptr[i].path;
    struct attempt_input *input = &trial->data->inputs[i];
    AUTO_FREE char *from = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    enum err_code code = fsx_copy_tree(from, input->copy_dir, NULL, 0, err);
    if (code != ERR_OK) {
        (void)err_wrap(err, "cannot make a private copy of input '%s'", spec->name);
        return code;
    }
    struct input_watch_config config = { .path = trial->data->paths[i],
                                         .hash = spec->hash,
                                         .place = INPUT_PRIVATE };
    input->watch = input_watch_create(&config);
    return ERR_OK;
}

enum err_code trial_data_ready(const struct trial *trial, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < trial->data->len && code == ERR_OK; i++) {
        AUTO_FREE char *entry = NULL;
        bool is_copied = trial->data->inputs[i].copy_dir != NULL;
        if (is_copied) {
            code = copy_input(trial, i, err);
        }
        /* After copying, so that this also vouches for the copy. Otherwise it only
         * saves a wasted attempt, which is not worth a second scan of a large input. */
        struct input_watch *watch = trial->prepared->inputs.ptr[i].watch;
        if ((is_copied || !input_watch_is_large(watch))
            && !input_watch_check(watch, &entry)) {
            code = err_set(err, ERR_STATE, "input '%s' has changed",
                           trial->sweep->spec->inputs.ptr[i].name);
        }
    }
    return code == ERR_OK && trial->checkpoint_dir != NULL ? seal_checkpoint(trial, err)
                                                           : code;
}

static void check_run(uv_work_t *work)
{
    const struct trial *trial = container_of(work, struct trial, copy);
    struct trial_data *data = trial->data;
    for (size_t i = 0; i < data->len && data->changed == data->len; i++) {
        struct input_watch *own = data->inputs[i].watch;
        if (!input_watch_check(own != NULL ? own : trial->prepared->inputs.ptr[i].watch,
                               &data->changed_entry)) {
            data->changed = i;
        }
    }
}

static void report_change(struct trial *trial)
{
    const struct trial_data *data = trial->data;
    size_t i = data->changed;
    if (i == data->len) {
        if (trial->checkpoint_dir != NULL) {
            AUTO_FREE char *seal = checkpoint_seal_path(trial->checkpoint_dir);
            unlink(seal);
        }
        return;
    }
    const char *name = trial->sweep->spec->inputs.ptr[i].name;
    AUTO_FREE char *entry =
        data->changed_entry != NULL
            ? mem_printf(" (%s)", show_path(data->changed_entry).text)
            : mem_strdup("");
    /* A cleaner that removes the work-dir takes private copies with it. */
    trial->input_was_shared = data->inputs[i].copy_dir == NULL || trial->saw_loss;
    trial->input_change =
        trial->input_was_shared
            ? mem_printf("input '%s'%s was modified while the trial ran, by it or by "
                         "another program, %s",
                         name, entry, cause_text(CAUSE_DISCARDED))
            : mem_printf("the trial modified its input '%s'%s, %s"
                         "; inputs are read-only: change a copy in $WINNOW_TMP instead",
                         name, entry, cause_text(CAUSE_DISCARDED));
    if ((trial->sweep->private_inputs & input_bit(i)) == 0) {
        trial->sweep->private_inputs |= input_bit(i);
        bool is_cached = trial->prepared->inputs.ptr[i].entry.fd >= 0;
        AUTO_FREE char *notice = mem_printf(
            "%s%s", trial->input_change,
            is_cached ? "; later attempts get private copies, which takes longer" : "");
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, notice);
    }
    artifacts_warn(trial, str_from(trial->input_change));
    if (trial->checkpoint_dir != NULL) {
        checkpoint_unspare(trial->checkpoint_dir); /* no retry may resume from it */
        checkpoint_drop(trial->agent, trial->sweep, trial->key, &trial->run_id);
    }
}

static void check_done(uv_work_t *work, int)
{
    struct trial *trial = trial_work_done(work);
    if (trial == NULL) {
        return;
    }
    report_change(trial);
    trial->data->done(trial);
}

void trial_data_check(struct trial *trial, void (*done)(struct trial *trial))
{
    if (trial->data == NULL) {
        done(trial);
        return;
    }
    trial->data->done = done;
    trial->copying = true;
    int rc = uv_queue_work(trial->agent->loop, &trial->copy, check_run, check_done);
    ASSERT(rc == 0); /* only a missing callback makes it fail */
}

void trial_data_destroy(struct trial_data *data)
{
    if (data == NULL) {
        return;
    }
    for (size_t i = 0; i < data->len; i++) {
        input_watch_destroy(data->inputs[i].watch);
        mem_free(data->inputs[i].copy_dir);
        mem_free(data->paths[i]);
    }
    mem_free(data->inputs);
    mem_free(data->paths);
    mem_free(data->changed_entry);
    mem_free(data);
}
