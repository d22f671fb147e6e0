# SPDX-License-Identifier: Apache-2.0
"""Lightning with an option for the checkpoint."""
import argparse

import lightning as L

import task
from module import Regression

parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.1)
parser.add_argument("--ckpt_path")
args = parser.parse_args()
trainer = L.Trainer(max_epochs=task.EPOCHS, accelerator="cpu")
trainer.fit(Regression(args.lr), ckpt_path=args.ckpt_path)
