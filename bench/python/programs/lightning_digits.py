# SPDX-License-Identifier: Apache-2.0
"""The PyTorch network with Lightning."""
# mypy: disable-error-code="import"
import argparse
from typing import Any

import lightning
import torch
from sklearn.datasets import load_digits
from torch.nn.functional import cross_entropy


class Network(lightning.LightningModule):  # type: ignore[misc]
    def __init__(self, lr: float, weight_decay: float) -> None:
        super().__init__()
        self.options = {"lr": lr, "weight_decay": weight_decay}
        self.net = torch.nn.Sequential(torch.nn.Linear(64, 128), torch.nn.ReLU(),
                                       torch.nn.Linear(128, 10))

    def training_step(self, batch: Any, _: int) -> Any:
        return cross_entropy(self.net(batch[0]), batch[1])

    def configure_optimizers(self) -> Any:
        return torch.optim.AdamW(self.parameters(), **self.options)


def train(lr: float = 0.001, weight_decay: float = 0.01) -> float:
    lightning.seed_everything(0)
    pixels, digits = load_digits(return_X_y=True)
    images, labels = torch.tensor(pixels / 16, dtype=torch.float32), torch.tensor(digits)
    data = torch.utils.data.TensorDataset(images[:1408], labels[:1408])
    model = Network(lr, weight_decay)
    trainer = lightning.Trainer(max_epochs=20, logger=False, enable_checkpointing=False,
                                enable_progress_bar=False, enable_model_summary=False)
    trainer.fit(model, torch.utils.data.DataLoader(data, batch_size=64, shuffle=True))
    return float(cross_entropy(model.net(images[1408:]), labels[1408:]).item())


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--lr", type=float, default=0.001)
    parser.add_argument("--weight_decay", type=float, default=0.01)
    print(f"val_loss={train(**vars(parser.parse_args()))!r}")
