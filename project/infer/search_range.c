/* SPDX-License-Identifier: Apache-2.0 */
/* search_range.c – likely ranges of hyperparameters.
 * Owns the tables of names. Knows what settings of learning programs are called and how
 * far from their defaults good values lie. Does not know where a setting comes from. */
#include "project/infer/search_range.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "core/spec/spec_sections.h"
#include "project/infer/find.h"

enum {
    NAME_SIZE = 128
};

static char small(char c)
{
    return (char)tolower((unsigned char)c);
}

static void end_word(char *name, size_t *len)
{
    if (name[*len - 1] != '_') {
        name[(*len)++] = '_';
    }
}

/* "--learning-rate", "learningRate" and "optim.learning_rate" end in "_learning_rate_":
 * each word of a name stands between two underscores. */
static void normal_name(const char *flag, char name[NAME_SIZE])
{
    size_t len = 1;
    bool low = false; /* the character before was a small letter */
    name[0] = '_';
    for (const char *at = flag; *at != '\0' && len + 3 < NAME_SIZE; at++) {
        bool capital = *at >= 'A' && *at <= 'Z';
        if (!is_letter_or_digit(*at) || (low && capital)) {
            end_word(name, &len);
        }
        if (is_letter_or_digit(*at)) {
            name[len++] = small(*at);
        }
        low = *at >= 'a' && *at <= 'z';
    }
    end_word(name, &len);
    name[len] = '\0';
}

/* ---- what is no hyperparameter ---- */

static const struct {
    const char *names;
    const char *why; /* NULL: not even told */
} left[] = {
    { "^_(?:h|help\\w*|version|usage|config|cfg|print_config|install_completion|"
      "show_completion|flagfile|fromenv|tryfromenv|undefok|tab_completion_\\w+|"
      "only_check_args|pdb|pdb_post_mortem|profile_file|run_with_\\w+|"
      "use_cprofile_\\w+|hydra_\\w+)_$|^_$",
      NULL },
    { "_(?:seed|random_state|rng)_$", "the same for all trials, so that they compare" },
    { "^_(?:(?:n|num|max|total|num_train|train|training)_)?(?:epochs?|iterations?|"
      "iters?|rounds?|boost_rounds?|timesteps|updates)_$|_epochs_$|"
      "^_(?:max|total|num|train|training|num_train|num_training)_steps_$",
      "how long a trial trains; early stopping ends poor ones" },
    { "_(?:test|eval|val|valid|validation|predict)_(?:batch_size|bs|batch)_$",
      "changes nothing that is learned" },
    { "_(?:test|val|valid|validation|holdout|dev|train)_(?:size|fraction|frac|ratio|"
      "split|"
      "share|pct|percent)_$|_(?:cv|folds?|kfolds?|nfolds?|splits|scoring|metrics?|"
      "subset)_$|"
      "_on_(?:val|valid|validation|test)_$",
      "changes the evaluation, so results would not be comparable" },
    { "_(?:n|num|nb)_(?:classes|class|labels|outputs)_$", "is determined by the data" },
    { "_(?:paths?|dir|directory|files?|filename|folder|data|datasets?|root|output|out|"
      "input|checkpoints?|ckpt|resume|resume_from|cache|url|uri|pretrained|weights|"
      "model_name_or_path|tokenizer_name|logdir|output_dir)_$",
      "names files" },
    { "_(?:devices?|gpus?|cuda|accel|accelerator|tpu|cpu|mps|rank|world_size|nodes|"
      "port|host|workers|threads?|nthreads?|njobs|jobs|n_jobs|processes|nproc\\w*|"
      "fp16|bf16|tf32|amp|precision|half|compile|backend|distributed|pin_memory|"
      "prefetch\\w*|master)_",
      "how it runs, not what it learns" },
    { "_(?:verbose|verbosity|quiet|silent|debug|logs?|logging|logger|print|progress|"
      "plot|wandb|tensorboard|mlflow|interval|freq|frequency|every|report|tracking|"
      "notes?|tags?|dry_run|demo|eval|evaluate|visuali[sz]e|save|load|restore|push|"
      "overwrite)_|_(?:run|exp|experiment|project|model|entity)_name_$|"
      "^_(?:v|q|name|project|entity|experiment|test|predict|do_\\w+)_$",
      "what it does beside, not what it learns" },
};

static bool is_left(const struct setting *setting, const char *name, struct guess *out)
{
    bool path = setting->type == SETTING_PATH
                || (setting->preset != NULL && strchr(setting->preset, '/') != NULL);
    for (size_t i = 0;
         i < ARRAY_LEN(left) && !finds("_train_batch_size_$", str_from(name)); i++) {
        if (finds(left[i].names, str_from(name))) {
            *out =
                (struct guess){ .kind = left[i].why == NULL ? GUESS_HIDE : GUESS_LEAVE,
                                .why = left[i].why };
            return true;
        }
    }
    *out = (struct guess){ .kind = GUESS_LEAVE, .why = "names files" };
    return path;
}

