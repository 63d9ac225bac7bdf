import { broker, type Case, cluster, other } from "./case.ts";

export const eventLoopCases: readonly Case[] = [
  {
    // The first broker's mean delay falls from 20 ms to 1 ms, while it stays busy. The other broker is idle, and
    // waits for a CPU all the time.
    alert: "TidemarkBrokerSaturated",
    series: {
      [`tidemark_event_loop_delay_seconds_sum{${broker}}`]: "0+12x25 300.6+0.6x20",
      [`tidemark_event_loop_delay_seconds_count{${broker}}`]: "0+600x46",
      [`process_cpu_seconds_total{${broker}}`]: "0+54x46",
      [`tidemark_event_loop_delay_seconds_sum{${other}}`]: "0+12x46",
      [`tidemark_event_loop_delay_seconds_count{${other}}`]: "0+600x46",
      [`process_cpu_seconds_total{${other}}`]: "0+3x46",
    },
    waitsAtMinute: 13,
    firesAtMinute: 20,
    clearAtMinute: 35,
    labels: { ...cluster, pod: "log-broker-0" },
  },
  {
    alert: "TidemarkEventLoopBlocked",
    series: {
      [`tidemark_event_loop_delay_seconds_bucket{${broker},le="0.25"}`]: "0x20 600+600x20",
      [`tidemark_event_loop_delay_seconds_bucket{${broker},le="0.5"}`]: "0+600x20 12600+600x20",
      [`tidemark_event_loop_delay_seconds_bucket{${broker},le="+Inf"}`]: "0+600x20 12600+600x20",
    },
    waitsAtMinute: 8,
    firesAtMinute: 15,
    clearAtMinute: 35,
    labels: { ...cluster, pod: "log-broker-0" },
  },
];
