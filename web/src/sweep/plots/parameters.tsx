// SPDX-License-Identifier: Apache-2.0
// The slice and contour plots, with the choice of their parameters.
import type { JSX } from "preact";
import { address, choose } from "../../address";
import { Card, Empty } from "../../ui";
import type { Column } from "../columns";
import { Contour } from "./contour";
import { Slice } from "./slice";
import { allowsLog, sampleNote, Toggle } from "./trials";
import type { PlotData } from "./trials";

interface PickerProps {
  label: string;
  params: { name: string }[];
  chosen: { name: string };
  onChoose: (name: string) => void;
}

export function Picker({ label, params, chosen, onChoose }: PickerProps): JSX.Element {
  return (
    <select aria-label={label} value={chosen.name} onChange={(event) => {
      onChoose(event.currentTarget.value);
    }}>{params.map(({ name }) => <option key={name} value={name}>{name}</option>)}</select>
  );
}

/** `important`: the parameters that vary, the most important first. */
export function Parameters({ data, important }: { data: PlotData; important: Column[] }):
JSX.Element {
  const { subject, columns } = data;
  const named = (field: string, params: Column[]): Column | undefined =>
    params.find(({ name }) => name === address.value.fields.get(field)) ?? params[0];
  const across = named("x", important);
  const others = important.filter((param) => param !== across);
  const up = named("y", others);
  if (across === undefined) {
    return (
      <Card><Empty title="No parameter varies">
        Log parameters with different values in at least two {subject.noun}s.</Empty></Card>
    );
  }
  const note = sampleNote(data, columns.rows, columns.trials);
  const hint = subject.ranked ? "darker is better" : undefined;
  return (
    <>
      <Card title="Slice" note={note} actions={<>
        {allowsLog(columns) ? <Toggle field="logscale" label="Log scale" /> : null}
        <Picker label="parameter" params={important} chosen={across} onChoose={(x) => {
          choose({ x });
        }} />
      </>}>
        <Slice key={across.name} data={data} param={across} />
      </Card>
      {up === undefined ? null : (
        <Card title="Contour" note={note ?? hint} actions={
          <Picker label="second parameter" params={others} chosen={up} onChoose={(y) => {
            choose({ y });
          }} />}>
          <Contour key={JSON.stringify([across.name, up.name])} {...{ data, across, up }} />
        </Card>
      )}
    </>
  );
}
