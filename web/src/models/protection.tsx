// SPDX-License-Identifier: Apache-2.0
// The protected aliases and stages of a model.
import type { JSX } from "preact";
import { count } from "../format";
import { includesMe, me } from "../session";

export interface Model {
  name: string;
  description?: string;
  protections?: { target: string; approvers: string[]; required_approvals: number }[];
}

/** Whether the user has to request this alias or stage instead of assigning it. */
export function isReserved({ protections = [] }: Model, name: string): boolean {
  return me.value?.can.operate !== true && protections.some(({ target, approvers }) =>
    target.toLowerCase() === name.toLowerCase() && !includesMe(approvers));
}

export function Protections({ model }: { model: Model }): JSX.Element | null {
  return model.protections === undefined ? null : (
    <ul class="protections" aria-label={`protected names of ${model.name}`}>
      {model.protections.map(({ target, approvers, required_approvals: required }) => (
        <li key={target}><span class="badge warn">{target}</span>{" "}
          <span class="quiet">is protected: {count(required, "approval")} by{" "}
            {approvers.join(", ")}</span></li>
      ))}
    </ul>
  );
}
