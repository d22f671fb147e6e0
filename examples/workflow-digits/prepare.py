"""Splits labelled images 60/20/20 within each class."""

import collections
import csv
import sys


def write(name: str, rows: list[list[str]]) -> None:
    with open(name, "w", newline="") as file:
        csv.writer(file, lineterminator="\n").writerows(rows)


def main(path: str) -> None:
    with open(path, newline="", encoding="utf-8-sig") as file:
        header, *rows = filter(None, csv.reader(file))
    train: list[list[str]] = []
    val: list[list[str]] = []
    test: list[list[str]] = []
    # Rows that are appended later do not move earlier ones to another part, so no earlier
    # model was trained on a test row.
    seen: collections.Counter[str] = collections.Counter()
    for row in rows:
        (train, train, train, val, test)[seen[row[0]] % 5].append(row)
        seen[row[0]] += 1
    # The training scripts read no header, and the check needs one.
    write("train.csv", train)
    write("val.csv", val)
    write("refit.csv", train + val)
    write("test.csv", [header, *test])
    print(f"train_rows={len(train)} val_rows={len(val)} test_rows={len(test)}")


main(sys.argv[1])
