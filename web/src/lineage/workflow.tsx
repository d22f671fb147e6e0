// SPDX-License-Identifier: Apache-2.0
// The steps of a workflow's run as a graph. Each step is one column to the right of the last
// step that it needs.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { count } from "../format";
import { Scroll } from "../scroll";
import type { Step } from "../types";
import { Card, StateBadge } from "../ui";
import { px } from "../ui/px";

const WIDTH = 210;
const HEIGHT = 80;
const COLUMN = WIDTH + 56;
/** Edges that skip a column run in the gaps between rows. */
const GAP = 24;
const ROW = HEIGHT + GAP;

interface Placed {
  step: Step;
  x: number;
  y: number;
}

/** Steps are recorded in topological order. */
function layOut(steps: Step[]): Map<string, Placed> {
  const placed = new Map<string, Placed>();
  const heights = new Map<number, number>();
  for (const step of steps) {
    const x = Math.max(0, ...step.needs.map((name) => (placed.get(name)?.x ?? -COLUMN) + COLUMN));
    const y = heights.get(x) ?? 0;
    heights.set(x, y + ROW);
    placed.set(step.name, { step, x, y });
  }
  return placed;
}

function edgePath(from: Placed, to: Placed): string {
  const bend = (COLUMN - WIDTH) / 2;
  const curve = (x: number, y0: number, y1: number): string =>
    `C${x + bend} ${y0} ${x + bend} ${y1} ${x + 2 * bend} ${y1}`;
  const [start, end] = [from.y + HEIGHT / 2, to.y + HEIGHT / 2];
  const lane = to.y + HEIGHT + GAP / 2;
  const last = to.x - 2 * bend;
  return `M${from.x + WIDTH} ${start}` + (to.x - from.x === COLUMN ? curve(last, start, end)
    : `${curve(from.x + WIDTH, start, lane)}H${last}${curve(last, lane, end)}`) +
    "m-6 -4l6 4l-6 4";
}

function StepBox({ step, x, y }: Placed): JSX.Element {
  const { name, run, run_state: now, state, reason } = step;
  const [, model, version = ""] = /^(.+)\/(\d+)$/.exec(step.model ?? "") ?? [];
  const linked = run !== undefined && now !== "removed" && window.winnowReport === undefined;
  return (
    <li style={{ left: px(x), top: px(y), width: px(WIDTH), height: px(HEIGHT) }}>
      <div title={name}><strong>{linked ? <a href={linkTo(["runs", run])}>{name}</a> : name}
      </strong></div>
      <div>
        <StateBadge state={step.reused && state === "finished" ? "reused" : state} />{" "}
        {now === undefined || now === "finished" || now === state ? null : `run ${now} `}
        {model === undefined ? null
          : <a href={linkTo(["models", model, "versions", version])}>{step.model}</a>}
      </div>
      <div class="quiet" title={reason}>{reason}</div>
    </li>
  );
}

export function WorkflowGraph({ steps }: { steps: Step[] }): JSX.Element {
  const placed = layOut(steps);
  const boxes = [...placed.values()];
  const width = Math.max(0, ...boxes.map(({ x }) => x)) + WIDTH;
  const height = Math.max(0, ...boxes.map(({ y }) => y)) + ROW;
  return (
    <Card title="Workflow" note={count(steps.length, "step")}>
      <Scroll label="workflow steps"><div class="workflow"
        style={{ width: px(width), height: px(height) }}>
        <svg width={width} height={height} aria-hidden="true">
          {boxes.flatMap((to) => to.step.needs.map((name) => {
            const from = placed.get(name);
            return from && <path key={`${name} ${to.step.name}`} d={edgePath(from, to)} />;
          }))}
        </svg>
        <ol>{boxes.map((box) => <StepBox key={box.step.name} {...box} />)}</ol>
      </div></Scroll>
    </Card>
  );
}
