import { requestStoreCheckSkip } from "../../client/admin/skip-requests.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { type Output, print } from "../terminal/table.ts";

interface SkipOptions extends ClientOptions {
  readonly output: Output;
  readonly partition?: number;
  readonly dryRun?: boolean;
}

/** `tidemark topics skip-store-check`: lets leaders serve that wait for the object store. */
export async function skipStoreCheck(topic: string, options: SkipOptions): Promise<void> {
  const { partition, dryRun: validateOnly = false } = options;
  await withAdmin(options, async (client) => {
    const partitions = await requestStoreCheckSkip(client, { topic, partition, validateOnly });
    const state = validateOnly ? "waits for the object store" : "skipped the object store check";
    const rows = partitions.map((one) => [`${topic}-${one}: ${state}`]);
    print(options.output, { json: { topic, partitions, skipped: !validateOnly }, rows });
  });
}
