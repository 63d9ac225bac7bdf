import { isTidemarkError } from "#base/errors.ts";
import { type CombinedReport, NO_REPORT } from "#contract/mirror-report.ts";
import type { ReportQuery, ReportResponse } from "#contract/mirror-report-requests.ts";
import { mirrorReports } from "#protocol/apis/32053-mirror-reports.ts";
import { throwIfError } from "../errors.ts";
import type { Connection } from "../network/connection.ts";
import type { AdminClient } from "./admin-client.ts";

/** The controller responds from memory. */
const TIMEOUT_MS = 2000;
/** While the controller is down, a request would delay others on the same connection. */
const LANE = "controller";

async function send(broker: Connection, query: ReportQuery): Promise<ReportResponse> {
  const request = { query: Buffer.from(JSON.stringify(query)), timeoutMs: TIMEOUT_MS };
  const { errorCode, errorMessage, result } = await broker.send(mirrorReports, request);
  throwIfError({ errorCode, errorMessage });
  return JSON.parse(new TextDecoder().decode(result)) as ReportResponse;
}

/** @throws TidemarkError */
export const queryReports = (client: AdminClient, query: ReportQuery): Promise<ReportResponse> =>
  client.call((kafka) => kafka.withRetries(async () => send(await kafka.anyConnection(mirrorReports, LANE), query)));

export const UNAVAILABLE_REPORT: CombinedReport = { ...NO_REPORT, state: "unavailable" };

/** Apache Kafka has no reports. */
export const readReport = async (broker: Connection): Promise<CombinedReport> =>
  broker.supports(mirrorReports) ? ((await send(broker, { kind: "describe" })).report ?? NO_REPORT) : NO_REPORT;

/** Makes one attempt, and returns a failure as the report's state, so that a status works without the controller. */
export const mirrorReport = (client: AdminClient): Promise<CombinedReport> =>
  client
    .call(async (kafka) => readReport(await kafka.anyConnection(mirrorReports, LANE)))
    .catch((error: unknown) => {
      if (!isTidemarkError(error)) throw error;
      return UNAVAILABLE_REPORT;
    });
