// SPDX-License-Identifier: Apache-2.0
// Nested runs, such as cross-validation folds, with their mean and standard deviation.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { useAnswer } from "../answer";
import { digits } from "../format";
import { Scroll } from "../scroll";

const CHILDREN_MAX = 1000;

interface Child {
  run_id: string;
  name?: string;
  status?: string;
  metrics: Record<string, unknown>;
}

/** "0.943 ± 0.005", the deviation of a sample. */
function spread(values: number[]): string {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0);
  return values.length < 2 ? digits(mean)
    : `${digits(mean)} ± ${Number(Math.sqrt(squares / (values.length - 1)).toPrecision(2))}`;
}

export function Children({ run, live }: { run: string; live: boolean }): JSX.Element | null {
  const { data = [] } = useAnswer<Child[]>("runs", { parent: run, limit: CHILDREN_MAX },
    live ? 3000 : 0);
  if (data.length === 0) {
    return null;
  }
  const metrics = [...new Set(data.flatMap((child) => Object.keys(child.metrics)))];
  const numbers = (name: string): number[] => data.map((child) => child.metrics[name])
    .filter((value) => typeof value === "number");
  return (
    <section>
      <h2>Nested runs</h2>
      <Scroll low label="children"><table class="rows narrow">
        <thead><tr><th>run</th><th>status</th>
          {metrics.map((name) => <th key={name} class="number">{name}</th>)}</tr></thead>
        <tbody>
          {data.map((child) => (
            <tr key={child.run_id}>
              <th scope="row"><a href={linkTo(["runs", child.run_id])}>
                {child.name ?? child.run_id.slice(0, 8)}</a></th>
              <td>{child.status?.toLowerCase()}</td>
              {metrics.map((name) => <td key={name} class="number">
                {digits(child.metrics[name] as number | undefined)}</td>)}
            </tr>
          ))}
          {data.length < 2 ? null : (
            <tr><th scope="row">mean ± std</th>
              <td>{data.length === CHILDREN_MAX ? `of the first ${CHILDREN_MAX}` : ""}</td>
              {metrics.map((name) => <td key={name} class="number">{spread(numbers(name))}</td>)}
            </tr>
          )}
        </tbody>
      </table></Scroll>
    </section>
  );
}
