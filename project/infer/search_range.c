/* SPDX-License-Identifier: Apache-2.0 */
/* search_range.c – chooses a search range for a setting from its name and default,
 * using tables of common hyperparameter names. */
#include "project/infer/search_range.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

#include "base/ascii.h"
#include "base/num.h"
#include "core/spec/spec_sections.h"
#include "project/infer/distribution.h"
#include "project/infer/find.h"

enum {
    NAME_SIZE = 128,
    DIGITS = 6 /* so that 0.1 / 100 is not 0.0010000000000000002 */
};

static char to_lower(char c)
{
    return (char)tolower((unsigned char)c);
}

static void end_word(char *name, size_t *len)
{
    if (name[*len - 1] != '_') {
        name[(*len)++] = '_';
    }
}

/* Normalises a flag so that each word is between underscores: "--learning-rate",
 * "learningRate" and "optim.learning_rate" all end in "_learning_rate_". */
static void normal_name(const char *flag, char name[NAME_SIZE])
{
    size_t len = 1;
    bool low = false; /* the previous character was lower case */
    name[0] = '_';
    for (const char *at = flag; *at != '\0' && len + 3 < NAME_SIZE; at++) {
        bool capital = *at >= 'A' && *at <= 'Z';
        if (!ascii_is_alnum(*at) || (low && capital)) {
            end_word(name, &len);
        }
        if (ascii_is_alnum(*at)) {
            name[len++] = to_lower(*at);
        }
        low = *at >= 'a' && *at <= 'z';
    }
    end_word(name, &len);
    name[len] = '\0';
}

/* ---- settings that are not hyperparameters ---- */

static const struct {
    const char *names;
    const char *why; /* NULL: not listed in the file */
} skipped_names[] = {
    { "^_(?:h|help\\w*|version|usage|config|cfg|print_config|install_completion|"
      "show_completion|flagfile|fromenv|tryfromenv|undefok|tab_completion_\\w+|"
      "only_check_args|pdb|pdb_post_mortem|profile_file|run_with_\\w+|"
      "use_cprofile_\\w+|hydra_\\w+)_$|^_$",
      NULL },
    { "_(?:seed|random_state|rng)_$", "fixed, so that trials are comparable" },
    { "^_(?:(?:n|num|max|total|num_train|train|training)_)?(?:epochs?|iterations?|"
      "iters?|rounds?|boost_rounds?|timesteps|updates)_$|_epochs_$|"
      "^_(?:max|total|num|train|training|num_train|num_training)_steps_$",
      "training length; early stopping prunes poor trials" },
    { "_(?:test|eval|val|valid|validation|predict)_(?:batch_size|bs|batch)_$",
      "does not affect training" },
    { "_(?:test|val|valid|validation|holdout|dev|train)_(?:size|fraction|frac|ratio|"
      "split|"
      "share|pct|percent)_$|_(?:cv|folds?|kfolds?|nfolds?|splits|scoring|metrics?|"
      "subset)_$|"
      "_on_(?:val|valid|validation|test)_$",
      "changes the evaluation, so results would not be comparable" },
    { "_(?:n|num|nb)_(?:classes|class|labels|outputs)_$", "determined by the data" },
    { "_(?:paths?|dir|directory|files?|filename|folder|data|datasets?|root|output|out|"
      "input|checkpoints?|ckpt|resume|resume_from|cache|url|uri|pretrained|weights|"
      "model_name_or_path|tokenizer_name|logdir|output_dir)_$",
      "a file or directory" },
    { "_(?:devices?|gpus?|cuda|accel|accelerator|tpu|cpu|mps|rank|world_size|nodes|"
      "port|host|workers|threads?|nthreads?|njobs|jobs|n_jobs|processes|nproc\\w*|"
      "fp16|bf16|tf32|amp|precision|half|compile|backend|distributed|pin_memory|"
      "prefetch\\w*|master)_",
      "a hardware or runtime setting" },
    { "_(?:verbose|verbosity|quiet|silent|debug|logs?|logging|logger|print|progress|"
      "plot|wandb|tensorboard|mlflow|interval|freq|frequency|every|report|tracking|"
      "notes?|tags?|dry_run|demo|eval|evaluate|visuali[sz]e|save|load|restore|push|"
      "overwrite)_|_(?:run|exp|experiment|project|model|entity)_name_$|"
      "^_(?:v|q|name|project|entity|experiment|test|predict|do_\\w+)_$",
      "a logging, output or mode setting" },
};

