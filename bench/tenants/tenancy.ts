/*
 * Preloaded into the processes of `tidemark up`, which has no tenants. It gives the controller the rules in
 * BENCH_TENANCY, as the operator would.
 */
import type { Tenancy } from "#contract/tenancy.ts";

if (process.argv[1]?.endsWith("controller/main.ts") === true) {
  const { Controller } = await import("../../controller/controller.ts");
  const { start } = Controller.prototype;
  Controller.prototype.start = function (): Promise<void> {
    this.configureTenancy(JSON.parse(process.env["BENCH_TENANCY"]!) as Tenancy);
    return start.call(this);
  };
}
