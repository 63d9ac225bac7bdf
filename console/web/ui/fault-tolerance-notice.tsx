import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { TopicState } from "../../api/cluster-state.ts";
import { adviceFor } from "../../api/fragile-topics.ts";
import { Notice } from "./states.tsx";

interface Props {
  readonly topics: readonly TopicState[];
  readonly brokers: number;
}

export function FaultToleranceNotice({ topics, brokers }: Props): VNode | null {
  const advice = useMemo(() => adviceFor(topics, brokers), [topics, brokers]);
  if (advice.length === 0) return null;
  return (
    <Notice>
      {advice.map((text) => (
        <p key={text}>{text}</p>
      ))}
    </Notice>
  );
}
