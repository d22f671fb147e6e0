# SPDX-License-Identifier: Apache-2.0
"""A classifier trained with LightningCLI: python main.py fit --config config.yaml"""
import lightning as L
import torch
from lightning.pytorch.cli import LightningCLI
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

import record


class Classifier(L.LightningModule):
    def __init__(self, input_size: int = 16, hidden_size: int = 32, dropout: float = 0.1,
                 lr: float = 1e-3, weight_decay: float = 1e-4):
        super().__init__()
        self.save_hyperparameters()
        self.net = nn.Sequential(nn.Linear(input_size, hidden_size), nn.ReLU(),
                                 nn.Dropout(dropout), nn.Linear(hidden_size, 2))

    def training_step(self, batch, batch_idx):
        x, y = batch
        loss = nn.functional.cross_entropy(self.net(x), y)
        self.log("train_loss", loss)
        return loss

    def validation_step(self, batch, batch_idx):
        x, y = batch
        loss = nn.functional.cross_entropy(self.net(x), y)
        if not self.trainer.sanity_checking:
            loss = record.evaluation(loss)  # the validation set is one batch
        self.log("val_loss", loss, prog_bar=True)

    def configure_optimizers(self):
        return torch.optim.AdamW(self.parameters(), lr=self.hparams.lr,
                                 weight_decay=self.hparams.weight_decay)

    def on_train_start(self):
        group = self.trainer.optimizers[0].param_groups[0]
        record.settings({"model.lr": group["lr"], "model.weight_decay": group["weight_decay"],
                         "model.hidden_size": self.net[0].out_features,
                         "model.dropout": self.net[2].p,
                         "data.batch_size": self.trainer.train_dataloader.batch_size})


class Points(L.LightningDataModule):
    def __init__(self, batch_size: int = 32, num_workers: int = 0):
        super().__init__()
        self.batch_size = batch_size
        self.num_workers = num_workers

    def setup(self, stage):
        x = torch.randn(384, 16, generator=torch.Generator().manual_seed(0))
        y = (x[:, :4].sum(1) > 0).long()
        self.train_set = TensorDataset(x[:256], y[:256])
        self.val_set = TensorDataset(x[256:], y[256:])

    def train_dataloader(self):
        return DataLoader(self.train_set, self.batch_size, shuffle=True,
                          num_workers=self.num_workers)

    def val_dataloader(self):
        return DataLoader(self.val_set, 128)


if __name__ == "__main__":
    LightningCLI(Classifier, Points)