static bool
is_skipped(const struct setting *setting, const char *name, struct range_choice *out)
{
    bool path = setting->type == SETTING_PATH
                || (setting->default_value != NULL
                    && strchr(setting->default_value, '/') != NULL);
    for (size_t i = 0;
         i < ARRAY_LEN(skipped_names) && !finds("_train_batch_size_$", str_from(name));
         i++) {
        if (finds(skipped_names[i].names, str_from(name))) {
            *out = (struct range_choice){ .kind = skipped_names[i].why == NULL
                                                      ? RANGE_HIDE
                                                      : RANGE_SKIP,
                                          .why = skipped_names[i].why };
            return true;
        }
    }
    *out = (struct range_choice){ .kind = RANGE_SKIP, .why = "a file or directory" };
    return path;
}

/* ---- numbers ---- */

enum shape {
    SHAPE_RATE,    /* learning rate: log scale, rarely above 1 */
    SHAPE_PENALTY, /* orders of magnitude */
    SHAPE_DROP,    /* a share that is rarely above a half */
    SHAPE_SHARE,   /* from 0 to 1 */
    SHAPE_SAMPLE,  /* a share of data or columns, where 1 is all */
    SHAPE_NEAR_1,  /* momentum, decay, discount */
    SHAPE_POWER,   /* powers of two */
    SHAPE_COUNT,   /* a few layers */
    SHAPE_NR
};

/* The first match applies. `default_value` is used if the program's is unknown. */
static const struct {
    const char *names;
    double default_value;
    enum shape shape;
    bool real; /* also when its default looks like an integer */
} known[] = {
    { "_(?:batch_size|batchsize|batch|bs|minibatch|minibatch_size)_", 64, SHAPE_POWER,
      false },
    { "_lr_(?:decay|gamma|factor)_|_(?:momentum|discount|ema|ema_decay|polyak|"
      "gae_lambda|beta_?[12]|rho)_",
      0.9, SHAPE_NEAR_1, true },
    { "_(?:lr|learning_rate|learningrate|eta|step_size)_|_lr\\w*_$|^_rate_$", 0.01,
      SHAPE_RATE, true },
    { "_(?:dropout|drop|drop_rate|drop_path|droprate|label_smoothing|smoothing)_", 0.2,
      SHAPE_DROP, true },
    { "_(?:subsample|colsample\\w*|bagging_fraction|feature_fraction|max_samples)_", 1,
      SHAPE_SAMPLE, true },
    { "_(?:prob|probability|p|ratio|fraction|share|portion|l1_ratio|mixup|cutmix)_$",
      0.5, SHAPE_SHARE, true },
    { "_(?:weight_decay|wd|decay|l1|l2|reg|regulari[sz]ation|penalty|alpha|lambda|"
      "reg_\\w+|c|cost|gamma|tol|eps|epsilon|temperature|ent_coef|min_child_weight)_$",
      (double)NAN, SHAPE_PENALTY, true },
    { "_(?:layers|depth|blocks|heads|kernel_size|degree)_", 3, SHAPE_COUNT, false },
    { "_(?:hidden|units|dim|width|embed|embedding|channels|filters|features|neurons|"
      "size)_",
      64, SHAPE_POWER, false },
};

static bool is_known(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (finds(known[i].names, str_from(name))) {
            return true;
        }
    }
    return false;
}

static void put_range(const struct setting *setting,
                      const char *kind,
                      double low,
                      double high,
                      bool log,
                      struct strbuf *out)
{
    low = setting->low > low ? setting->low : number_round(low, DIGITS);
    high = fmax(low, setting->high < high ? setting->high : number_round(high, DIGITS));
    strbuf_addf(out, "{%s: [", kind);
    number_print(low, out);
    strbuf_adds(out, ", ");
    number_print(high, out);
    strbuf_addf(out, "]%s}", log && low > 0 ? ", scale: log" : "");
}

/* Powers of two from a quarter of the default to four times the default. */
static void
put_powers(const struct setting *setting, double default_value, struct strbuf *out)
{
    double values[5] = { default_value };
    size_t len = 0;
    for (int i = -2; i <= 2; i++) {
        double value = floor(ldexp(default_value, i));
        bool allowed =
            value >= 1 && !(value < setting->low) && !(value > setting->high);
        if (allowed && (len == 0 || value != values[len - 1])) {
            values[len++] = value;
        }
    }
    strbuf_adds(out, len == 2 ? "{choice: [" : "["); /* two could be a range */
    for (size_t i = 0; i == 0 || i < len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        number_print(values[i], out);
    }
    strbuf_adds(out, len == 2 ? "]}" : "]");
}

