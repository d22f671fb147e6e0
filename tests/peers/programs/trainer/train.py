# SPDX-License-Identifier: Apache-2.0
"""Trains a tiny BERT with Hugging Face's Trainer:

python train.py --output_dir out --num_train_epochs 1 --eval_strategy steps --eval_steps 0.1
"""
import random
from dataclasses import dataclass, field

from datasets import Dataset
from transformers import (BertConfig, BertForSequenceClassification, HfArgumentParser, Trainer,
                          TrainerCallback, TrainingArguments, set_seed)

import record


@dataclass
class ModelArguments:
    dropout: float = field(default=0.1, metadata={"help": "Dropout of the hidden layers."})
    max_seq_length: int = field(default=8, metadata={"help": "Length of the input sequences."})


class Recorder(TrainerCallback):
    def on_train_begin(self, args, state, control, model, optimizer, train_dataloader, **kwargs):
        group = optimizer.param_groups[0]
        record.settings({
            "learning_rate": group["initial_lr"], "weight_decay": group["weight_decay"],
            "adam_beta1": group["betas"][0], "adam_beta2": group["betas"][1],
            "adam_epsilon": group["eps"], "dropout": model.bert.embeddings.dropout.p,
            "per_device_train_batch_size": train_dataloader.total_batch_size,
            # The Trainer reads these from its arguments in each step.
            "warmup_steps": args.warmup_steps, "max_grad_norm": args.max_grad_norm,
            "label_smoothing_factor": args.label_smoothing_factor,
            "gradient_accumulation_steps": args.gradient_accumulation_steps,
            "lr_scheduler_type": args.lr_scheduler_type.value})

    def on_log(self, args, state, control, logs, **kwargs):
        if "eval_loss" in logs:
            logs["eval_loss"] = record.evaluation(logs["eval_loss"])


def generate_rows(count, length):
    generator = random.Random(count)
    for _ in range(count):
        tokens = generator.choices(range(1, 16), k=length)
        yield {"input_ids": tokens, "labels": int(tokens[0] >= 8)}


def examples(count, length):
    """Like any data set, this one is cached in ~/.cache/huggingface."""
    return Dataset.from_generator(generate_rows, gen_kwargs={"count": count, "length": length})


def main():
    parser = HfArgumentParser((ModelArguments, TrainingArguments))
    model_args, training_args = parser.parse_args_into_dataclasses()
    set_seed(training_args.seed)
    config = BertConfig(vocab_size=16, hidden_size=32, num_hidden_layers=1, num_attention_heads=2,
                        intermediate_size=32, hidden_dropout_prob=model_args.dropout)
    trainer = Trainer(model=BertForSequenceClassification(config), args=training_args,
                      train_dataset=examples(640, model_args.max_seq_length),
                      eval_dataset=examples(32, model_args.max_seq_length),
                      callbacks=[Recorder()])
    trainer.train()


if __name__ == "__main__":
    main()
