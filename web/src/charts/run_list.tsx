// SPDX-License-Identifier: Apache-2.0
// The list beside the charts. It is their legend, and shows, hides and highlights lines.
import type { ComponentChildren, JSX } from "preact";
import { choose, field, linkTo } from "../address";
import { BaselinePin } from "../compare/baseline";
import { own } from "../experiments/keys";
import { cell, count, exact, spread } from "../format";
import { Swatch, useListing } from "../ui";
import type { ShownLine } from "./chart";
import { PARAM_PREFIX } from "./runs";
import type { Line } from "./runs";
import { setShown, showOnly, SHOWN_MAX } from "./shown";
import { deviationOf, meanOf } from "./traces";

const PARAMS_NAMED = 4;
const OUTCOMES = { result: "", unfinished: "running", no_value: "no value",
  lower_fidelity: "lower fidelity" };

/** The varying parameters that all its runs share. */
function paramsText({ runs }: Line, varying: string[]): string[] {
  return varying.flatMap((name) => {
    const [value, ...others] = new Set(runs.map(({ params }) => own(params, name)));
    return value === undefined || others.length > 0 || field("grouped") === PARAM_PREFIX + name
      ? [] : `${name} ${cell(value)}`;
  });
}

function Result({ line: { runs } }: { line: Line }): JSX.Element {
  const values = runs.flatMap(({ value }) => value ?? []);
  const outcome = runs[0]?.outcome ?? "";
  const state = own(OUTCOMES, outcome) ?? outcome;
  const trial = runs[0]?.configuration;
  const median = values.length > 1 && trial?.median === true &&
    runs.every(({ configuration }) => configuration.run_id === trial.run_id)
    ? trial.value : undefined;
  const center = median ?? meanOf(values);
  const size = (median === undefined ? "" : "median of ") + count(runs.length, "run");
  const remark = [runs.length > 1 ? size : "", state].filter(Boolean).join(", ");
  return (
    <span class="quiet">
      {values.length === 0 ? null : <strong class="value" title={exact(center)}>
        {spread(center, values.length > 1 ? deviationOf(values) : undefined)}{" "}</strong>}
      {remark === "" || values.length === 0 ? remark : `(${remark})`}
    </span>
  );
}

interface Props {
  lines: Line[];
  shown: ShownLine[];
  varying: string[];
  onHover: (id: string) => void;
  /** Above the list. */
  children: ComponentChildren;
}

function Row({ line, lines, shown, varying, onHover }: Omit<Props, "children"> & { line: Line }):
JSX.Element {
  const { id, label, runs, isBaseline = false } = line;
  const color = shown.find((one) => one.id === id)?.color;
  const params = paramsText(line, varying);
  const [target, ...more] = new Set(runs.map((run) =>
    (runs.length === 1 ? run : run.configuration).run_id));
  return (
    <li onPointerEnter={() => {
      onHover(id);
    }} onPointerLeave={() => {
      onHover("");
    }}>
      <input type="checkbox" aria-label={`Show ${label}`} checked={color !== undefined}
        disabled={isBaseline || (color === undefined && shown.length >= SHOWN_MAX)}
        onChange={() => {
          setShown(line, color === undefined, lines);
        }} />
      <button class="plain" aria-pressed={field("focus") === id} title="Highlight" onClick={() => {
        choose({ focus: field("focus") === id ? "" : id });
        if (color === undefined) {
          setShown(line, true, lines);
        }
      }}><Swatch color={color ?? "var(--line-strong)"} shape={isBaseline ? "dash" : "dot"} />
        {label}</button>
      {more.length > 0 ? <span />
        : <a href={linkTo(["runs", target ?? ""])} aria-label={`Open ${label}`} title="Open">↗</a>}
      <div><Result line={line} />
        {isBaseline ? <BaselinePin id={field("baseline")} name={label} /> : null}
        <div class="quiet" title={params.join("\n")}>{params.slice(0, PARAMS_NAMED).join(", ")}
          {params.length > PARAMS_NAMED ? ", …" : ""}</div></div>
    </li>
  );
}

export function RunList({ children, ...props }: Props): JSX.Element {
  const { lines } = props;
  const listing = useListing(lines, (line) =>
    [line.label, ...paramsText(line, props.varying)].join(" "), "runs", SHOWN_MAX);
  return (
    <div class="run-list" role="group" aria-label="runs in the charts">
      <div class="toolbar">
        <span class="quiet">{props.shown.length} of {lines.length} shown</span>
        <span class="actions">
          <button class="plain" onClick={() => {
            showOnly(listing.shown.slice(0, SHOWN_MAX), lines);
          }}>{lines.length > SHOWN_MAX ? `First ${SHOWN_MAX}` : "All"}</button>
          <button class="plain" onClick={() => {
            showOnly([], lines);
          }}>None</button>
          <button class="plain" disabled={field("lines") === ""} onClick={() => {
            choose({ lines: "", focus: "" });
          }}>Reset</button>
        </span>
      </div>
      {children}
      {listing.search}
      <div class="scroll">
        <ul>{listing.shown.map((line) => <Row key={line.id} line={line} {...props} />)}</ul>
        {listing.footer}
      </div>
    </div>
  );
}
