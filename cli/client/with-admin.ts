import { AdminClient } from "../../client/admin/admin-client.ts";
import { brokerAccess, type ClientOptions } from "./broker-access.ts";

/** Runs `use` against the cluster that the options select, and then closes every connection. */
export async function withAdmin<T>(options: ClientOptions, use: (client: AdminClient) => Promise<T>): Promise<T> {
  const access = await brokerAccess(options);
  const client = new AdminClient(access);
  try {
    return await use(client);
  } finally {
    client.close();
    access.close();
  }
}
