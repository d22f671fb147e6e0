# SPDX-License-Identifier: Apache-2.0
"""Classifies digits by k nearest neighbours."""

import argparse
import collections

import digitkit

parser = argparse.ArgumentParser()
parser.add_argument("--k", type=int)
parser.add_argument("--power", type=float)
args = parser.parse_args()

train = digitkit.load("train.txt")
test = digitkit.load("test.txt")
print(f"# {len(train)} images to compare with")


def guess(pixels):
    distances = sorted((sum(abs(a - b) ** args.power for a, b in zip(pixels, other)), digit)
                       for digit, other in train)
    return collections.Counter(digit for _, digit in distances[:args.k]).most_common(1)[0][0]


print(f"accuracy={digitkit.accuracy(guess, test):.4f}")
