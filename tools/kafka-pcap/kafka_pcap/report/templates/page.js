// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the figures that charts.py built, and keeps their time axes equal.
"use strict";

const figures = JSON.parse(document.getElementById("figures").textContent);
const charts = Object.keys(figures).map((name) => document.getElementById(`chart-${name}`));
const heights = Object.values(figures).map(({ layout }) => layout.height - layout.margin.t);
const config = { displayModeBar: false, doubleClick: "reset", showTips: false, typesetMath: false };

function follow(leader) {
  const range = leader.layout.xaxis.range;
  for (const chart of charts.filter((other) => String(other.layout.xaxis.range) !== String(range))) {
    Plotly.update(chart, {}, { "xaxis.range": [...range] });
  }
}

// A narrow chart has its caption above it and fewer time labels. A legend gets as many lines as it needs.
function fit() {
  charts.forEach((chart, index) => {
    const narrow = chart.clientWidth < 640;
    const left = !narrow ? 184 : chart.id === "chart-timeline" ? 150 : 52;
    const width = chart.clientWidth;
    Plotly.relayout(chart, { width, "margin.l": left, "xaxis.nticks": Math.floor((width - left) / 90) });
    const top = Math.max(28, (chart.querySelector(".legend .bg")?.getBBox().height ?? 0) + 2);
    Plotly.relayout(chart, { "margin.t": top, height: heights[index] + top });
  });
}

Object.values(figures).forEach((figure, index) => {
  const chart = charts[index];
  Plotly.newPlot(chart, figure.data, figure.layout, config);
  chart.on("plotly_relayout", () => follow(chart));
});
fit();
addEventListener("resize", fit);

// Paper has its own width, and cannot be unfolded.
let folded = [];
addEventListener("beforeprint", () => {
  folded = [...document.querySelectorAll("#findings details:not([open])")];
  folded.forEach((details) => (details.open = true));
  document.body.classList.add("printing");
  fit();
});
addEventListener("afterprint", () => {
  folded.forEach((details) => (details.open = false));
  document.body.classList.remove("printing");
  fit();
});