static void
put_near_one(const struct setting *setting, double default_value, struct strbuf *out)
{
    if (default_value > 0.5 && default_value < 1) {
        double gap = 1 - default_value;
        put_range(setting, "float", fmax(0, 1 - 5 * gap), 1 - gap / 10, false, out);
    } else {
        put_range(setting, "float", 0, 0.99, false, out);
    }
}

static void
put_penalty(const struct setting *setting, double default_value, struct strbuf *out)
{
    if (default_value > 0.5 && default_value < 1) {
        put_near_one(setting, default_value,
                     out); /* a factor, such as a scheduler's gamma */
    } else if (default_value == 0) {
        /* 0 is off, and has no logarithm. */
        strbuf_adds(out, "[0, 1e-5, 1e-4, 1e-3, 1e-2]");
    } else {
        put_range(setting, "float", default_value / 100, default_value * 100, true,
                  out);
    }
}

static void
put_count(const struct setting *setting, double default_value, struct strbuf *out)
{
    if (setting->low < setting->high && setting->high <= 64) {
        put_range(setting, "int", setting->low, setting->high, false, out);
    } else if (default_value <= 16) {
        put_range(setting, "int", 1, fmax(4, 2 * default_value), false, out);
    } else {
        put_range(setting, "int", floor(default_value / 4), 4 * default_value, true,
                  out);
    }
}

static void put_shape(enum shape shape,
                      const struct setting *setting,
                      double default_value,
                      struct strbuf *out)
{
    switch (shape) {
    case SHAPE_RATE:
        default_value = default_value > 0 ? default_value : 0.01;
        put_range(setting, "float", default_value / 100,
                  default_value < 1 ? fmin(default_value * 100, 1) : default_value * 10,
                  true, out);
        return;
    case SHAPE_PENALTY:
        put_penalty(setting, default_value, out);
        return;
    case SHAPE_DROP:
        put_range(setting, "float", 0, default_value > 0.5 ? 0.9 : 0.5, false, out);
        return;
    case SHAPE_SHARE:
        put_range(setting, "float", 0, 1, false, out);
        return;
    case SHAPE_SAMPLE:
        put_range(setting, "float", 0.3, 1, false, out);
        return;
    case SHAPE_NEAR_1:
        put_near_one(setting, default_value, out);
        return;
    case SHAPE_POWER:
        put_powers(setting, default_value, out);
        return;
    case SHAPE_COUNT:
        put_count(setting, default_value, out);
        return;
    case SHAPE_NR:
        break;
    }
    UNREACHABLE();
}

/* Chooses the shape for an unknown name from the default's magnitude; SHAPE_NR if
 * there is none. */
static enum shape shape_of_size(double default_value, bool integer)
{
    if (integer) {
        return default_value >= 1 ? SHAPE_COUNT : SHAPE_NR;
    }
    if (default_value >= 0.9 && default_value < 1) {
        return SHAPE_NEAR_1;
    }
    if (default_value >= 0.1 && default_value < 1) {
        return SHAPE_SHARE;
    }
    return default_value > 0 ? SHAPE_PENALTY : SHAPE_NR;
}

/* Returns false if no range can be inferred. */
static bool put_number(const struct setting *setting,
                       const char *name,
                       struct str text,
                       struct strbuf *out)
{
    double default_value = (double)NAN;
    int64_t ignored = 0;
    if (finds("_(?:solver|type|mode|kind|method|algorithm|id|index|version)_$",
              str_from(name))) {
        return false; /* an identifier, not a quantity */
    }
    bool has_default = num_parse_f64(text, &default_value) == ERR_OK;
    bool integer =
        setting->type == SETTING_INT
        || (setting->type == SETTING_ANY && num_parse_i64(text, &ignored) == ERR_OK);
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (finds(known[i].names, str_from(name))) {
            default_value = has_default ? default_value : known[i].default_value;
            bool fits = !isnan(default_value) && default_value >= 0
                        && (setting->type != SETTING_INT || !known[i].real)
                        && (setting->type != SETTING_FLOAT || known[i].real)
                        && (known[i].real || default_value >= 1);
            if (fits) {
                put_shape(known[i].shape, setting, default_value, out);
                return true;
            }
            break;
        }
    }
    if (setting->low < setting->high) {
        put_range(setting, integer ? "int" : "float", setting->low, setting->high,
                  false, out);
        return true;
    }
    enum shape shape = has_default ? shape_of_size(default_value, integer) : SHAPE_NR;
    if (shape != SHAPE_NR) {
        put_shape(shape, setting, default_value, out);
    }
    return shape != SHAPE_NR;
}

