import { ReassignAdmin } from "../../client/admin/reassign-admin.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";

export const withReassignAdmin = <T>(options: ClientOptions, use: (admin: ReassignAdmin) => Promise<T>): Promise<T> =>
  withAdmin(options, (client) => use(new ReassignAdmin(client)));
