# SPDX-License-Identifier: Apache-2.0
"""Prints the error of the checkpoint in its argument, with all digits."""
import os
import sys

import torch

if os.path.isdir(sys.argv[1]):
    from safetensors.torch import load_file
    slope = load_file(os.path.join(sys.argv[1], "model.safetensors"))["slope"]
else:
    slope = torch.load(sys.argv[1])["state_dict"]["line.slope"]
print(f"test_error={3 - slope.item()!r}")
