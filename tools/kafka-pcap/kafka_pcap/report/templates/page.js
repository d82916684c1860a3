// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the figures that charts.py built, and keeps their time axes equal.
"use strict";

const figures = JSON.parse(document.getElementById("figures").textContent);
const charts = Object.keys(figures).map((name) => document.getElementById(`chart-${name}`));
const config = { displayModeBar: false, doubleClick: "reset", showTips: false, typesetMath: false };

function follow(leader) {
  const range = leader.layout.xaxis.range;
  for (const chart of charts.filter((other) => String(other.layout.xaxis.range) !== String(range))) {
    Plotly.update(chart, {}, { "xaxis.range": [...range] });
  }
}

function fit() {
  for (const chart of charts) {
    Plotly.relayout(chart, { width: chart.clientWidth });
  }
}

Object.values(figures).forEach((figure, index) => {
  const chart = charts[index];
  Plotly.newPlot(chart, figure.data, figure.layout, config);
  chart.on("plotly_relayout", () => follow(chart));
});
addEventListener("resize", fit);

// Paper has its own width, and cannot be unfolded.
let folded = [];
addEventListener("beforeprint", () => {
  folded = [...document.querySelectorAll("details:not([open])")];
  folded.forEach((details) => (details.open = true));
  document.body.classList.add("printing");
  fit();
});
addEventListener("afterprint", () => {
  folded.forEach((details) => (details.open = false));
  document.body.classList.remove("printing");
  fit();
});
