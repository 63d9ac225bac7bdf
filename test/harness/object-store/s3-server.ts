import { execFile } from "node:child_process";
import { existsSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { promisify } from "node:util";
import { CreateBucketCommand, PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { type S3Settings, storeLocation } from "#contract/object-store-settings.ts";
import { root } from "../root.ts";
import { type ServerOptions, ServerProcess } from "./server-process.ts";

const CACHE = path.join(root, ".cache");
export const HOST = "127.0.0.1";
export const BUCKET = "tidemark";
export const REGION = "us-east-1";
/** Valid only for servers that the tests start. Garage requires this format. */
export const ACCESS_KEY = { accessKeyId: `GK${"0".repeat(24)}`, secretAccessKey: "1".repeat(64) };
/** The environment of a process that uses such a server. */
export const STORE_ENV = {
  AWS_ACCESS_KEY_ID: ACCESS_KEY.accessKeyId,
  AWS_SECRET_ACCESS_KEY: ACCESS_KEY.secretAccessKey,
  AWS_REGION: REGION,
  AWS_EC2_METADATA_DISABLED: "true",
};

export const run = promisify(execFile);

/** The program from PATH, or from conda-forge. `spec` is `package=version`. */
export async function installed(program: string, spec: string): Promise<string> {
  const onPath = (process.env["PATH"] ?? "").split(path.delimiter).map((directory) => path.join(directory, program));
  const prefix = path.join(CACHE, spec.split("=")[0]!);
  const own = path.join(prefix, "bin", program);
  const found = [own, ...onPath].find((file) => existsSync(file));
  if (found !== undefined) return found;
  const fresh = `${prefix}.${process.pid}.new`;
  const channels = ["--channel", "conda-forge", "--override-channels"];
  await run("micromamba", ["create", "--yes", "--quiet", "--prefix", fresh, ...channels, spec]).catch((cause) => {
    throw new Error(`cannot install ${spec}; put ${program} or micromamba on PATH`, { cause });
  });
  try {
    renameSync(fresh, prefix);
  } catch {
    // Another test has installed it meanwhile.
    rmSync(fresh, { recursive: true, force: true });
  }
  return own;
}

/** A real S3 server with one bucket. It keeps its data and ports when it is started again. */
export class S3Server extends ServerProcess {
  readonly endpoint: string;

  constructor(options: ServerOptions) {
    super(options);
    this.endpoint = `http://${options.host ?? HOST}:${options.port}`;
  }

  /** With the credentials of STORE_ENV. */
  settings(prefix = ""): S3Settings {
    const place = { endpoint: this.endpoint, region: REGION, bucket: BUCKET, prefix, forcePathStyle: true };
    return { kind: "s3", ...place, credentials: { source: "environment" } };
  }

  /** For `tidemark up --store`. */
  url(prefix = ""): string {
    return storeLocation(this.settings(prefix));
  }

  /** Resolves once the server stores objects. `configure` is retried until it succeeds. */
  async start(configure: () => Promise<void> = async () => {}): Promise<void> {
    const client = new S3Client({
      ...{ endpoint: this.endpoint, region: REGION, forcePathStyle: true, credentials: { ...ACCESS_KEY } },
      ...{ maxAttempts: 1, requestChecksumCalculation: "WHEN_REQUIRED" as const },
    });
    const isReady = async (): Promise<boolean> => {
      await configure();
      await createBucket(client);
      return true;
    };
    try {
      await this.launch(STORE_ENV, isReady);
    } finally {
      client.destroy();
    }
  }
}

async function createBucket(client: S3Client): Promise<void> {
  await client.send(new CreateBucketCommand({ Bucket: BUCKET })).catch((error: Error) => {
    if (!error.name.startsWith("BucketAlready")) throw error;
  });
  // Large enough to need a volume server, which starts later than the S3 endpoint.
  await client.send(new PutObjectCommand({ Bucket: BUCKET, Key: "ready", Body: Buffer.alloc(8192) }));
}
