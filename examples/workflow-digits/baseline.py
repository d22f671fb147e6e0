"""Prints the validation error of a nearest-centroid classifier, which a search should beat."""

import csv
import math
import statistics
import sys


def read(path: str) -> list[tuple[str, list[float]]]:
    with open(path, newline="") as file:
        return [(row[0], [float(cell) for cell in row[1:]]) for row in csv.reader(file)]


def main(train_path: str, val_path: str) -> None:
    train, val = read(train_path), read(val_path)
    centroids = {}
    for digit in sorted({label for label, _ in train}):
        images = [image for label, image in train if label == digit]
        centroids[digit] = [statistics.fmean(pixel) for pixel in zip(*images)]
    wrong = sum(min(centroids, key=lambda digit: math.dist(centroids[digit], image)) != label
                for label, image in val)
    print(f"val-merror={wrong / len(val):.4f}")


main(sys.argv[1], sys.argv[2])
