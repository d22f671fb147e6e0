/* SPDX-License-Identifier: Apache-2.0 */
/* metric_presets.c – the table of presets.
 * Owns the table. Knows how programs print their metrics: tests/fixtures/output has
 * what they printed. Does not match anything. */
#include "core/spec/metric_presets.h"

#include "base/compiler.h"

#include <string.h>

#define NUM                                                                            \
    "[-+]?(?:[0-9]+(?:\\.[0-9]*)?(?:[eE][-+]?[0-9]+)?|\\.[0-9]+|[nN]a[nN]|[iI]nf)"
#define VALUE        "(?<value>" NUM ")"
#define LINES(array) (array), ARRAY_LEN(array)

#define DIGITS "0123456789"

/* "[04:40:01] [0]<tab>val-merror:0.19<tab>val-mlogloss:1.45" on stderr; the Python
 * callback prints the same without the time of day, and `xgb.cv` a deviation: "+0.01".
 */
static const struct preset_line xgboost[] = {
    { .hint = "]\t",
      .line = "^(?:\\[[0-9:]{8}\\] )?\\[(?<step>[0-9]+)\\](?=\\s)",
      .pair = "\\s(?<name>[A-Za-z_][A-Za-z0-9_.@/-]*):" VALUE "(?:\\+" NUM ")?"
              "(?=\\s|$)",
      .begins = "[#" },
};

/* The Python package prints "[10]<tab>valid_0's l2: 0.2", `cv` adds " + 0.01"; the
 * program prints one metric a line. */
static const struct preset_line lightgbm[] = {
    { .hint = "'s ",
      .line = "^(?:\\[LightGBM\\] \\[Info\\] )?\\[(?<step>[0-9]+)\\](?=\t)",
      .pair = "\t(?<set>[^\t:']+)'s (?<name>[^\t:]+): " VALUE "(?: \\+ " NUM ")?"
              "(?=\t|$)",
      .begins = "[#\n[LightGBM] [Info] [#" },
    { .hint = "Iteration:",
      .line = "^\\[LightGBM\\] \\[Info\\] Iteration: ?(?<step>[0-9]+), "
              "(?<set>[^ ]+) (?<name>[^ ]+) : " VALUE "$",
      .begins = "[LightGBM] [Info] Iter" },
    { .hint = "[LightGBM] [",
      .line = "^\\[LightGBM\\] \\[[A-Z]",
      .begins = "[LightGBM] [" },
};

/* "10:<tab>learn: 0.67<tab>test: 0.68<tab>best: 0.68 (10)<tab>total: 55ms…" */
static const struct preset_line catboost[] = {
    { .hint = "\ttotal: ",
      .line = "^(?<step>[0-9]+):(?=\t)",
      .pair = "\t(?<name>learn|test[0-9]*|best): " VALUE "(?= \\(|\t|$)",
      .begins = "#:\t" },
    { .hint = "Training on fold [",
      .line = "^Training on fold \\[[0-9]+/(?<folds>[0-9]+)\\]",
      .begins = "Training on fold [" },
};

/* An epoch's last progress line has no ETA and its count is full, "32/32 [====] - 1s
 * 5ms/step - loss: 0.25 - val_loss: 0.3"; the epoch stands on a line before. */
static const struct preset_line keras[] = {
    { .hint = "Epoch ",
      .line = "^Epoch (?<step>[0-9]+)/[0-9]+",
      .begins = "Epoch #/#~$" },
    { .hint = " - ",
      .line = "^(?: *([0-9]+)/\\1 (?!.* ETA: )(?=.* - )| - [0-9]+s(?= ))",
      .pair = " - (?<name>[A-Za-z_][A-Za-z0-9_.@/-]*): " VALUE "(?=\\s|$)",
      .begins = "~#/\n - #",
      .sign = "[0-9][mu]?s(?:/step|/epoch)? - " },
    { .hint = "/",
      .line = "^ *[0-9]+/(?:[0-9]+|Unknown) .*(?:[0-9][mu]?s/step| ETA: )",
      .begins = "~#/" },
};

/* Bars of tqdm are drawn again and again; after the last batch they still show the
 * `val_` metrics of the epoch before. `rich` draws one into a pipe when the training
 * has ended, with a metric a line, and names that are too long on lines of their own.
 * Tests end in a table. What is said of the model's size is no metric. */
