/* SPDX-License-Identifier: Apache-2.0 */
/* meaning.c – the tables of names. Only a name in `meanings` is searched; `exclusions`
 * supplies the reasons for others. */
#include "client/init/internal.h"

#include "base/ascii.h"
#include "base/glob.h"
#include "core/metric_name.h"
#include "core/vocabulary.h"

enum {
    NAME_SIZE = 160
};

static const char schedule[] = "part of the schedule";
static const char changes_loss[] = "may change the loss itself";
static const char learning_rate[] = "learning rate|learning_rate|lr=|shrinkage|descent";
static const char penalty[] = "regulari|penalty|ridge|lasso|elasticnet|weight decay";

/* The first match applies. */
/* clang-format off */
static const struct meaning meanings[] = {
    { "min_lr *_min_lr lr_min min_learning_rate final_lr *_final_lr lr_final end_lr lr_end "
      "warmup_lr *_warmup_lr warmup_*_lr warmup_learning_rate end_learning_rate "
      "final_learning_rate eta_min",
      SHAPE_RATE, .why = schedule },
    { "scale_lr auto_lr *_scale_lr decay_lr anneal_lr", SHAPE_NR, .why = schedule },
    { "lr learning_rate learningrate lrate learn_rate lr0 base_lr init_lr initial_lr lr_init",
      SHAPE_RATE, .typical = 0.01, .default_max = 100, .priority = 9 },
    { "*_lr *_learning_rate learning_rate_init lr_[gd] lr_actor lr_critic lr_backbone "
      "lr_encoder lr_decoder lr_head lr_policy lr_gen lr_dis* blr",
      SHAPE_RATE, .default_max = 1, .priority = 7 },
    { "eta", SHAPE_RATE, .default_max = 1, .context = "xgb", .priority = 9 },
    { "eta alpha rate step_size stepsize", SHAPE_RATE, .default_max = 1,
      .context = learning_rate, .priority = 9 },
    { "batch_size batchsize batch bs bsz train_batch_size train_batch train_bs "
      "batch_size_train training_batch_size per_device_train_batch_size "
      "per_gpu_train_batch_size batch_size_per_gpu minibatch_size mini_batch_size",
      SHAPE_BATCH, .typical = 64, .priority = 8 },
    { "weight_decay *_weight_decay weightdecay wd", SHAPE_DECAY, .reach = 1,
      .default_max = 0.5, .context = "adamw", .priority = 8 },
    { "weight_decay *_weight_decay weightdecay wd wdecay l2 l2_reg l2_penalty l2_lambda "
      "weight_decay_lambda l2_reg_lambda l2_emb l1 l1_reg l1_penalty l1_lambda",
      SHAPE_DECAY, .default_max = 0.5, .priority = 8 },
    { "decay reg", SHAPE_DECAY, .default_max = 0.5,
      .context = "weight decay|weight_decay|regulari|l2", .priority = 8 },
    { "dropout dropout_rate dropout_prob dropout_p dropout_ratio drop_rate droprate "
      "drop_prob drop_out p_dropout",
      SHAPE_DROP, .typical = 0.2, .default_max = 0.9, .priority = 7 },
    { "*_dropout *_dropout_prob *_dropout_rate dropout[0-9ehi] drop_path drop_path_rate "
      "*_pdrop drop",
      SHAPE_DROP, .default_max = 0.9, .priority = 3 },
    { "rate", SHAPE_DROP, .default_max = 0.9, .context = "dropout(", .priority = 7 },
    { "keep_prob *_keep_prob", SHAPE_SAMPLE, .default_max = 1, .priority = 7 },
    { "lora_r lora_rank", SHAPE_BATCH, .priority = 6 },
    { "momentum sgd_momentum", SHAPE_NEAR_1, .typical = 0.9, .default_max = 0.9999,
      .priority = 5 },
    { "units", SHAPE_WIDTH, .context = "dense(...)", .why = "may be the output layer" },
    { "hidden hidden_size hidden_sizes hidden_dim hidden_dims hidden_units hidden_channels "
      "hidden_features hidden_width hidden_layer_size* n_hidden num_hidden nhid nhidden "
      "hid_dim hid_size h_dim dim_hidden d_hidden units n_units num_units d_model n_embd "
      "rnn_size hidden_nodes",
      SHAPE_WIDTH, .typical = 64, .priority = 6 },
    { "*_hidden_size *_hidden_dim hidden[0-9] hidden_[0-9] hidden_size[0-9] hidden_dim[0-9] "
      "lin[0-9]_size fc[0-9]_size fc[0-9]_dim layer_[0-9]_size layer[0-9]_size "
      "fc_layer_size embed_dim embedding_dim embedding_size embed_size emb_dim emb_size "
      "emsize latent_dim latent_size d_ff ffn_dim dim_feedforward mlp_dim num_filters "
      "n_filters",
      SHAPE_WIDTH, .priority = 3 },
    { "width", SHAPE_WIDTH, .context = "unit|hidden|layer|linear|dense", .priority = 6 },
    { "layers n_layers num_layers nlayers n_layer num_layer num_hidden_layers "
      "n_hidden_layers hidden_layers [ed]_layers num_blocks n_blocks",
      SHAPE_LAYERS, .default_max = 12, .priority = 5 },
    { "max_depth", SHAPE_COUNT, .typical = 6, .default_max = 64, .priority = 8 },
    { "depth", SHAPE_COUNT, .default_max = 64, .context = "tree|boost", .priority = 8 },
    { "n_estimators n_est estimators num_estimators n_trees num_trees ntree ntrees trees",
      SHAPE_COUNT, .typical = 100, .priority = 6 },
    { "min_samples_leaf min_child_samples min_data_in_leaf n_neighbors degree mtry",
      SHAPE_COUNT, .priority = 5 },
    { "min_samples_split num_leaves max_leaf_nodes", SHAPE_SPLIT, .priority = 5 },
    { "subsample colsample* bagging_fraction feature_fraction", SHAPE_SAMPLE,
      .typical = 1, .default_max = 1, .priority = 5 },
    { "min_child_weight reg_alpha reg_lambda lambda_l[12] l2_leaf_reg l2_regularization",
      SHAPE_PENALTY, .reach = 10, .priority = 7 },
    { "min_split_loss min_split_gain min_gain_to_split", SHAPE_PENALTY, .reach = 10,
      .priority = 4 },
    { "gamma", SHAPE_PENALTY, .reach = 10, .context = "xgb", .priority = 4 },
    { "alpha lambda", SHAPE_PENALTY, .reach = 10, .context = "xgb", .priority = 7 },
    { "c cost regularization", SHAPE_PENALTY, .priority = 7 },
    { "alpha lambda", SHAPE_PENALTY, .context = penalty, .priority = 7 },
    { "l1_ratio", SHAPE_SHARE, .typical = 0.5, .default_max = 1, .priority = 6 },
    { "gamma", SHAPE_PENALTY, .context = "rbf|svc(|svr(|svm|kernel coef", .priority = 7 },
    { "gamma", SHAPE_NEAR_1, .default_max = 0.9999, .context = "discount|reward",
      .priority = 6 },
    { "discount discount_factor gae_lambda", SHAPE_NEAR_1, .default_max = 0.9999,
      .priority = 6 },
    { "ent_coef entropy_coef entropy_coeff", SHAPE_DECAY, .default_max = 0.5, .priority = 5 },
    { "clip_coef clip_range clip_param clip_ratio eps_clip", SHAPE_FACTOR,
      .default_max = 0.33, .priority = 4 },
    { "expl_noise exploration_noise policy_noise noise_clip", SHAPE_FACTOR,
      .default_max = 1, .priority = 2 },
    { "tau", SHAPE_FACTOR, .default_max = 0.1, .context = "target|polyak", .priority = 3 },
    { "optimizer optimiser optim opt optimizer_name optimizer_type activation act act_fn "
      "activation_fn activation_function nonlinearity kernel pooling aggr aggregator",
      SHAPE_CHOICE, .priority = 4 },
    { "nesterov amsgrad bias use_bias bn use_bn batch_norm batchnorm use_batch_norm "
      "layer_norm residual",
      SHAPE_SWITCH, .priority = 2 },
    { "label_smoothing* smoothing", SHAPE_DROP, .default_max = 0.9, .why = changes_loss },
    { "*_weight *_coef *_coeff lambda lambda_* *_lambda margin temperature", SHAPE_FACTOR,
      .why = changes_loss },
    { "loss loss_fn loss_type criterion", SHAPE_CHOICE, .why = changes_loss },
    { "heads n_heads nb_heads num_heads nhead nheads n_head num_attention_heads", SHAPE_BATCH,
      .why = "must divide the layer width" },
};

