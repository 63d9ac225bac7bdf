import type { VNode } from "preact";
import { printable } from "#base/printable.ts";
import { readableValue } from "../../../api/setting-values.ts";
import type { SettingSource } from "../../../api/settings.ts";

export const SOURCE_LABELS: Readonly<Record<SettingSource, string>> = {
  topic: "This topic",
  broker: "Broker override",
  "all-brokers": "All brokers",
  static: "Broker startup",
  default: "Default",
  unknown: "Unknown source",
};

/** The exact value, followed by its meaning if it is a duration or a size. */
export function SettingValue({ name, value }: { name: string; value: string | null }): VNode {
  if (value === null || value === "") return <span class="muted">{value === null ? "not set" : "empty"}</span>;
  const readable = readableValue(name, value);
  return (
    <>
      <code>{printable(value)}</code>
      {readable !== null && (
        <>
          {" "}
          <span class="muted number">({readable})</span>
        </>
      )}
    </>
  );
}