static const struct preset_line lightning[] = {
    { .hint = ": 100%|",
      .line = "^Epoch (?<step>[0-9]+): 100%\\|.*\\[(?=.*\\])",
      .pair = "(?<=[ \\[])(?!v_num=)(?<name>[A-Za-z_][A-Za-z0-9_.@/-]*)=" VALUE
              "(?:\\.0)?(?=[,\\]])",
      .begins = "Epoch #: 100%|",
      .hold = PRESET_HOLD_LAST },
    { .hint = "it/s ",
      .line = "^Epoch (?<step>[0-9]+)/[0-9]+ +\xe2\x94\x81.* [0-9.]+it/s(?= )",
      .pair = " (?!v_num)(?<name>[A-Za-z_][^ :]*):?(?: " VALUE ")?(?= |$)",
      .begins = "Epoch #/" },
    { .hint = "                              ",
      .line = "^ {30,}(?=[^ ])(?:(?<name>[A-Za-z_][^ :]*):? *)?" VALUE "? *$",
      .begins = "          " },
    /* rich may wrap between a name and its value. */
    { .hint = "                              ",
      .line = "^ {30,}+(?=[-0-9]|nan |inf |.*: *$)"
              "(?=(?:(?:[A-Za-z_][^ :]*+:|[-0-9][-+.0-9e]*+|nan|inf)(?: ++|$))++$)",
      .pair = "(?<= )(?:(?<name>[A-Za-z_][^ :]*): *)?" VALUE "?(?<=[^ ])(?= |$)",
      .begins = "          " },
    { .hint = "Epoch ",
      .line = "^Epoch (?<step>[0-9]+):",
      .begins = "Epoch #:",
      .sign = "^Epoch [0-9]+: +[0-9]+%\\|" },
    { .hint = "Trainer.fit",
      .line = "^`Trainer.fit` stopped",
      .begins = "`Trainer.fit" },
    { .hint = "  ",
      .line = "^[ \xe2\x94\x82]+(?<name>[A-Za-z_][A-Za-z0-9_.@/-]*)[ \xe2\x94\x82]{2,}"
              "(?<value>[-+]?(?:[0-9]+\\.[0-9]+(?:[eE][-+]?[0-9]+)?|nan|inf))"
              "[ \xe2\x94\x82]*$",
      .begins = "        \n\xe2\x94\x82 " },
    { .hint = ": ",
      .line = "^(?:(?:Trainable|Non-trainable|Total) params|Total estimated model .*|"
              "Total FLOPs|Modules in (?:train|eval) mode|[GTH]PU available): ",
      .begins = "Trainable \nNon-train\nTotal \nModules in \nGPU avail\nTPU avail\nHPU "
                "avail" },
};

/* Training: the step is the share done, in per cent. `test` prints P@1 and R@1. */
static const struct preset_line fasttext[] = {
    { .hint = "avg.loss:",
      .line =
          "^Progress: +(?<step>[0-9]+)\\.[0-9]% .* lr: +(?<lr>" NUM ") +avg\\.loss: +"
          "(?<loss>" NUM ")" },
    { .hint = "@", .line = "^(?<name>[PR]@[0-9]+)\\s+" VALUE "\\s*$" },
};

/* Both libraries print much the same. Accuracies are in per cent, as printed. */
static const struct preset_line libsvm[] = {
    { .hint = "ccuracy = ",
      .line = "(?:^|Validation |CV )[Aa]ccuracy = (?<accuracy>" NUM ")%" },
    { .hint = "ean squared error = ",
      .line = "Mean squared error = (?<mean_squared_error>" NUM ")" },
    { .hint = "correlation coefficient = ",
      .line = "Squared correlation coefficient = (?<squared_correlation>" NUM ")" },
    { .hint = "obj = ", .line = "^obj = (?<obj>" NUM "), rho = (?<rho>" NUM ")" },
    { .hint = "bjective value = ", .line = "^[Oo]bjective value = (?<obj>" NUM ")" },
    { .hint = "Total nSV = ", .line = "^Total nSV = (?<nSV>[0-9]+)" },
    { .hint = "|g|",
      .line = "^iter +(?<step>[0-9]+) .* f +(?<f>" NUM ") +\\|g\\| +(?<g>" NUM ")" },
    { .hint = "rate=", .line = "^log2c=.*\\srate=(?<rate>" NUM ")" },
};

