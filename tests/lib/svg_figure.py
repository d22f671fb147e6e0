# SPDX-License-Identifier: Apache-2.0
"""Reads a figure of `winnow plot -o svg` as a person would: positions become values by
means of the ticks and their labels."""

import math
import re
import unicodedata
from xml.etree import ElementTree

SVG = "{http://www.w3.org/2000/svg}"
NUMBER = r"-?[0-9.]+"
ELEMENTS = {"svg", "title", "desc", "g", "rect", "circle", "path", "text", "tspan"}


def find(parent, name):
    """The descendants with exactly this class."""
    return [element for element in parent.iter() if element.get("class") == name]


def texts(parent):
    return ["".join(text.itertext()) for text in parent.iter(SVG + "text")]


def vertices(path):
    """The points of the absolute commands."""
    return [(float(x), float(y))
            for x, y in re.findall(f"[ML]({NUMBER}) ({NUMBER})", path.get("d"))]


def centre(mark):
    if mark.tag == SVG + "circle":
        return float(mark.get("cx")), float(mark.get("cy"))
    return vertices(mark)[0]


def box(rect):
    x, y, width, height = (float(rect.get(key)) for key in ("x", "y", "width", "height"))
    return x, y, x + width, y + height


def label_value(text):
    number = text.text.replace("−", "-")
    if len(text) == 0:
        return float(number)
    mantissa = number.removesuffix("10").removesuffix("×")
    return float(f"{mantissa or 1}e{text[0].text.replace('−', '-')}")


def text_box(text):
    """An estimate that is slightly smaller than the text in any usual font."""
    size = float(text.get("font-size", 8))
    width = size * sum(1 if unicodedata.east_asian_width(c) == "W" else 0.42
                       for c in "".join(text.itertext()))
    x, y = float(text.get("x")), float(text.get("y"))
    x -= width * {"middle": 0.5, "end": 1}.get(text.get("text-anchor"), 0)
    return x, y - 0.75 * size, x + width, y + 0.15 * size


def rotated(text, corners):
    degrees, x0, y0 = map(float, re.findall(NUMBER, text.get("transform", "0 0 0")))
    cos, sin = math.cos(math.radians(degrees)), math.sin(math.radians(degrees))
    return [(x0 + (x - x0) * cos - (y - y0) * sin, y0 + (x - x0) * sin + (y - y0) * cos)
            for x, y in corners]


def overlap(a, b):
    """Whether no edge of two convex polygons separates them."""
    for polygon in (a, b):
        for (x0, y0), (x1, y1) in zip(polygon, polygon[1:]):
            along_a, along_b = ([(x1 - x0) * x + (y1 - y0) * y for x, y in p] for p in (a, b))
            if max(along_a) <= min(along_b) or max(along_b) <= min(along_a):
                return False
    return True


class Axis:
    def __init__(self, panel, name):
        group, = find(panel, "axis " + name)
        self.labels = list(group.iter(SVG + "text"))
        self.ticks = [at["xy".index(name)]
                      for path in find(group, "ticks") for at in vertices(path)]
        self.log = bool(find(group, "minor ticks"))

    def position(self, value):
        """Of a number, or of a choice by its name."""
        assert len(self.ticks) == len(self.labels)
        if isinstance(value, str):
            return self.ticks[[label.text for label in self.labels].index(value)]
        scale = math.log if self.log else float
        low, high = (scale(label_value(self.labels[i])) for i in (0, -1))
        part = (scale(value) - low) / (high - low)
        return self.ticks[0] + part * (self.ticks[-1] - self.ticks[0])


class Panel:
    def __init__(self, element):
        self.element = element
        self.x, self.y = Axis(element, "x"), Axis(element, "y")
        self.frame = box(find(element, "frame")[0])

    def position(self, x, y):
        return self.x.position(x), self.y.position(y)

    def marks(self, name):
        return [centre(mark) for group in find(self.element, "marks " + name) for mark in group]

    def lines(self, name):
        return [vertices(group.find(SVG + "path")) for group in find(self.element, "line " + name)]

    def bars(self, name):
        return [box(bar) for group in find(self.element, "bars " + name) for bar in group]

    def colour_at(self, x, y):
        """The fill of the topmost contour that contains the point."""
        colour = None
        for path in find(self.element, "surface")[0]:
            crossings = 0
            for polygon in path.get("d").split("z"):
                corners = vertices({"d": polygon})
                for (x0, y0), (x1, y1) in zip(corners, corners[1:] + corners[:1]):
                    crossings += (y0 > y) != (y1 > y) and x < x0 + (y - y0) / (y1 - y0) * (x1 - x0)
            colour = path.get("fill") if crossings % 2 else colour
        return colour

    def band_at(self, x, y):
        """The bounds that the colour bar gives for the colour at the point."""
        bar, = find(self.element, "colour-bar")
        band = [rect.get("fill") for rect in bar.iter(SVG + "rect")].index(self.colour_at(x, y))
        return [label_value(text) for text in bar.iter(SVG + "text")][band:band + 2]


class Figure:
    """Parses a document, and checks what holds for every figure."""

    def __init__(self, document):
        self.root = ElementTree.fromstring(document)
        self.width, self.height = map(float, self.root.get("viewBox").split()[2:])
        self.title = self.root.findtext(SVG + "title")
        self.panels = [Panel(panel) for panel in find(self.root, "panel")]
        self.legend = [text for group in find(self.root, "legend") for text in texts(group)]
        self.notes = " ".join(texts(find(self.root, "notes")[0]))
        assert self.title and self.root.findtext(SVG + "desc")
        assert self.root.get("width") == f"{self.width:g}pt"
        for element in self.root.iter():
            assert element.tag.removeprefix(SVG) in ELEMENTS, element.tag
            assert not {"nan", "inf"} & set(re.findall("nan|inf", element.get("d", "")))
        self.check_texts()

    def check_texts(self):
        placed = []
        for text in self.root.iter(SVG + "text"):
            left, top, right, bottom = text_box(text)
            corners = rotated(text, [(left, top), (right, top), (right, bottom), (left, bottom)])
            assert all(0 <= x <= self.width and 0 <= y <= self.height for x, y in corners), \
                f"{text.text!r} is clipped"
            for other, other_corners in placed:
                assert not overlap(corners, other_corners), f"{text.text!r} overlaps {other!r}"
            placed.append((text.text, corners))
