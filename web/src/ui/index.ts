// SPDX-License-Identifier: Apache-2.0
// The components that all views share. Their styles are in components.css.
export { StateBadge, stateOf } from "./badge";
export { Card } from "./card";
export { Empty, Loading } from "./empty";
export { useEscape } from "./escape";
export { Breadcrumbs, Facts, PageHeader } from "./header";
export type { Crumb } from "./header";
export { Legend, Swatch } from "./legend";
export type { LegendItem } from "./legend";
export { useListing } from "./listing";
export { Navigation } from "./navigation";
export { Prose } from "./prose";
export { TabPanel, Tabs } from "./tabs";
export type { Tab } from "./tabs";
export { SERIES, seriesColor, useDarkMode } from "./theme";
export { Value } from "./value";