/* Applies to settings with these `names` if the source has `signs` and not `unless`. */
static const struct {
    const char *names, *signs, *unless;
    const char *context; /* selects a row of `meanings` */
    const char *doubt;
} libraries[] = {
    { "eta gamma alpha lambda", "xgboost", "torch|keras", .context = "xgb" },
    { "alpha", "MLPClassifier|MLPRegressor|SGDClassifier", "torch|keras", .context = "penalty" },
    { "*decay wd", "AdamW|adamw|TrainingArguments", "SGD(", .context = "adamw" },
    { "bagging_fraction subsample", "lightgbm", "bagging_freq|subsample_freq|xgboost",
      .doubt = "LightGBM ignores it unless bagging_freq is set" },
};

/* `names` are patterns for the last part of the name; `words` may be anywhere in it. */
static const struct {
    const char *names;
    const char *words;
    const char *why;
} exclusions[] = {
    { "*seed* random_state rng", "", "a seed" },
    { LENGTH_NAMES " patience", "", "training length" },
    { "test_b* eval_b* val_b* valid_b* *_eval_batch_size", "", "does not affect training" },
    { "test_size val_size valid_size train_size val*_frac* test_frac* train_frac* *_split split *splits "
      "cv *fold *folds scoring metric metrics subset *_on_val *_on_test val_ratio test_ratio",
      "", "changes the evaluation" },
    { "*classes *_class *labels *_outputs input_* output_size output_dim in_* out_features "
      "out_dim out_channels vocab_size n_vocab *num_features n_features channels nc image_size img_size "
      "*seq_len* max_length",
      "", "determined by the data" },
    { "*path *paths *dir *directory *file *files filename *folder data dataset* *root "
      "output out outf input *checkpoint *ckpt resume* cache url uri pretrained weights "
      "tokenizer_name config cfg",
      "", "a file or directory" },
    { "ngpu ngpus nthread* njobs nproc* nodes n_nodes *num_nodes min_nodes max_nodes",
      "device devices gpu gpus cuda accel accelerator tpu cpu mps rank world port host "
      "workers thread threads jobs processes fp16 bf16 tf32 amp precision half compile "
      "backend distributed dist ddp fsdp deepspeed pin prefetch master dataloader",
      "hardware or runtime" },
    { "v q name *_name project entity experiment do_*",
      "verbose verbosity quiet silent debug log logs logging logger print progress plot "
      "wandb tensorboard mlflow interval freq frequency every report track tracking note "
      "notes tag tags dry demo dummy fake synthetic render eval evaluate test predict "
      "visualize save load restore push hub overwrite callbacks profile profiler",
      "logging, output or mode" },
};
/* clang-format on */