/* What `verbose` prints: searches and cross validation, MLP*, GradientBoosting*,
 * HistGradientBoosting*, SGD*, KMeans, SAG and SAGA. */
static const struct preset_line sklearn[] = {
    { .hint = "Fitting ",
      .line = "^Fitting [0-9]+ folds for each of (?<candidates>[0-9]+) candidates",
      .begins = "Fitting #" },
    { .hint = "total time=",
      .line = "^\\[CV(?: [0-9]+/(?<folds>[0-9]+))?[^\\]]*\\] END "
              "\\.*(?:(?<of>.*);,?|)(?= )",
      .pair = " (?<name>[A-Za-z_][A-Za-z0-9_.-]*)(?:=|: )(?:" VALUE
              "|\\((?:train=(?<train>" NUM "), )?test=(?<test>" NUM ")\\))(?= )",
      .begins = "[CV" },
    { .hint = "] START ", .line = "^\\[CV[^\\]]*\\] START ", .begins = "[CV" },
    { .hint = "Iteration ",
      .line = "^Iteration (?<step>[0-9]+), (?:loss = (?<loss>" NUM
              ")|inertia (?<inertia>[0-9]+(?:\\.[0-9]+)?))",
      .begins = "Iteration #" },
    { .hint = "Validation score: ",
      .line = "^Validation (?<name>score): (?<validation>" NUM ")",
      .begins = "Validation score: " },
    { .hint = " tree",
      .line = "^\\[(?<step>[0-9]+)/[0-9]+\\] [0-9]+ trees?, ",
      .pair = "(?<name>loss|score): (?:(?<=train loss: |train score: )(?<train>" NUM
              ")|(?<val>" NUM "))(?=, )",
      .begins = "[#/" },
    { .hint = "  ",
      .line = "^ +(?<step>[0-9]+) +(?<train_loss>" NUM ") +(?:(?<oob_improve>" NUM
              ") +)?[0-9.]+[sm]$" },
    { .hint = "-- Epoch ",
      .line = "^-- Epoch (?<step>[0-9]+)$",
      .begins = "-- Epoch " },
    { .hint = "Avg. loss: ",
      .line = "^Norm: .* Avg\\. loss: (?<loss>" NUM ")(?:, Objective: (?<objective>" NUM
              "))?",
      .begins = "Norm: " },
    { .hint = ", change: ",
      .line = "^Epoch (?<step>[0-9]+), change: (?<change>" NUM ")",
      .begins = "Epoch #, change" },
    { .hint = ": ",
      .line =
          "^(?:Binning [0-9.]+ GB|Time spent (?:computing hist|finding best|applying "
          "sp|predicting))",
      .begins = "Binning \nTime spent " },
};

/* "{'loss': 0.5, 'epoch': 1.0}", newer ones with quotes around numbers; the example
 * scripts end with "  eval_loss  =  0.3". */
static const struct preset_line huggingface[] = {
    { .hint = "'epoch': ",
      .line = "^\\s*\\{(?=.*'epoch': '?(?<step>" NUM ")'?[,}])",
      .pair = "'(?!epoch')(?<name>[A-Za-z_][A-Za-z0-9_./@-]*)': '?" VALUE "'?(?=[,}])",
      .begins = "~{'",
      .sign = "'(?:learning_rate|eval_runtime|train_runtime)': ",
      .fractional = true },
    { .hint = " = ",
      .line = "^  (?!epoch )(?<name>[a-z_][A-Za-z0-9_./@-]*) += +" VALUE "$" },
};

/* A table each time: "| rollout/ |  |", "|    ep_rew_mean | 0.47 |", with the step
 * among its rows. */
static const struct preset_line stable_baselines[] = {
    { .hint = "total_timesteps",
      .line = "^\\| {4}total_timesteps +\\| (?<step>[0-9]+) +\\|$",
      .begins = "|    total",
      .hold = PRESET_HOLD_BLOCK },
    { .hint = "|    ",
      .line = "^\\| {4}(?<name>[A-Za-z_][^ |]*) +\\| " VALUE " +\\|$",
      .joint = '/',
      .begins = "|    ",
      .hold = PRESET_HOLD_BLOCK },
    { .hint = "/ ",
      .line = "^\\| (?<set>[A-Za-z0-9_]+)/ +\\| +\\|$",
      .begins = "| ",
      .hold = PRESET_HOLD_BLOCK },
    { .hint = "--------------------", .line = "^-{20,}$", .begins = "----------" },
};

