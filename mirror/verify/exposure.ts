import { TARGET_OPEN } from "#contract/mirror-report.ts";
import { exposureOf } from "../exposure.ts";
import { type Difference, different, unverified } from "./differences.ts";
import type { Verification } from "./verification.ts";

const SUBJECT = { kind: "acl", name: "*" } as const;

/** Whether the copy is less protected than the source. This is compared also without `--acls`. */
export async function exposureDifferences(verification: Verification): Promise<Difference[]> {
  const exposure = await exposureOf(verification);
  if (exposure === null) return [];
  const { problem: message, remedy, isRetriable } = exposure;
  const difference = different(SUBJECT, TARGET_OPEN, { message, remedy });
  if (verification.settings.allowsOpen === true) return [{ ...difference, verdict: "accepted" }];
  return [isRetriable ? unverified(SUBJECT, message) : difference];
}
