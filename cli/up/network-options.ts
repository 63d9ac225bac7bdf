import { InvalidArgumentError, Option } from "commander";
import { integerIn } from "../terminal/command-options.ts";
import { isHost, type NamedAddress, parseListener } from "./listener-plan.ts";

function listenerList(text: string, before: readonly NamedAddress[] = []): NamedAddress[] {
  const listeners = [...before];
  for (const entry of text.replace(/,\s*$/, "").split(",")) {
    const listener = parseListener(entry.trim());
    if (listener === null) {
      throw new InvalidArgumentError("It must be a list of NAME://host:port, with ports from 1 to 65535.");
    }
    if (listeners.some(({ name }) => name === listener.name)) {
      throw new InvalidArgumentError(`It must not list ${listener.name} twice.`);
    }
    listeners.push(listener);
  }
  return listeners;
}

function bindHost(text: string): string {
  const host = text.replace(/^\[(.*)\]$/, "$1").toLowerCase();
  if (isHost(host)) return host;
  throw new InvalidArgumentError("It must be an IP address or a host name, without a port.");
}

function originUrl(text: string): string {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`) return url.href;
  throw new InvalidArgumentError("It must be a URL without a path, such as http://localhost:8080.");
}

/** The options that make a cluster reachable from other machines and containers. */
export const networkOptions = (): Option[] => [
  new Option(
    "--listeners <NAME://host:port,…>",
    "bind these listeners; broker N adds N to each port; an empty host means all interfaces",
  ).argParser(listenerList),
  new Option(
    "--advertised-listeners <NAME://host:port,…>",
    "advertise these addresses to clients; broker N adds N to each port (default: the bind address, or localhost)",
  ).argParser(listenerList),
  new Option(
    "--bind <host>",
    "bind --port, --http-port and --console-port to this address (default: 127.0.0.1; in the image 0.0.0.0)",
  ).argParser(bindHost),
  new Option("--console-port <port>", "start the web console on this port").argParser(integerIn(1, 65_535)),
  new Option("--console-url <url>", "start the web console, which browsers reach at this URL").argParser(originUrl),
];