/* Converts "learning-rate", "learningRate" and "optim.lr" to snake case. */
static struct str snake_case(struct str text, char name[NAME_SIZE])
{
    size_t len = 0;
    for (size_t i = 0; i < text.len && len + 2 < NAME_SIZE; i++) {
        char c = text.ptr[i];
        if (!ascii_is_alnum(c)) {
            continue;
        }
        if (len > 0 && (!ascii_is_alnum(text.ptr[i - 1]) || name_splits_at(text, i))) {
            name[len++] = '_';
        }
        name[len++] = ascii_lower(c);
    }
    return str_from_n(name, len);
}

static bool is_listed(struct str name, const char *patterns)
{
    struct str rest = str_from(patterns);
    struct str pattern = {};
    while (str_split_next(&rest, ' ', &pattern)) {
        if (pattern.len > 0 && glob_part_match(pattern, name)) {
            return true;
        }
    }
    return false;
}

static bool has_word(const struct setting *setting, const char *words)
{
    char buffer[NAME_SIZE];
    struct str rest = snake_case(str_from(setting->flag), buffer);
    struct str word = {};
    while (str_split_next(&rest, '_', &word)) {
        if (is_listed(word, words)) {
            return true;
        }
    }
    return false;
}

bool meaning_has_name(const struct setting *setting, const char *names)
{
    char buffer[NAME_SIZE];
    return is_listed(snake_case(setting_leaf(setting), buffer), names);
}

