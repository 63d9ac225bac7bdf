// Runs in a broker's container, and makes the broker exit without a controlled shutdown. Linux does not deliver
// SIGKILL to process 1 from inside its own container, so this uses Node's inspector.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

if (!readFileSync("/proc/1/cmdline", "utf8").includes("broker/pod-main")) {
  process.stderr.write("process 1 is not a broker; run this script with kubectl exec in a broker's pod\n");
  process.exit(1);
}
process.kill(1, "SIGUSR1");
await setTimeout(1000);
const [{ webSocketDebuggerUrl }] = await (await fetch("http://127.0.0.1:9229/json")).json();
const socket = new WebSocket(webSocketDebuggerUrl);
const request = { id: 1, method: "Runtime.evaluate", params: { expression: "setTimeout(process.reallyExit, 100, 1)" } };
socket.onopen = () => socket.send(JSON.stringify(request));
socket.onmessage = () => process.exit(0);
