import { freePorts } from "#adapters/free-port.ts";
import { HOST, installed, S3Server } from "./s3-server.ts";

const PORTS = ["s3.port", "master.port", "volume.port", "filer.port"].flatMap((name) => [name, `${name}.grpc`]);

/** Installs SeaweedFS if necessary, and starts it with its data in `directory`. */
export async function startSeaweedFs(directory: string): Promise<S3Server> {
  const program = await installed("weed", "seaweedfs=4.18");
  const ports = await freePorts(HOST, PORTS.length);
  const args = [
    ...["server", "-s3", `-dir=${directory}`, `-ip=${HOST}`, `-ip.bind=${HOST}`, "-master.telemetry=false"],
    ...PORTS.map((name, index) => `-${name}=${ports[index]}`),
    ...["-s3.port.iceberg=0", "-master.volumeSizeLimitMB=1024", "-volume.max=64", "-volume.preStopSeconds=0"],
  ];
  const server = new S3Server({ directory, port: ports[0]!, program, args });
  await server.start();
  return server;
}
