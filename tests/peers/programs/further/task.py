# SPDX-License-Identifier: Apache-2.0
"""The programs' data and model. One batch has all rows, so their order does not matter."""
import torch

ROWS = [{"x": x, "labels": 3 * x} for x in torch.tensor([[-1.0], [1.0]])]


class Line(torch.nn.Module):
    def __init__(self):
        super().__init__()
        self.slope = torch.nn.Parameter(torch.zeros(1))

    def forward(self, x, labels):
        return {"loss": (self.slope * x - labels).square().mean()}
