import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { requestStoreCheckSkip } from "../../client/admin/store-check-request.ts";
import { denialText } from "../../client/errors.ts";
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
    const response = await requestStoreCheckSkip(client, { topic, partition, validateOnly });
    if (response === null) {
      throw new TidemarkError("REFUSED", "the broker does not support skipping the object store check");
    }
    const { errorCode, errorMessage, partitions } = response;
    if (errorCode !== kafkaErrors.NONE) {
      const isDenied = errorCode === kafkaErrors.CLUSTER_AUTHORIZATION_FAILED;
      const why = isDenied ? denialText("CLUSTER_AUTHORIZATION_FAILED") : (errorMessage ?? `error code ${errorCode}`);
      throw new TidemarkError("REFUSED", `${partition === undefined ? topic : `${topic}-${partition}`}: ${why}`);
    }
    const state = validateOnly ? "waits for the object store" : "skipped the object store check";
    const rows = partitions.map((one) => [`${topic}-${one}: ${state}`]);
    print(options.output, { json: { topic, partitions, skipped: !validateOnly }, rows });
  });
}
