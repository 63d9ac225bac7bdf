import type { IncomingMessage } from "node:http";
import type { KubeConfig } from "@kubernetes/client-node";
import { readBody } from "#adapters/http-question.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { nodeHttp } from "#adapters/node-http.ts";
import { within } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { type PodPort, PodTunnel } from "../../client/kubernetes/pod-tunnel.ts";
import { REQUEST_TIMEOUT_MS, RESPONSE_BYTES_MAX } from "./bundle-contents.ts";

/** Reads `/metrics` through a port forward, which no NetworkPolicy blocks. @throws TidemarkError */
export async function podMetrics(config: KubeConfig, to: PodPort): Promise<string> {
  const tunnel = await within(nodeClock, REQUEST_TIMEOUT_MS, PodTunnel.open(config, to));
  try {
    const text = tunnel === null ? null : await within(nodeClock, REQUEST_TIMEOUT_MS, scrape(tunnel));
    if (text !== null) return text;
    throw new TidemarkError("PEER_UNREACHABLE", `no response within ${REQUEST_TIMEOUT_MS} ms`);
  } catch (cause) {
    throw isTidemarkError(cause) ? cause : new TidemarkError("PEER_UNREACHABLE", tunnel?.fault ?? String(cause));
  } finally {
    tunnel?.destroy();
  }
}

async function scrape(tunnel: PodTunnel): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    nodeHttp.get({ path: "/metrics", createConnection: () => tunnel }, resolve).on("error", reject);
  });
  if (response.statusCode !== 200) throw new TidemarkError("REFUSED", `status ${response.statusCode}`);
  return readBody(response, RESPONSE_BYTES_MAX);
}
