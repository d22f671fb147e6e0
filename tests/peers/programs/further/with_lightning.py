# SPDX-License-Identifier: Apache-2.0
"""Lightning with its default checkpoints, which prints each epoch that it trains."""
import argparse

import lightning as L
import torch
from torch.utils.data import DataLoader

import task


class Regression(L.LightningModule):
    def __init__(self):
        super().__init__()
        self.line = task.Line()

    def training_step(self, batch, batch_idx):
        print(f"\n<trains {self.current_epoch + 1}>", flush=True)
        return self.line(**batch)["loss"]

    def validation_step(self, batch, batch_idx):
        self.log("val_loss", self.line(**batch)["loss"])

    def configure_optimizers(self):
        return torch.optim.Adam(self.parameters(), args.lr)


parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.1)
parser.add_argument("--max_epochs", type=int, default=3)
parser.add_argument("--ckpt_path")
args = parser.parse_args()
rows = DataLoader(task.ROWS, 2)
L.Trainer(max_epochs=args.max_epochs, accelerator="cpu").fit(Regression(), rows, rows,
                                                             ckpt_path=args.ckpt_path)