/* The summary of pycocotools, once for each type of annotation:
 * " Average Precision  (AP) @[ IoU=0.50:0.95 | area=   all | maxDets=100 ] = 0.372". */
#define COCO_ROW(iou, area, dets, name)                                                \
    "IoU=" iou " *\\| area= *" area " \\| maxDets= *" dets " \\] = (?<" name ">" NUM ")"
#define COCO_ALL "0\\.50:0\\.95"
#define COCO_ANY "[0-9]+"
/* clang-format off */
static const struct preset_line coco[] = {
    { .hint = "(AP) @[",
      .line = "^ ?Average Precision +\\(AP\\) @\\[ (?:"
              COCO_ROW(COCO_ALL, "all", COCO_ANY, "AP") "|"
              COCO_ROW("0\\.50", "all", COCO_ANY, "AP50") "|"
              COCO_ROW("0\\.75", "all", COCO_ANY, "AP75") "|"
              COCO_ROW(COCO_ALL, "small", COCO_ANY, "APs") "|"
              COCO_ROW(COCO_ALL, "medium", COCO_ANY, "APm") "|"
              COCO_ROW(COCO_ALL, "large", COCO_ANY, "APl") ")",
      .joint = '/',
      .begins = "~Average Precision" },
    { .hint = "(AR) @[",
      .line = "^ ?Average Recall +\\(AR\\) @\\[ (?:"
              COCO_ROW(COCO_ALL, "all", "(?:20|100)", "AR") "|)",
      .joint = '/',
      .begins = "~Average Recall" },
    { .hint = " ",
      .line = "^(?:IoU metric: |Evaluate annotation type \\*)(?<set>[a-z]+)",
      .begins = "IoU metric: \nEvaluate annotation" },
};
/* clang-format on */

const struct metric_preset metric_presets[] = {
    { "xgboost",
      "`[17]<tab>val-merror:0.0417<tab>val-mlogloss:0.22`, with or without a time "
      "before",
      LINES(xgboost) },
    { "lightgbm", "`[10]<tab>valid_0's l2: 0.2`, and the program's `Iteration:10, …`",
      LINES(lightgbm) },
    { "catboost", "`10:<tab>learn: 0.67<tab>test: 0.68<tab>best: 0.68 (10)<tab>…`",
      LINES(catboost) },
    { "keras", "`32/32 [====] - 1s 5ms/step - loss: 0.25 - val_loss: 0.3`",
      LINES(keras) },
    { "lightning", "`Epoch 3: 100%|███| 32/32 [00:01<00:00, 25it/s, val_loss=0.3]`",
      LINES(lightning) },
    { "fasttext", "`Progress: 10.7% … avg.loss: 2.4`, and `P@1 0.62` of `test`",
      LINES(fasttext) },
    { "libsvm", "`Cross Validation Accuracy = 97.1%`, `obj = -28.7, rho = 0.73`",
      LINES(libsvm) },
    { "liblinear", "`Cross Validation Accuracy = 96.5%`, `Objective value = -7.5`",
      LINES(libsvm) },
    { "sklearn",
      "`Iteration 7, loss = 0.25`, `[CV 1/3] END …, score=0.98 total time= 0.1s`",
      LINES(sklearn) },
    { "huggingface", "`{'eval_loss': 0.5, 'eval_accuracy': 0.91, 'epoch': 1.0}`",
      LINES(huggingface) },
    { "stable-baselines3", "`|    ep_rew_mean | 0.477 |`, in a table with its steps",
      LINES(stable_baselines) },
    { "coco", "`Average Precision  (AP) @[ IoU=0.50:0.95 | area= all | … ] = 0.372`",
      LINES(coco) },
};
const size_t metric_presets_len = ARRAY_LEN(metric_presets);

const struct metric_preset *metric_preset_find(const char *name)
{
    for (size_t i = 0; i < metric_presets_len; i++) {
        if (strcmp(metric_presets[i].name, name) == 0) {
            return &metric_presets[i];
        }
    }
    return NULL;
}
