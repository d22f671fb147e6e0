# SPDX-License-Identifier: Apache-2.0
"""Hugging Face's Trainer, which stores the path of its best checkpoint."""
from transformers import HfArgumentParser, Trainer, TrainerCallback, TrainingArguments

import events
import task


class Events(TrainerCallback):
    def on_step_begin(self, args, state, control, **kwargs):
        events.spend_epoch(state.global_step + 1)


args, = HfArgumentParser(TrainingArguments).parse_args_into_dataclasses()
trainer = Trainer(model=task.Line(), args=args, train_dataset=task.TRAINING,
                  eval_dataset=task.VALIDATION, callbacks=[Events()])
trainer.train(resume_from_checkpoint=args.resume_from_checkpoint)
trainer.save_model("best")
