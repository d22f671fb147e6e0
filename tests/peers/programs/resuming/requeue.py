# SPDX-License-Identifier: Apache-2.0
"""Lightning that relies on its own requeueing in Slurm."""
import argparse

import lightning as L

import task
from module import Regression

parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.1)
args = parser.parse_args()
trainer = L.Trainer(max_epochs=task.EPOCHS, accelerator="cpu")
trainer.fit(Regression(args.lr))
