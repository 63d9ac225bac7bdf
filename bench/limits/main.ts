import { limitRows } from "../figures/limits.ts";
import { tableOf } from "../report/report.ts";
import { killStartedAtExit } from "../../test/harness/systems/system.ts";

// The figure "limits" alone, without Kafka and without the other preparations of bench/figures/main.ts.
killStartedAtExit();
console.log(`\n${tableOf(await limitRows())}\n`);
