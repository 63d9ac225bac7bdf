import type { VNode } from "preact";
import type { BrokerState } from "../../api/cluster-state.ts";
import { commandFor } from "../lib/session.ts";
import { Notice } from "./states.tsx";

/** The text has `tidemark` commands in backticks, without the options that select the cluster. */
const withCommands = (line: string): (string | VNode)[] =>
  line.split("`").map((part, index) => {
    if (index % 2 === 0) return part;
    return <code key={part}>{part.endsWith("--help") ? part : commandFor(part.split(" ").slice(1))}</code>;
  });

/** One notice for each of the brokers that is demoted or suspect. */
export function DegradedBrokers({ brokers }: { brokers: readonly BrokerState[] }): VNode {
  return (
    <>
      {brokers.map(
        ({ id, degradation }) =>
          degradation && (
            <Notice key={id} tone="warning">
              {degradation.lines.map((line) => (
                <p key={line}>{withCommands(line)}</p>
              ))}
            </Notice>
          ),
      )}
    </>
  );
}
