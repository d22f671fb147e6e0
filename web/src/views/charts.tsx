// SPDX-License-Identifier: Apache-2.0
// The charts of an experiment's runs, across its sweeps.
import type { JSX } from "preact";
import { field, linkTo } from "../address";
import { useAnswer } from "../answer";
import { SubjectCharts } from "../charts/sources";
import { ALL_EXPERIMENTS } from "../experiments/experiment";
import { RunFilter } from "../experiments/filter";
import type { Experiment } from "../experiments/types";
import { useMemory } from "../memory";
import { PageHeader } from "../ui";

export function ExperimentCharts({ path: [id = ""] }: { path: string[] }): JSX.Element {
  const { data } = useAnswer<Experiment[]>("experiments");
  const label = data?.find((experiment) => experiment.id === id)?.name ?? id;
  const filter = field("filter").trim();
  useMemory(`experiment:${id}`);
  return (
    <>
      <PageHeader title={`Charts of ${label}`}
        crumbs={[ALL_EXPERIMENTS, { label, href: linkTo(["experiments", id]) }]}
        actions={<RunFilter text={filter} scope={{ experiments: id }} />} />
      <SubjectCharts of={field("parent") || `experiment:${id}`} fields={{ filter }} />
    </>
  );
}
