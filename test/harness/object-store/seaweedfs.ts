import { freePorts } from "#adapters/free-port.ts";
import { HOST, installed, S3Server } from "./s3-server.ts";

const PORTS = ["s3.port", "master.port", "volume.port", "filer.port"].flatMap((name) => [name, `${name}.grpc`]);

/** For a server in a network namespace. */
interface Placement {
  readonly host?: string | undefined;
  /** Returns the command that runs the program. */
  readonly launch?: (program: string, args: readonly string[]) => { file: string; args: readonly string[] };
}

/** @returns the program. */
export const installSeaweedFs = (): Promise<string> => installed("weed", "seaweedfs=4.18");

/** Installs SeaweedFS if necessary, and starts it with its data in `directory`. */
export async function startSeaweedFs(directory: string, { host = HOST, launch }: Placement = {}): Promise<S3Server> {
  const program = await installSeaweedFs();
  const ports = await freePorts(HOST, PORTS.length);
  const args = [
    ...["server", "-s3", `-dir=${directory}`, `-ip=${host}`, `-ip.bind=${host}`, "-master.telemetry=false"],
    ...PORTS.map((name, index) => `-${name}=${ports[index]}`),
    ...["-s3.port.iceberg=0", "-master.volumeSizeLimitMB=1024", "-volume.max=64", "-volume.preStopSeconds=0"],
  ];
  const command = launch?.(program, args) ?? { file: program, args };
  const server = new S3Server({ directory, host, port: ports[0]!, program: command.file, args: command.args });
  await server.start();
  return server;
}
