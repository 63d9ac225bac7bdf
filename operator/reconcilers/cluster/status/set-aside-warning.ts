import type { ClusterOverview } from "../../../ports/cluster-overview.ts";

/** Names the brokers that have set-aside records; null if there are none. */
export function setAsideWarning(brokers: ClusterOverview["brokers"]): string | null {
  const holders = brokers.flatMap(({ id, setAside }) =>
    setAside === undefined ? [] : [`broker ${id} (${setAside.sizeBytes} bytes)`],
  );
  if (holders.length === 0) return null;
  return (
    `Possibly committed records are set aside on ${holders.join(", ")}. ` +
    "To list, export and release them, see `tidemark set-aside --help`."
  );
}
