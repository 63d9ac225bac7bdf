import { broker, type Case, cluster, controller, managed, other } from "./case.ts";

/** Brokers that run but delay commits, and partitions that cannot commit. */
export const degradationCases: readonly Case[] = [
  {
    alert: "TidemarkPartitionsStalled",
    series: {
      [`tidemark_stalled_partitions{${broker}}`]: "3x5 0x10",
      [`tidemark_suspended_partitions{${broker}}`]: "0x16",
    },
    waitsAtMinute: 0,
    firesAtMinute: 2,
    clearAtMinute: 8,
    labels: cluster,
  },
  {
    alert: "TidemarkPartitionsStalled",
    series: {
      [`tidemark_stalled_partitions{${broker}}`]: "1x16",
      [`tidemark_suspended_partitions{${broker}}`]: "3x16",
      // The broker stays isolated, but the controller returns and replaces it.
      [`tidemark_has_controller{${broker}}`]: "0x16",
      [`tidemark_has_controller{${other}}`]: "0x5 1x10",
    },
    waitsAtMinute: 0,
    firesAtMinute: 2,
    clearAtMinute: 8,
    labels: cluster,
  },
  {
    alert: "TidemarkBrokerDemoted",
    series: {
      [`tidemark_controller_broker_demoted{${controller},broker="2",reason="SlowDisk"}`]: "1x5 stale",
      [`tidemark_controller_broker_demoted{${controller},broker="2",reason="Pauses"}`]: "_x7 1x8 stale",
    },
    waitsAtMinute: 9,
    firesAtMinute: 11,
    clearAtMinute: 19,
    labels: { ...managed, broker: "2" },
  },
  {
    alert: "TidemarkBrokerSlow",
    series: {
      [`tidemark_controller_broker_suspect{${controller},broker="2",obstacle="Busy"}`]: "1x5 stale",
      [`tidemark_controller_broker_suspect{${controller},broker="2",obstacle="BackingOff"}`]: "_x7 1x8 stale",
    },
    waitsAtMinute: 9,
    firesAtMinute: 11,
    clearAtMinute: 19,
    labels: { ...managed, broker: "2" },
  },
  {
    alert: "TidemarkSyncLimited",
    series: {
      [`tidemark_sync_limited_seconds_total{${broker}}`]: "0+54x16 864x10",
      // Short bursts.
      [`tidemark_sync_limited_seconds_total{${other}}`]: "0+12x26",
    },
    waitsAtMinute: 9,
    firesAtMinute: 15,
    clearAtMinute: 21,
    labels: { ...cluster, pod: "log-broker-0" },
  },
  {
    alert: "TidemarkSyncLimited",
    series: {
      [`tidemark_sync_limited_seconds_total{${broker}}`]: "0+54x20",
      [`tidemark_broker_demoted{${broker},reason="SlowDisk"}`]: "_x17 1x3",
    },
    firesAtMinute: 15,
    clearAtMinute: 19,
    labels: { ...cluster, pod: "log-broker-0" },
  },
  {
    alert: "TidemarkUnsyncedDataOld",
    series: { [`tidemark_unsynced_age_seconds{${broker}}`]: "30+60x12 30x5" },
    waitsAtMinute: 9,
    firesAtMinute: 11,
    clearAtMinute: 14,
    labels: { ...cluster, pod: "log-broker-0" },
  },
  {
    alert: "TidemarkProduceTimeouts",
    series: { [`tidemark_produce_timeouts_total{${broker}}`]: "0+5x10 50x10" },
    waitsAtMinute: 4,
    firesAtMinute: 7,
    clearAtMinute: 15,
    labels: cluster,
  },
];
