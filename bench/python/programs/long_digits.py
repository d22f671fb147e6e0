# SPDX-License-Identifier: Apache-2.0
"""The PyTorch network, trained for about half a minute."""
import argparse

import torch_digits


def train(lr: float = 0.001, weight_decay: float = 0.01) -> float:
    return torch_digits.train(lr, weight_decay, epochs=1200)


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--lr", type=float, default=0.001)
    parser.add_argument("--weight_decay", type=float, default=0.01)
    print(f"val_loss={train(**vars(parser.parse_args()))!r}")
