// SPDX-License-Identifier: Apache-2.0
// Orders the charts: the objective and pinned ones first, then a section for each prefix.
import type { JSX } from "preact";
import { field } from "../address";
import { contains } from "../experiments/search";
import { byName, count } from "../format";
import { Chart } from "./chart";
import type { Shared } from "./chart";
import { namesIn, toggleName } from "./view";

const UNPREFIXED = "Metrics";
const SYSTEM = "system";
/** Of a section, until the user asks for all. Whole rows in two or three columns. */
const CHARTS_FIRST = 6;
/** A run can have 10,000 metrics; the search finds the others. */
const CHARTS_MAX = 300;
const SECTIONS_MAX = 200;
const SECTIONS_OPEN = 8;

/** A part of the name, or a regular expression. */
function matcherOf(search: string): (name: string) => boolean {
  try {
    const pattern = new RegExp(search.trim(), "i");
    return (name) => contains(name, search) || pattern.test(name);
  } catch {
    return (name) => contains(name, search);
  }
}

function sectionsOf(names: string[]): [string, string[]][] {
  const sections = new Map<string, string[]>();
  for (const name of names) {
    const title = /^(.+?)\/./s.exec(name)?.[1] ?? UNPREFIXED;
    const metrics = sections.get(title) ?? [];
    metrics.push(name);
    sections.set(title, metrics);
  }
  const place = (title: string): number => Number(title === SYSTEM) - Number(title === UNPREFIXED);
  return [...sections].sort(([a], [b]) => place(a) - place(b) || byName(a, b));
}

function Grid({ metrics, shared }: { metrics: string[]; shared: Shared }): JSX.Element {
  return (
    <div class="curves">
      {metrics.map((metric) => <Chart key={metric} {...{ metric, shared }} />)}
    </div>
  );
}

interface SectionProps {
  title: string;
  metrics: string[];
  shared: Shared;
  startsOpen: boolean;
  /** It starts with all its charts. */
  whole: boolean;
}

function Section({ title, metrics, shared, startsOpen, whole }: SectionProps): JSX.Element {
  const toggled = startsOpen ? "closed" : "opened";
  const open = startsOpen !== namesIn(toggled).includes(title);
  const all = whole || namesIn("more").includes(title);
  const shown = metrics.slice(0, all ? CHARTS_MAX : CHARTS_FIRST);
  return (
    <div class="chart-section" role="group" aria-label={title}
      style={{ "--charts": open ? shown.length : CHARTS_FIRST }}>
      <button class="plain" aria-expanded={open} onClick={() => {
        toggleName(toggled, title);
      }}>{title} <span class="quiet">{metrics.length}</span></button>
      {open ? <Grid metrics={shown} shared={shared} /> : null}
      {!open || shown.length === metrics.length ? null : (
        <p class="more quiet">{shown.length} of {count(metrics.length, "chart")}
          {all ? "; search for the others" : <button onClick={() => {
            toggleName("more", title);
          }}>Show all</button>}</p>
      )}
    </div>
  );
}

interface Props {
  /** In natural order. */
  metrics: string[];
  objective: string | undefined;
  shared: Shared;
}

export function Sections({ metrics, objective, shared }: Props): JSX.Element {
  const search = field("find");
  const found = new Set(metrics.filter(matcherOf(search)));
  const first = [...new Set([objective ?? "", ...namesIn("pin")])]
    .filter((name) => found.has(name));
  const sections = sectionsOf([...found].filter((name) => !first.includes(name)));
  const searched = search.trim() !== "";
  // A handful of charts reads best as one grid.
  if (found.size <= CHARTS_FIRST && found.size > 0 && sections.every(([title]) =>
    title !== SYSTEM)) {
    return <Grid metrics={[...first, ...sections.flatMap(([, some]) => some)]} shared={shared} />;
  }
  return (
    <div class="chart-sections">
      {first.length === 0 ? null : <Section metrics={first} shared={shared} startsOpen whole
        title={first.every((name) => name === objective) ? "Objective" : "Pinned"} />}
      {sections.slice(0, SECTIONS_MAX).map(([title, some], i) => (
        <Section key={title} {...{ title, shared }} metrics={some} whole={searched}
          startsOpen={searched || (i < SECTIONS_OPEN && (title !== SYSTEM || i === 0))} />
      ))}
      {sections.length <= SECTIONS_MAX ? null : <p class="more quiet">
        {SECTIONS_MAX} of {count(sections.length, "section")}; search for the others</p>}
      {found.size > 0 || !searched ? null
        : <p class="more quiet">No metrics match “{search}”. Shorten or clear the search.</p>}
    </div>
  );
}
