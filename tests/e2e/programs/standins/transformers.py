# SPDX-License-Identifier: Apache-2.0
"""Plays the Trainer program: HfArgumentParser's options, and the dicts that version 5 prints."""
import argparse
import sys

import record
import training

OPTIONS = {"dropout": 0.1, "max_seq_length": 8, "output_dir": None,
           "per_device_train_batch_size": 8, "num_train_epochs": 3.0, "max_steps": -1,
           "learning_rate": 5e-05, "lr_scheduler_type": "linear", "warmup_steps": 0.0,
           "weight_decay": 0.0, "adam_beta1": 0.9, "adam_beta2": 0.999, "adam_epsilon": 1e-08,
           "gradient_accumulation_steps": 1, "max_grad_norm": 1.0, "label_smoothing_factor": 0.0,
           "logging_steps": 500.0, "eval_strategy": "no", "eval_steps": None,
           "per_device_eval_batch_size": 8, "seed": 42, "dataloader_num_workers": 0}
CHOICES = {"eval_strategy": ["no", "steps", "epoch"],
           "lr_scheduler_type": ["linear", "cosine", "reduce_lr_on_plateau", "cosine_with_min_lr"]}


def parse():
    parser = argparse.ArgumentParser(formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    for name, value in OPTIONS.items():
        parser.add_argument(*dict.fromkeys([f"--{name}", f"--{name.replace('_', '-')}"]),
                            type=str if value is None else type(value), default=value,
                            choices=CHOICES.get(name), help=f"The {name.replace('_', ' ')}.")
    return parser.parse_args()


def train(args):
    assert (args.num_train_epochs, args.eval_strategy, args.eval_steps) == (1, "steps", "0.1"), args
    assert args.lr_scheduler_type in ("linear", "cosine"), "this scheduler needs further arguments"
    record.settings({name: value for name, value in vars(args).items()
                     if name not in ("max_seq_length", "seed", "per_device_eval_batch_size")})
    for tenth, loss in enumerate(training.losses(args.learning_rate), 1):
        record.evaluation(loss)
        print({"eval_loss": f"{loss:.4g}", "eval_runtime": "0.0229",
               "eval_samples_per_second": "1395", "eval_steps_per_second": "174.4",
               "epoch": f"{tenth / 10:g}"})
    print({"train_runtime": "2.74", "train_samples_per_second": "233.6",
           "train_steps_per_second": "29.2", "train_loss": "0.6899", "epoch": "1"})


train(parse())
sys.exit()
