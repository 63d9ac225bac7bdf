import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import { serviceAccountKey } from "#adapters/object-store/testing/service-account.ts";
import { GCS_KEY_FILE, GCS_KEY_VARIABLE, type GcsSettings } from "#contract/object-store-settings.ts";
import { BUCKET, HOST, run } from "./s3-server.ts";
import { cached, Emulator } from "./emulator.ts";

const VERSION = "1.56.1";
/** The build takes longer than all tests that use it, so it omits optimizations and unused gRPC modules. */
const BUILD_FLAGS = ["-tags=disable_grpc_modules", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w"];

/** Test files await this at their top level, because the build can outlast the timeout of a hook. */
export async function installFakeGcs(): Promise<string> {
  const args = ["install", ...BUILD_FLAGS, `github.com/fsouza/fake-gcs-server@v${VERSION}`];
  const build = (GOBIN: string): Promise<unknown> =>
    run("go", args, { env: { ...process.env, CGO_ENABLED: "0", GOBIN } });
  return path.join(await cached(`fake-gcs-server-${VERSION}`, build), "fake-gcs-server");
}

/** Builds fake-gcs-server if necessary, and starts it with its data in `directory`. It checks no credentials. */
export async function startFakeGcs(directory: string): Promise<Emulator<GcsSettings>> {
  const program = await installFakeGcs();
  const [port = 0] = await freePorts(HOST, 1);
  const [endpoint, keyFile, key] = [`http://${HOST}:${port}`, path.join(directory, GCS_KEY_FILE), serviceAccountKey()];
  mkdirSync(directory, { recursive: true });
  writeFileSync(keyFile, key);
  const args = ["-scheme", "http", "-host", HOST, "-port", String(port), "-log-level", "error"];
  args.push("-backend", "filesystem", "-filesystem-root", path.join(directory, "data"));
  const emulator = new Emulator<GcsSettings>({
    ...{ directory, port, program, args, env: { [GCS_KEY_VARIABLE]: keyFile }, secret: { [GCS_KEY_FILE]: key } },
    settings: { kind: "gcs", endpoint, bucket: BUCKET, prefix: "", credentials: { source: "environment" } },
    createBucket: async () => {
      const response = await fetch(`${endpoint}/storage/v1/b`, {
        method: "POST",
        body: JSON.stringify({ name: BUCKET }),
      });
      await response.text();
      return response.status;
    },
  });
  await emulator.start();
  return emulator;
}