bool meaning_is_same(const struct setting *a, const struct setting *b)
{
    static const char *const synonyms[] = { "lr learning_rate", "wd weight_decay",
                                            "bs batch batch_size batchsize" };
    for (size_t i = 0; i < ARRAY_LEN(synonyms); i++) {
        if (meaning_has_name(a, synonyms[i])) {
            return meaning_has_name(b, synonyms[i]);
        }
    }
    char first[NAME_SIZE];
    char second[NAME_SIZE];
    return str_eq(snake_case(setting_leaf(a), first),
                  snake_case(setting_leaf(b), second));
}

static bool has_context(const struct setting *setting, const char *context)
{
    /* Only its own call explains a keyword argument: plot(alpha=0.5) is no penalty. */
    bool is_argument = setting->constant && setting->description[0] != '\0'
                       && strcmp(setting->description, "dict()") != 0;
    char *AUTO_FREE text = mem_printf("%s %s %s", setting->flag, setting->description,
                                      is_argument ? "" : setting->uses);
    for (char *at = text; *at != '\0'; at++) {
        *at = ascii_lower(*at);
    }
    return contains_any(str_from(text), context);
}

static const struct meaning *find_named(const struct setting *setting, struct str text)
{
    char buffer[NAME_SIZE];
    struct str name = snake_case(text, buffer);
    for (size_t i = 0; i < ARRAY_LEN(meanings); i++) {
        if (is_listed(name, meanings[i].names)
            && (meanings[i].context == NULL
                || has_context(setting, meanings[i].context))) {
            return &meanings[i];
        }
    }
    return NULL;
}

static bool is_outside_training(const struct setting *setting)
{
    char buffer[NAME_SIZE];
    struct str rest = snake_case(str_from(setting->flag), buffer);
    struct str word = {};
    while (str_split_next(&rest, '_', &word)) {
        if (word_phase(word) >= DATA_PHASE_TEST) {
            return true;
        }
    }
    return has_word(setting, "predict infer inference log logger logging callbacks");
}

const struct meaning *meaning_find(const struct setting *setting)
{
    if (is_outside_training(setting)) {
        return NULL;
    }
    const struct meaning *meaning = find_named(setting, setting_leaf(setting));
    if (meaning == NULL && setting->dest != NULL) {
        meaning = find_named(setting, str_from(setting->dest));
    }
    /* A short flag such as -r means nothing, but "learning rate" does. */
    if (meaning == NULL && setting_leaf(setting).len <= 2
        && strlen(setting->description) <= strlen("initial learning rate.")) {
        meaning = find_named(setting, str_from(setting->description));
    }
    return meaning;
}

bool meaning_is_known_name(const struct setting *setting)
{
    for (size_t i = 0; i < ARRAY_LEN(meanings); i++) {
        if (meaning_has_name(setting, meanings[i].names)) {
            return true;
        }
    }
    return false;
}

void meaning_apply_libraries(struct str source, struct settings *settings)
{
    for (size_t i = 0; i < ARRAY_LEN(libraries); i++) {
        bool applies = contains_any(source, libraries[i].signs)
                       && !contains_any(source, libraries[i].unless);
        for (size_t k = 0; applies && k < settings->list.len; k++) {
            struct setting *setting = &settings->list.ptr[k];
            if (meaning_has_name(setting, libraries[i].names)) {
                char *AUTO_FREE uses = mem_printf("%s %s", setting->uses,
                                                  text_or(libraries[i].context, ""));
                setting->uses = settings_keep(settings, str_from(uses));
                setting->doubt = text_or(setting->doubt, libraries[i].doubt);
            }
        }
    }
}

const char *meaning_excluded(const struct setting *setting)
{
    for (size_t i = 0; i < ARRAY_LEN(exclusions); i++) {
        if (meaning_has_name(setting, exclusions[i].names)
            || has_word(setting, exclusions[i].words)) {
            return exclusions[i].why;
        }
    }
    bool is_path = setting->type == SETTING_PATH
                   || strchr(text_or(setting->default_value, ""), '/') != NULL;
    return is_path ? "a file or directory" : NULL;
}

bool meaning_is_builtin(const struct setting *setting)
{
    struct str leaf = setting_leaf(setting);
    /* `_lambda` only avoids a keyword. */
    return (str_at(leaf, 0) == '_' && !meaning_is_known_name(setting))
           || str_eq_c(leaf, "?")
           || meaning_has_name(setting,
                               "h help* version usage print_config class_path "
                               "*_completion flagfile fromenv tryfromenv undefok "
                               "tab_completion_* only_check_args pdb pdb_post_mortem "
                               "profile_file run_with_* use_cprofile_*");
}
