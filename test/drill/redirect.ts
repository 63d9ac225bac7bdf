/*
 * Preloaded into the drill's commands. DRILL_PORTS maps the host of each simulated broker to a loopback port.
 */
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";

const ports = JSON.parse(process.env["DRILL_PORTS"] ?? "{}") as Record<string, number>;

function connect(options: net.TcpNetConnectOpts): net.Socket {
  const port = ports[options.host ?? ""];
  if (port === undefined) throw new Error(`${options.host} is not a running broker of the drill`);
  return net.createConnection({ ...options, host: "127.0.0.1", port });
}

Object.assign(net, { connect });
syncBuiltinESMExports();
