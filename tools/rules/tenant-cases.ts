import { type Case, controller, managed } from "./case.ts";

const of = (metric: string, tenant: string): string =>
  `tidemark_controller_tenant_${metric}{${controller},tenant="${tenant}"}`;

export const tenantCases: readonly Case[] = [
  {
    // The other tenants stay below 80 %, or have no budget.
    alert: "TidemarkTenantStorageHigh",
    series: {
      [of("storage_bytes", "billing")]: "80x10 50x10",
      [of("storage_limit_bytes", "billing")]: "100x21",
      [of("storage_bytes", "shipping")]: "79x21",
      [of("storage_limit_bytes", "shipping")]: "100x21",
      [of("storage_bytes", "search")]: "1000x21",
    },
    waitsAtMinute: 1,
    firesAtMinute: 3,
    clearAtMinute: 13,
    labels: { ...managed, tenant: "billing" },
  },
  {
    // An offline partition makes the size unknown, and the last verdict stands.
    alert: "TidemarkTenantStorageHigh",
    series: {
      [of("storage_restriction", "billing")]: "2x10 0x10",
      [of("storage_limit_bytes", "billing")]: "100x21",
    },
    waitsAtMinute: 1,
    firesAtMinute: 3,
    clearAtMinute: 13,
    labels: { ...managed, tenant: "billing" },
  },
];