/* ---- numbers ---- */

enum shape {
    SHAPE_RATE,    /* of learning: orders of magnitude, hardly above 1 */
    SHAPE_PENALTY, /* orders of magnitude */
    SHAPE_DROP,    /* a share that is rarely above a half */
    SHAPE_SHARE,   /* from 0 to 1 */
    SHAPE_SAMPLE,  /* a share of data or columns, where 1 is all */
    SHAPE_NEAR_1,  /* momentum, decay, discount */
    SHAPE_POWER,   /* powers of two */
    SHAPE_COUNT,   /* a few layers */
    SHAPE_NR
};

/* The first that fits. `preset` is used where the default is not known. */
static const struct {
    const char *names;
    double preset;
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

/* Few digits: 0.1 / 100 is 0.001 and not 0.0010000000000000002. */
static double rounded(double value)
{
    char text[NUM_TEXT_SIZE];
    double out = value;
    (void)snprintf(text, sizeof text, "%.6g", value);
    IGNORE_ERR(num_parse_f64(str_from(text), &out), "it was printed as a number");
    return out;
}

static void put(double value, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    strbuf_add(out, text, num_format_f64(value, text));
}

static void put_range(const struct setting *setting,
                      const char *kind,
                      double low,
                      double high,
                      bool log,
                      struct strbuf *out)
{
    low = setting->low > low ? setting->low : rounded(low);
    high = fmax(low, setting->high < high ? setting->high : rounded(high));
    strbuf_addf(out, "{%s: [", kind);
    put(low, out);
    strbuf_adds(out, ", ");
    put(high, out);
    strbuf_addf(out, "]%s}", log && low > 0 ? ", scale: log" : "");
}

/* Half and double, twice each. */
static void put_powers(const struct setting *setting, double preset, struct strbuf *out)
{
    double values[5] = { preset };
    size_t len = 0;
    for (int i = -2; i <= 2; i++) {
        double value = floor(ldexp(preset, i));
        bool allowed =
            value >= 1 && !(value < setting->low) && !(value > setting->high);
        if (allowed && (len == 0 || value != values[len - 1])) {
            values[len++] = value;
        }
    }
    strbuf_adds(out, len == 2 ? "{choice: [" : "["); /* two could be a range */
    for (size_t i = 0; i == 0 || i < len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        put(values[i], out);
    }
    strbuf_adds(out, len == 2 ? "]}" : "]");
}

static void
put_near_one(const struct setting *setting, double preset, struct strbuf *out)
{
    if (preset > 0.5 && preset < 1) {
        double away = 1 - preset;
        put_range(setting, "float", fmax(0, 1 - 5 * away), 1 - away / 10, false, out);
    } else {
        put_range(setting, "float", 0, 0.99, false, out);
    }
}

static void
put_penalty(const struct setting *setting, double preset, struct strbuf *out)
{
    if (preset > 0.5 && preset < 1) {
        put_near_one(setting, preset, out); /* a factor, such as a scheduler's gamma */
    } else if (preset == 0) {
        /* 0 is off, and has no logarithm. */
        strbuf_adds(out, "[0, 1e-5, 1e-4, 1e-3, 1e-2]");
    } else {
        put_range(setting, "float", preset / 100, preset * 100, true, out);
    }
}

static void put_count(const struct setting *setting, double preset, struct strbuf *out)
{
    if (setting->low < setting->high && setting->high <= 64) {
        put_range(setting, "int", setting->low, setting->high, false, out);
    } else if (preset <= 16) {
        put_range(setting, "int", 1, fmax(4, 2 * preset), false, out);
    } else {
        put_range(setting, "int", floor(preset / 4), 4 * preset, true, out);
    }
}

static void put_shape(enum shape shape,
                      const struct setting *setting,
                      double preset,
                      struct strbuf *out)
{
    switch (shape) {
    case SHAPE_RATE:
        preset = preset > 0 ? preset : 0.01;
        put_range(setting, "float", preset / 100,
                  preset < 1 ? fmin(preset * 100, 1) : preset * 10, true, out);
        return;
    case SHAPE_PENALTY:
        put_penalty(setting, preset, out);
        return;
    case SHAPE_DROP:
        put_range(setting, "float", 0, preset > 0.5 ? 0.9 : 0.5, false, out);
        return;
    case SHAPE_SHARE:
        put_range(setting, "float", 0, 1, false, out);
        return;
    case SHAPE_SAMPLE:
        put_range(setting, "float", 0.3, 1, false, out);
        return;
    case SHAPE_NEAR_1:
        put_near_one(setting, preset, out);
        return;
    case SHAPE_POWER:
        put_powers(setting, preset, out);
        return;
    case SHAPE_COUNT:
        put_count(setting, preset, out);
        return;
    case SHAPE_NR:
        break;
    }
    UNREACHABLE();
}

/* Without a known name a number is judged by its size. SHAPE_NR: it cannot be. */
static enum shape shape_of_size(double preset, bool integer)
{
    if (integer) {
        return preset >= 1 ? SHAPE_COUNT : SHAPE_NR;
    }
    if (preset >= 0.9 && preset < 1) {
        return SHAPE_NEAR_1;
    }
    if (preset >= 0.1 && preset < 1) {
        return SHAPE_SHARE;
    }
    return preset > 0 ? SHAPE_PENALTY : SHAPE_NR;
}

/* False: nothing tells its range. */
static bool put_number(const struct setting *setting,
                       const char *name,
                       struct str text,
                       struct strbuf *out)
{
    double preset = (double)NAN;
    int64_t whole = 0;
    if (finds("_(?:solver|type|mode|kind|method|algorithm|id|index|version)_$",
              str_from(name))) {
        return false; /* a number, but not how much */
    }
    bool told = num_parse_f64(text, &preset) == ERR_OK;
    bool integer =
        setting->type == SETTING_INT
        || (setting->type == SETTING_ANY && num_parse_i64(text, &whole) == ERR_OK);
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (finds(known[i].names, str_from(name))) {
            preset = told ? preset : known[i].preset;
            bool fits = !isnan(preset) && preset >= 0
                        && (setting->type != SETTING_INT || !known[i].real)
                        && (setting->type != SETTING_FLOAT || known[i].real)
                        && (known[i].real || preset >= 1);
            if (fits) {
                put_shape(known[i].shape, setting, preset, out);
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
    enum shape shape = told ? shape_of_size(preset, integer) : SHAPE_NR;
    if (shape != SHAPE_NR) {
        put_shape(shape, setting, preset, out);
    }
    return shape != SHAPE_NR;
}

void guess_number(const struct setting *setting,
                  struct str preset,
                  struct strbuf *value)
{
    char name[NAME_SIZE];
    normal_name(setting->flag, name);
    if (!put_number(setting, name, preset, value)) {
        strbuf_addf(value, "[%.*s]", STR_ARG(preset));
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

/* As the program spells them: YAML's own are passed as `true` and `false`. */
static void put_truth(const struct setting *setting, struct strbuf *out)
{
    bool python = setting->form != FORM_SWITCH && setting->preset != NULL
                  && isupper((unsigned char)setting->preset[0]);
    strbuf_adds(out, python ? "[\"False\", \"True\"]" : "[false, true]");
}

/* A whole list is one value: half, same and double of one that holds sizes. */
static bool put_list(struct str preset, struct strbuf *out)
{
    bool bare = preset.ptr[0] != '['; /* a text, which its commas would part */
    struct str parts[16];
    size_t len = setting_parts(preset, parts, ARRAY_LEN(parts));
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
            put(floor(ldexp((double)size, shift)), out);
        }
        strbuf_addc(out, bare ? '"' : ']');
    }
    strbuf_adds(out, len > 0 ? "]" : "");
    return len > 0;
}

static struct guess leave(const char *why)
{
    return (struct guess){ .kind = GUESS_LEAVE, .why = why };
}

struct guess guess_range(const struct setting *setting, struct strbuf *value)
{
    char name[NAME_SIZE];
    struct guess guess;
    normal_name(setting->flag, name);
    if (is_left(setting, name, &guess)) {
        return guess;
    }
    guess = (struct guess){ .kind = GUESS_SEARCH, .known = is_known(name) };
    if (setting->many) {
        return guess; /* guess_number is for each */
    }
    if (setting->no_effect && setting->off == NULL) {
        return leave("has no effect: it sets what is the default");
    }
    if (setting->trap) {
        return leave("type=bool takes every word for true, `False` too");
    }
    if (setting->form == FORM_SWITCH && setting->off != NULL) {
        strbuf_addf(value, "[%s, %s]", setting->flag, setting->off);
    } else if (setting->form == FORM_SWITCH || setting->type == SETTING_BOOL) {
        put_truth(setting, value);
    } else if (setting->choices_len > 1) {
        put_choices(setting, value);
    } else {
        struct str preset = str_from(setting->preset);
        double number = 0;
        bool text = setting->type == SETTING_TEXT
                    || (preset.len > 0 && num_parse_f64(preset, &number) != ERR_OK);
        if (finds("^\\[|^[0-9]+(?:,[0-9]+)+$", preset)) {
            return put_list(preset, value) ? guess
                                           : leave("a list whose range is not told");
        }
        if (text) {
            return leave("which other words it takes is not told");
        }
        if (!put_number(setting, name, preset, value)) {
            return leave(preset.len > 0 ? "its default tells no range"
                                        : "neither default nor range is told");
        }
    }
    return guess;
}
