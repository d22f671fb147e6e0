# SPDX-License-Identifier: Apache-2.0
"""Hugging Face's Trainer, which prints each epoch that it trains."""
from transformers import HfArgumentParser, Trainer, TrainerCallback, TrainingArguments

import task


class Epochs(TrainerCallback):
    def on_step_begin(self, args, state, control, **kwargs):
        print(f"\n<trains {state.global_step + 1}>", flush=True)


args, = HfArgumentParser(TrainingArguments).parse_args_into_dataclasses()
trainer = Trainer(model=task.Line(), args=args, train_dataset=task.ROWS, eval_dataset=task.ROWS,
                  callbacks=[Epochs()])
trainer.train(resume_from_checkpoint=args.resume_from_checkpoint)
