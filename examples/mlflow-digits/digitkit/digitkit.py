# SPDX-License-Identifier: Apache-2.0
"""Images of handwritten digits: a line is the digit and 64 pixels from 0 to f."""


def load(path):
    """Returns (digit, pixels from 0 to 1) for each line."""
    with open(path) as lines:
        rows = [line.split() for line in lines]
    return [(int(digit), [int(pixel, 16) / 15 for pixel in pixels]) for digit, pixels in rows]


def accuracy(guess, images):
    """Fraction of the images that guess(pixels) classifies correctly."""
    return sum(guess(pixels) == digit for digit, pixels in images) / len(images)
