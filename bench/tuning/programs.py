# SPDX-License-Identifier: Apache-2.0
"""Small real trainings, and the grids of parameters on which record.py runs them.

A training yields (step, validation loss or error) as it goes, so that it can be timed."""
import gzip
import importlib
import math
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable, Dict, Iterator, List, Sequence, Tuple

# Imported by name, so that type checking needs none of these libraries.
np: Any = importlib.import_module("numpy")
sklearn: Any = importlib.import_module("sklearn")
torch: Any = importlib.import_module("torch")
xgboost: Any = importlib.import_module("xgboost")
for part in ("datasets", "ensemble", "linear_model", "neighbors", "svm"):
    importlib.import_module("sklearn." + part)

FASHION = Path("/usr/share/datasets/fashion-mnist")  # Debian's dataset-fashion-mnist
LICENCES = Path("/usr/share/common-licenses")

Point = Dict[str, Any]
Reports = Iterator[Tuple[int, float]]
Data = Tuple[Any, Any, Any, Any]  # inputs and targets for training, then for validation


@dataclass
class Param:
    """`kind` is float (interpolated between the choices), ordinal or cat."""
    name: str
    kind: str
    choices: Sequence[Any]
    guess: float  # the library's default or the usual value, as an index of the choices


@dataclass
class Family:
    name: str
    train: Callable[[Data, Point, int], Reports]
    params: List[Param]


# ---- data ----

def split(x: Any, y: Any, train: int, validation: int) -> Data:
    order = np.random.RandomState(0).permutation(len(y))
    first, second = order[:train], order[train:train + validation]
    return x[first], y[first], x[second], y[second]


def digits() -> Data:
    x, y = sklearn.datasets.load_digits(return_X_y=True)
    return split((x / 16).astype("f"), y, 768, 1000)


def fashion() -> Data:
    """Fashion-MNIST, pooled to 7 by 7 pixels."""
    def read(name: str, header: int) -> Any:
        return np.frombuffer(gzip.decompress((FASHION / name).read_bytes()), "B", -1, header)
    x = read("t10k-images-idx3-ubyte.gz", 16).reshape(-1, 7, 4, 7, 4).mean((2, 4)) / 255
    y = read("t10k-labels-idx1-ubyte.gz", 8).astype("i8")
    return split(x.reshape(-1, 49).astype("f"), y, 1024, 2000)


def shirts() -> Data:
    x, y, x_val, y_val = fashion()
    return x, y == 6, x_val[:1000], y_val[:1000] == 6


def diabetes() -> Data:
    x, y = sklearn.datasets.load_diabetes(return_X_y=True)
    return split(x, y, 280, 162)


def letters() -> Data:
    """The next character of English text, from the three before it."""
    text = " ".join((LICENCES / "GPL-3").read_text(encoding="utf-8").lower().split())
    codes = np.array([ord(c) - 96 if "a" <= c <= "z" else 0 for c in text])
    x = np.eye(27, dtype="f")[np.lib.stride_tricks.sliding_window_view(codes[:-1], 3)]
    return split(x.reshape(-1, 81), codes[3:], 20000, 1000)


# ---- PyTorch ----

def network(data: Data, p: Point) -> Any:
    layers: List[Any] = []
    inputs = data[0].shape[1]
    for _ in range(p.get("depth", 1)):
        activation = getattr(torch.nn, p.get("activation", "ReLU"))
        layers += [torch.nn.Linear(inputs, p["width"]), activation()]
        layers += [torch.nn.Dropout(p["dropout"])] if p.get("dropout") else []
        inputs = p["width"]
    return torch.nn.Sequential(*layers, torch.nn.Linear(inputs, int(data[1].max()) + 1))


def rate(p: Point, done: float) -> float:
    """The learning rate after the given fraction of the training."""
    warmup = p.get("warmup", 0.1)
    decay = {"constant": 1.0, "cosine": (1 + math.cos(math.pi * done)) / 2,
             "step": 0.1 ** (int(done >= 0.5) + int(done >= 0.75))}[p["schedule"]]
    return float(p["lr"] * decay * (min(1.0, done / warmup) if warmup else 1.0))


def fit(data: Data, p: Point, seed: int, steps: int, every: int) -> Iterator[Tuple[int, Any]]:
    """Yields the step and the logits of the validation set."""
    torch.set_num_threads(1)
    torch.manual_seed(seed)
    x, y, x_val = (torch.from_numpy(part) for part in data[:3])
    net = network(data, p)
    options = {key: p[key] for key in ("momentum", "weight_decay") if key in p}
    optimizer = getattr(torch.optim, p["optimizer"])(net.parameters(), lr=p["lr"], **options)
    for step, batch in enumerate(torch.randint(len(y), (steps, p.get("batch", 64))), 1):
        optimizer.param_groups[0]["lr"] = rate(p, (step - 0.5) / steps)
        optimizer.zero_grad()
        torch.nn.functional.cross_entropy(net(x[batch]), y[batch]).backward()
        optimizer.step()
        if step % every == 0:
            with torch.no_grad():
                yield step, net.eval()(x_val)
            net.train()


def log_loss(logits: Any, data: Data) -> float:
    return float(torch.nn.functional.cross_entropy(logits, torch.from_numpy(data[3])))


def adamw(data: Data, p: Point, seed: int) -> Reports:
    """The error rate after each of 20 epochs."""
    for step, logits in fit(data, {**p, "optimizer": "AdamW"}, seed, 160, 8):
        yield step // 8, float((logits.argmax(1).numpy() != data[3]).mean())


