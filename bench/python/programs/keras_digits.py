# SPDX-License-Identifier: Apache-2.0
"""A small Keras network on handwritten digits, with JAX."""
# mypy: disable-error-code="import"
import argparse
import os

os.environ["KERAS_BACKEND"] = "jax"

import keras  # noqa: E402
from sklearn.datasets import load_digits  # noqa: E402


def train(learning_rate: float = 0.001, dropout: float = 0.2) -> float:
    keras.utils.set_random_seed(0)
    pixels, labels = load_digits(return_X_y=True)
    images = pixels.astype("float32") / 16
    model = keras.Sequential([keras.Input([64]), keras.layers.Dense(128, activation="relu"),
                              keras.layers.Dropout(dropout), keras.layers.Dense(10, "softmax")])
    model.compile(keras.optimizers.Adam(learning_rate), "sparse_categorical_crossentropy")
    model.fit(images[:1408], labels[:1408], batch_size=64, epochs=30, verbose=0)
    return float(model.evaluate(images[1408:], labels[1408:], batch_size=512, verbose=0))


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--learning_rate", type=float, default=0.001)
    parser.add_argument("--dropout", type=float, default=0.2)
    print(f"val_loss={train(**vars(parser.parse_args()))!r}")
