# SPDX-License-Identifier: Apache-2.0
"""A small PyTorch network on handwritten digits."""
# mypy: disable-error-code="import"
import argparse

import torch
from sklearn.datasets import load_digits
from torch.nn.functional import cross_entropy


def train(lr: float = 0.001, weight_decay: float = 0.01, epochs: int = 30) -> float:
    torch.manual_seed(0)
    pixels, digits = load_digits(return_X_y=True)
    images, labels = torch.tensor(pixels / 16, dtype=torch.float32), torch.tensor(digits)
    net = torch.nn.Sequential(torch.nn.Linear(64, 128), torch.nn.ReLU(), torch.nn.Linear(128, 10))
    optimizer = torch.optim.AdamW(net.parameters(), lr=lr, weight_decay=weight_decay)
    for _ in range(epochs):
        for batch, targets in zip(images[:1408].split(64), labels[:1408].split(64)):
            optimizer.zero_grad()
            cross_entropy(net(batch), targets).backward()
            optimizer.step()
    return float(cross_entropy(net(images[1408:]), labels[1408:]).item())


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--lr", type=float, default=0.001)
    parser.add_argument("--weight_decay", type=float, default=0.01)
    print(f"val_loss={train(**vars(parser.parse_args()))!r}")