def sgd(data: Data, p: Point, seed: int) -> Reports:
    """Trainings of different lengths, of which many diverge."""
    fixed = {"optimizer": "SGD", "schedule": "cosine", "width": 32}
    for step, logits in fit(data, {**p, **fixed}, seed, p["epochs"] * 10, 10):
        yield step // 10, log_loss(logits, data)


def language(data: Data, p: Point, seed: int) -> Reports:
    """Steps count examples, so they start at a large number and differ between trials."""
    for step, logits in fit(data, {**p, "schedule": "cosine"}, seed, 144, 12):
        yield step * p["batch"], log_loss(logits, data)


# ---- xgboost ----

def boost(data: Data, p: Point, seed: int) -> Reports:
    binary = data[1].dtype == bool
    train, validation = xgboost.DMatrix(*data[:2]), xgboost.DMatrix(*data[2:])
    options = {key: value for key, value in p.items() if key != "rounds"}
    options.update(seed=seed, nthread=1, max_bin=16,
                   objective="binary:logistic" if binary else "reg:squarederror")
    model = xgboost.Booster(options, [train, validation])
    for done in range(1, p["rounds"] + 1):
        model.update(train, done - 1)
        if done % 3 == 0:
            yield done, float(model.eval(validation).rsplit(":", 1)[1])


# ---- scikit-learn ----

def classifier(make: Callable[[Point], Any]) -> Callable[[Data, Point, int], Reports]:
    """One report, the error rate. The seed picks the examples."""
    def train(data: Data, p: Point, seed: int) -> Reports:
        np.random.seed(seed)
        some = np.random.permutation(len(data[1]))[:400]
        model = make(p).fit(data[0][some], data[1][some])
        yield 1, 1 - float(model.score(data[2][:600], data[3][:600]))
    return train


def powers(low: float, high: float, count: int) -> List[float]:
    return [float(value) for value in np.geomspace(low, high, count)]


ADAMW = Family("adamw", adamw, [
    Param("lr", "float", powers(1e-4, 1, 9), 2),
    Param("weight_decay", "float", powers(1e-3, 1, 4), 1),
    Param("width", "float", [8, 32, 128], 1.5),
    Param("dropout", "float", [0, 0.5], 0.2),
    Param("warmup", "float", [0, 0.4], 0.25),
    Param("schedule", "cat", ["constant", "cosine", "step"], 1)])
SGD = Family("sgd", sgd, [
    Param("lr", "float", powers(3e-3, 30, 9), 3),
    Param("momentum", "float", [0, 0.68, 0.9, 0.968], 2),
    Param("weight_decay", "float", [1e-4, 1e-2], 0),
    Param("epochs", "ordinal", [6, 12, 24], 1),
    Param("depth", "ordinal", [1, 3], 0),
    Param("activation", "cat", ["ReLU", "Tanh"], 0)])
LANGUAGE = Family("language", language, [
    Param("lr", "float", powers(3e-4, 3, 9), 1),
    Param("weight_decay", "float", [1e-4, 1e-2], 0),
    Param("width", "float", [8, 24, 72], 1.5),
    Param("warmup", "float", [0, 0.5], 0.2),
    Param("batch", "ordinal", [16, 48, 144], 1),
    Param("optimizer", "cat", ["AdamW", "RMSprop", "SGD"], 0)])
BOOST = Family("boost", boost, [
    Param("eta", "float", powers(0.01, 1, 6), 3.7),
    Param("subsample", "float", [0.3, 0.65, 1], 2),
    Param("colsample_bytree", "float", [0.2, 1], 1),
    Param("min_child_weight", "float", [0.3, 3, 30], 0.5),
    Param("max_depth", "ordinal", [1, 2, 4, 6], 3),
    Param("rounds", "ordinal", [30, 90], 1)])
CLASSIFIERS = [
    Family("forest", classifier(lambda p: sklearn.ensemble.ExtraTreesClassifier(30, **p)), [
        Param("max_features", "float", [0.05, 0.15, 0.45], 1),
        Param("min_samples_leaf", "ordinal", [1, 2, 4, 8], 0),
        Param("criterion", "cat", ["gini", "entropy"], 0)]),
    Family("svm", classifier(lambda p: sklearn.svm.SVC(**p)), [
        Param("C", "float", powers(1e-3, 1e3, 10), 4.5),
        Param("gamma", "float", powers(1e-5, 1e2, 11), 5.5)]),
    Family("neighbors", classifier(lambda p: sklearn.neighbors.KNeighborsClassifier(**p)), [
        Param("n_neighbors", "float", [1, 2, 4, 8, 16, 32], 2.3),
        Param("weights", "cat", ["uniform", "distance"], 0),
        Param("p", "ordinal", [1, 2], 1)]),
    Family("ridge", classifier(lambda p: sklearn.linear_model.RidgeClassifier(**p)), [
        Param("alpha", "float", powers(1e-3, 1e3, 7), 3),
        Param("fit_intercept", "cat", [True, False], 0)])]

# By name: the data, the families of models to choose from, and the number of seeds.
RECORDINGS: Dict[str, Tuple[Callable[[], Data], List[Family], int]] = {
    "adamw-fashion": (fashion, [ADAMW], 2),
    "adamw-digits": (digits, [ADAMW], 2),
    "sgd-digits": (digits, [SGD], 2),
    "sgd-fashion": (fashion, [SGD], 2),
    "language-licence": (letters, [LANGUAGE], 2),
    "boost-shirts": (shirts, [BOOST], 2),
    "boost-diabetes": (diabetes, [BOOST], 3),
    "families-fashion": (fashion, CLASSIFIERS, 3),
    "families-digits": (digits, CLASSIFIERS, 3),
}
