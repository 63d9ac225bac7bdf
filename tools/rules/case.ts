/** How an alert is shown to fire by its fault and to clear without it. Samples are one minute apart. */
export interface Case {
  readonly alert: string;
  /** In promtool's notation: `0x5` is zero and five more of it, `1+1x5` grows. The fault comes first, then its end. */
  readonly series: Readonly<Record<string, string>>;
  /** Minute at which it fires, and one at which it does so no more. */
  readonly firesAtMinute: number;
  readonly clearAtMinute: number;
  /** A minute at which the fault is there already and the alert still waits; absent where it fires at once. */
  readonly waitsAtMinute?: number;
  /** Labels of the alert. The severity is needed only if the alert has a rule for each of several. */
  readonly labels: Readonly<Record<string, string>>;
}

export const cluster = { namespace: "shop", tidemark_cluster: "log" };
export const managed = { tidemark_namespace: "shop", tidemark_cluster: "log" };
export const broker = `namespace="shop",tidemark_cluster="log",pod="log-broker-0"`;
export const other = `namespace="shop",tidemark_cluster="log",pod="log-broker-1"`;
export const controller = `tidemark_namespace="shop",tidemark_cluster="log"`;
