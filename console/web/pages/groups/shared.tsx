/* Parts that the pages of groups and transactions share. */
import "./groups.css";
import { TrendingDown, TrendingUp } from "lucide-preact";
import type { VNode } from "preact";
import type { GroupType } from "../../../api/groups.ts";
import { directionOf } from "../../../api/lag-explanation.ts";
import { cluster } from "../../lib/cluster.ts";
import { paths } from "../../lib/paths.ts";
import { Tabs } from "../../ui/page.tsx";
import { Count, Unknown } from "../../ui/values.tsx";

export const TYPE_LABELS: Readonly<Record<GroupType, string>> = {
  classic: "Classic",
  consumer: "Consumer",
  share: "Share",
};

export function GroupTabs({ current }: { current: "groups" | "transactions" }): VNode {
  const count = cluster.value?.isMeasured === true ? cluster.value.groups.length : undefined;
  const tabs = [
    { label: "Groups", href: paths.groups, isCurrent: current === "groups", count },
    { label: "Open transactions", href: paths.transactions, isCurrent: current === "transactions" },
  ];
  return <Tabs label="Groups and transactions" tabs={tabs} />;
}

export function Trend({ trend, lagRecords }: { trend: number | null; lagRecords: number | null }): VNode {
  const direction = directionOf(trend, lagRecords);
  if (direction === null || trend === null) return <Unknown />;
  if (direction === "steady") return <span class="muted">Steady</span>;
  const Icon = direction === "growing" ? TrendingUp : TrendingDown;
  return (
    <span class="lag-trend">
      <Icon size={16} aria-hidden="true" />
      <span>
        {direction === "growing" ? "+" : "−"}
        <Count value={Math.abs(trend)} per="s" />
      </span>
    </span>
  );
}

/** An offset or producer id, in full. */
export const Digits = ({ text }: { text: string | null }): VNode =>
  text === null ? <Unknown /> : <span class="number">{text}</span>;
