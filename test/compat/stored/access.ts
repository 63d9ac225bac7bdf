import type { Site } from "../../../cli/up/testing/site.ts";

/** The password with which `alice` logs in. */
export const PASSWORD = "alice in 2026";

/** What `tidemark` lists of users, ACLs and quotas. */
export async function accessOf(site: Site): Promise<Record<string, unknown>> {
  const listed: Record<string, unknown> = {};
  for (const what of ["users", "acls", "quotas"]) {
    listed[what] = JSON.parse(await site.command([what, "list", "--output", "json"]));
  }
  return listed;
}
