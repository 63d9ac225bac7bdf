import { TidemarkError } from "#base/errors.ts";
import {
  CONSOLE_PORT_DEFAULT,
  type ConsoleFile,
  consoleFileAt,
  consoleFileIn,
  readConsoleFile,
} from "../local/console-files.ts";
import { requestJson } from "../local/json-request.ts";

interface NewAddressOptions {
  readonly data: string;
  readonly isDataNamed?: boolean;
  readonly port?: number;
}

const RESPONSE_TIMEOUT_MS = 10_000;

function runningConsole({ data, isDataNamed = false, port }: NewAddressOptions): ConsoleFile {
  const mayUseData = port === undefined || isDataNamed;
  const ofUp = readConsoleFile(consoleFileIn(data));
  if (ofUp !== null && (port === undefined || new URL(ofUp.url).port === String(port))) return ofUp;
  const ofCommand =
    isDataNamed && port === undefined ? null : readConsoleFile(consoleFileAt(port ?? CONSOLE_PORT_DEFAULT));
  if (ofCommand !== null) return ofCommand;
  const places = [...(mayUseData ? [`for ${data}`] : []), ...(port === undefined ? [] : [`on port ${port}`])];
  const remedy = "select the console of `tidemark up` with --data, and that of `tidemark console` with --port";
  throw new TidemarkError("PEER_UNREACHABLE", `no console is running ${places.join(" ")}; ${remedy}`);
}

/** `tidemark console --new-address`. */
export async function printNewAddress(options: NewAddressOptions): Promise<void> {
  const { url, publicUrl = url, secret } = runningConsole(options);
  const request = { timeoutMs: RESPONSE_TIMEOUT_MS, token: secret, body: {} };
  const response = await requestJson(`${url}api/address.create`, request);
  const { token } = (response?.body ?? {}) as { token?: unknown };
  if (typeof token !== "string" || !/^[\w-]+$/.test(token)) {
    throw new TidemarkError("PEER_UNREACHABLE", `the console at ${url} did not return an address; restart it`);
  }
  process.stdout.write(`${publicUrl}#token=${token}\n`);
}
