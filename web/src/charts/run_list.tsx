// SPDX-License-Identifier: Apache-2.0
// The list beside the charts. It is their legend, and shows, hides and highlights lines.
import type { ComponentChildren, JSX } from "preact";
import { choose, field, linkTo } from "../address";
import { own } from "../experiments/keys";
import { cell, count, exact, spread } from "../format";
import { Swatch, useListing } from "../ui";
import type { ShownLine } from "./chart";
import { PARAM_PREFIX } from "./runs";
import type { Line } from "./runs";
import { deviationOf, meanOf } from "./traces";

/** More lines cannot be told apart. */
export const SHOWN_MAX = 50;
/** The value of the field `lines` if the user has hidden all. */
const NONE = "-";
const PARAMS_NAMED = 4;
const OUTCOMES = { result: "", unfinished: "running", no_value: "no value",
  lower_fidelity: "lower fidelity" };

function show(ids: string[]): void {
  choose({ lines: ids.length === 0 ? NONE : ids.join() });
}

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

function Row({ line, shown, varying, onHover }: Omit<Props, "lines" | "children"> & { line: Line }):
JSX.Element {
  const { id, label, runs } = line;
  const color = shown.find((one) => one.id === id)?.color;
  const others = shown.map((one) => one.id).filter((other) => other !== id);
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
        disabled={color === undefined && others.length >= SHOWN_MAX} onChange={() => {
          show(color === undefined ? [...others, id] : others);
        }} />
      <button class="plain" aria-pressed={field("focus") === id} title="Highlight" onClick={() => {
        choose({ focus: field("focus") === id ? "" : id });
        if (color === undefined) {
          show([...others, id]);
        }
      }}><Swatch color={color ?? "var(--line-strong)"} />{label}</button>
      {more.length > 0 ? <span />
        : <a href={linkTo(["runs", target ?? ""])} aria-label={`Open ${label}`} title="Open">↗</a>}
      <div><Result line={line} />
        <div class="quiet" title={params.join("\n")}>{params.slice(0, PARAMS_NAMED).join(", ")}
          {params.length > PARAMS_NAMED ? ", …" : ""}</div></div>
    </li>
  );
}

export function RunList({ lines, children, ...props }: Props): JSX.Element {
  const listing = useListing(lines, (line) =>
    [line.label, ...paramsText(line, props.varying)].join(" "), "runs", SHOWN_MAX);
  return (
    <div class="run-list" role="group" aria-label="runs in the charts">
      <div class="toolbar">
        <span class="quiet">{props.shown.length} of {lines.length} shown</span>
        <span class="actions">
          <button class="plain" onClick={() => {
            show(listing.shown.slice(0, SHOWN_MAX).map(({ id }) => id));
          }}>{lines.length > SHOWN_MAX ? `First ${SHOWN_MAX}` : "All"}</button>
          <button class="plain" onClick={() => {
            show([]);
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