void search_range_for_number(const struct setting *setting,
                             struct str default_value,
                             struct strbuf *value)
{
    char name[NAME_SIZE];
    normal_name(setting->flag, name);
    if (!put_number(setting, name, default_value, value)) {
        strbuf_addf(value, "[%.*s]", STR_ARG(default_value));
    }
}

/* ---- the rest ---- */

/* As YAML that reads back as the same word. */
static void put_word(const char *word, struct strbuf *out)
{
    double number = 0;
    if (num_parse_f64(str_from(word), &number) == ERR_OK) {
        strbuf_adds(out, word);
    } else {
        spec_print_text(word, out);
    }
}

static void put_choices(const struct setting *setting, struct strbuf *out)
{
    double number = 0;
    /* Two numbers could be a range. */
    bool range = setting->choices_len == 2
                 && num_parse_f64(str_from(setting->choices[0]), &number) == ERR_OK
                 && num_parse_f64(str_from(setting->choices[1]), &number) == ERR_OK;
    strbuf_adds(out, range ? "{choice: [" : "[");
    for (size_t i = 0; i < setting->choices_len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        put_word(setting->choices[i], out);
    }
    strbuf_adds(out, range ? "]}" : "]");
}

/* Uses the program's spelling; YAML booleans would be passed as `true` and `false`. */
static void put_boolean(const struct setting *setting, struct strbuf *out)
{
    bool python = setting->form != FORM_SWITCH && setting->default_value != NULL
                  && isupper((unsigned char)setting->default_value[0]);
    strbuf_adds(out, python ? "[\"False\", \"True\"]" : "[false, true]");
}

/* For a list of sizes, the choices are the list halved, unchanged and doubled. */
static bool put_list(struct str default_value, struct strbuf *out)
{
    bool bare =
        default_value.ptr[0] != '['; /* a string with commas, which needs quotes */
    struct str parts[16];
    size_t len = setting_parts(default_value, parts, ARRAY_LEN(parts));
    int64_t size = 0;
    for (size_t i = 0; i < len; i++) {
        if (num_parse_i64(parts[i], &size) != ERR_OK || size < 2) {
            return false;
        }
    }
    for (int shift = -1; len > 0 && shift <= 1; shift++) {
        strbuf_adds(out, shift < 0 ? "[" : ", ");
        for (size_t i = 0; i < len; i++) {
            IGNORE_ERR(num_parse_i64(parts[i], &size), "read above");
            strbuf_adds(out, i > 0 ? "," : bare ? "\"" : "[");
            number_print(floor(ldexp((double)size, shift)), out);
        }
        strbuf_addc(out, bare ? '"' : ']');
    }
    strbuf_adds(out, len > 0 ? "]" : "");
    return len > 0;
}

static struct range_choice skip(const char *why)
{
    return (struct range_choice){ .kind = RANGE_SKIP, .why = why };
}

struct range_choice search_range_choose(const struct setting *setting,
                                        struct strbuf *value)
{
    char name[NAME_SIZE];
    struct range_choice choice;
    normal_name(setting->flag, name);
    if (is_skipped(setting, name, &choice)) {
        return choice;
    }
    choice = (struct range_choice){ .kind = RANGE_SEARCH, .known = is_known(name) };
    if (setting->many) {
        return choice; /* see search_range_for_number */
    }
    if (setting->no_effect && setting->off == NULL) {
        return skip("has no effect: it sets the default value");
    }
    if (setting->always_true) {
        return skip("type=bool parses every value as true, even `False`");
    }
    if (setting->form == FORM_SWITCH && setting->off != NULL) {
        strbuf_addf(value, "[%s, %s]", setting->flag, setting->off);
    } else if (setting->form == FORM_SWITCH || setting->type == SETTING_BOOL) {
        put_boolean(setting, value);
    } else if (setting->choices_len > 1) {
        put_choices(setting, value);
    } else {
        struct str default_value = str_from(setting->default_value);
        double number = 0;
        bool text = setting->type == SETTING_TEXT
                    || (default_value.len > 0
                        && num_parse_f64(default_value, &number) != ERR_OK);
        if (finds("^\\[|^[0-9]+(?:,[0-9]+)+$", default_value)) {
            return put_list(default_value, value)
                       ? choice
                       : skip("a list with an unknown range");
        }
        if (text) {
            return skip("a string with unknown choices");
        }
        if (!put_number(setting, name, default_value, value)) {
            return skip(default_value.len > 0
                            ? "no range can be inferred from its default"
                            : "no known default or range");
        }
    }
    return choice;
}
