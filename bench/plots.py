"""Plots for the documents, as text of SVG that is the same for the same figures."""
import io
import os
import sys

from harness import ROOT

sys.path.append(os.path.join(ROOT, "tests", "blackbox"))

import pypi  # noqa: E402

pypi.use("bench")

import matplotlib  # noqa: E402


def svg(name, size, draw):
    """`draw` gets the axes."""
    matplotlib.use("svg")
    matplotlib.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": name, "font.family": "sans-serif"})
    from matplotlib import pyplot
    figure, axes = pyplot.subplots(figsize=size)
    draw(axes)
    axes.spines[["top", "right"]].set_visible(False)
    out = io.StringIO()
    figure.savefig(out, format="svg", bbox_inches="tight", metadata={"Date": None})
    return out.getvalue()
