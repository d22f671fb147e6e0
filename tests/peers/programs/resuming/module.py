# SPDX-License-Identifier: Apache-2.0
"""The LightningModule of option.py and requeue.py."""
import lightning as L
import torch
from lightning.pytorch.callbacks import ModelCheckpoint
from torch.utils.data import DataLoader

import events
import task


class Regression(L.LightningModule):
    def __init__(self, lr):
        super().__init__()
        self.lr = lr
        self.line = task.Line()

    def training_step(self, batch, batch_idx):
        return self.line(**batch)["loss"]

    def on_train_batch_end(self, outputs, batch, batch_idx):
        # After a save within a batch, Lightning itself numbers all later steps one higher.
        events.spend_epoch(self.current_epoch + 1, lambda: self.trainer.received_sigterm)

    def validation_step(self, batch, batch_idx):
        self.log("val_loss", self.line(**batch)["loss"])

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), self.lr, momentum=0.5)

    def configure_callbacks(self):
        return ModelCheckpoint("checkpoints", "best", monitor="val_loss", save_last=True)

    def train_dataloader(self):
        return DataLoader(task.TRAINING, 2)

    def val_dataloader(self):
        return DataLoader(task.VALIDATION, 2)
