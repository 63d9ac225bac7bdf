import { startGarage } from "./garage.ts";
import type { S3Server } from "./s3-server.ts";
import { startSeaweedFs } from "./seaweedfs.ts";

/** SeaweedFS, or Garage with `TIDEMARK_TEST_STORE=garage`. */
export const startTestServer = (directory: string): Promise<S3Server> =>
  process.env["TIDEMARK_TEST_STORE"] === "garage" ? startGarage(directory) : startSeaweedFs(directory);
