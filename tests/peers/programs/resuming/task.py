# SPDX-License-Identifier: Apache-2.0
"""The programs' data and model. Validation is best early, so the best model is an old file."""
import torch

EPOCHS = 6


def rows(slope):
    return [{"x": x, "labels": slope * x} for x in torch.tensor([[-1.0], [1.0]])]


TRAINING, VALIDATION = rows(1.0), rows(0.3)


class Line(torch.nn.Module):
    def __init__(self):
        super().__init__()
        self.slope = torch.nn.Parameter(torch.zeros(1))

    def forward(self, x, labels):
        return {"loss": (self.slope * x - labels).square().mean()}
