import type { IncomingMessage, ServerResponse } from "node:http";
import { directoryIdentity } from "#adapters/host-identity.ts";
import { httpNetwork, serveHttp } from "#adapters/http-network.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { openFolder } from "#adapters/node-disk.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { readOptionsFile } from "#adapters/options-file.ts";
import { type Die, dieAs, EXIT, exitOnUncaughtErrors, reasonOf, stopOnSignals } from "#adapters/process-end.ts";
import { tokenGuard } from "#adapters/request-guard.ts";
import { certificatesIn } from "#adapters/tls/certificate-folder.ts";
import { ProcessTls } from "#adapters/tls/process-tls.ts";
import { TokenFiles } from "#adapters/token-files.ts";
import { winstonLogger } from "#adapters/winston-logger.ts";
import { brokerId } from "#base/ids.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import type { Logger } from "#base/logging.ts";
import { sendPieces } from "#base/send-pieces.ts";
import { validateStaticConfig } from "#contract/config-validation.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import {
  MOVE_SETTINGS_PATH,
  type MoveSettings,
  moveSettingsShape,
  withReassignAfter,
} from "#contract/move-settings.ts";
import type { ExchangeServer } from "#ports/network.ts";
import { Controller, type ControllerEnd } from "./controller.ts";
import { type ControllerProcessOptions, isAmong, parseControllerOptions } from "./options.ts";
import { FileStore, STORE_FILES } from "./store/file-store.ts";

/** The cluster as the controller sees it: all of it, and without its topics for those who ask often. */
const pages = new Map<string, (controller: Controller) => object>([
  ["/v1/status", (controller) => controller.status()],
  ["/v1/standing", (controller) => controller.view().standing()],
]);

/** POST: `tidemark up --recover` beside a running cluster. */
const RECOVER_PATH = "/v1/recover";

const die: Die = dieAs("controller");

/** The controller as a process of its own, its state in a folder. */
export async function runController(args: readonly string[]): Promise<void> {
  try {
    const { text, file } = await readOptionsFile(args, "controller/main.ts");
    const options = parseControllerOptions(text, file);
    const logger = winstonLogger({ controller: options.http.port }, options.logLevel);
    exitOnUncaughtErrors(logger, die);
    await serve(options, logger);
  } catch (error) {
    die(EXIT.badStart, reasonOf(error));
  }
}

function onEnd(end: ControllerEnd): never {
  if (end.kind === "deposed") die(EXIT.failed, "another controller took over the metadata store");
  die(EXIT.failed, reasonOf(end.error));
}

async function serve(options: ControllerProcessOptions, logger: Logger): Promise<void> {
  const folder = await openFolder(options.dataFolder, { secretFiles: STORE_FILES });
  const identity = await directoryIdentity(options.dataFolder);
  const store = new FileStore({ disk: folder.disk, clock: nodeClock, logger }, { identity });
  if (options.recover) store.acceptDamage();
  const tokens = new TokenFiles({ current: options.tokenFile }, () => nodeClock.monotonic());
  const certificates = certificatesIn(options.tlsFolder, { clock: nodeClock, logger });
  const logAboutPeers = new LimitedLogger({ clock: nodeClock, logger });
  const tls = new ProcessTls(certificates, {
    logger: logAboutPeers,
    allowsPlaintext: () => controller.allowsPlaintext,
  });
  const ports = { clock: nodeClock, random: nodeRandom, network: httpNetwork(tokens, tls), store, logger };
  let address = options.http;
  const controller: Controller = new Controller(ports, {
    clusterId: options.clusterId,
    config: options.config,
    backup: options.backup,
    moves: options.moves,
    isRecovering: options.recover,
    expectedBrokers: options.brokers?.map(({ id }) => brokerId(id)),
    hasClusterAddress: (broker) => options.brokers === null || isAmong(options.brokers, broker),
    address: () => address,
    usesTls: certificates !== null,
    onEnd,
  });
  const exchanges: ExchangeServer = {
    ...controller.exchangeServer,
    onPost: async (path, body) => {
      if (path === RECOVER_PATH) return startRecovery(controller, store);
      if (path === MOVE_SETTINGS_PATH) return applyMoveSettings(controller, options.config, body);
      return controller.exchangeServer.onPost(path, body);
    },
  };
  const http = await serveHttp({
    ...options.http,
    exchanges,
    guard: tokenGuard({ logger, nowMs: () => nodeClock.monotonic() }, () => tokens, tls.mayPass),
    startTls: tls.startTls,
    fallback: (request, response) => answerPage(controller, request, response),
  });
  address = http.address;
  stopOnSignals(
    async () => {
      await controller.stop();
      await http.close();
    },
    (error) => die(EXIT.failed, `clean shutdown failed: ${reasonOf(error)}`),
  );
  try {
    await controller.start();
    logger.info("controller is active", { host: address.host, port: address.port });
  } catch (error) {
    if (!store.isDamaged || options.recover) throw error;
    // A restart would fail again. A running controller can report the damage and accept the request to recover.
    controller.block(reasonOf(error));
  }
}

/** Only a blocked controller recovers: a recovery leaves every partition without a leader for a moment. */
function startRecovery(controller: Controller, store: FileStore): { status: number; body: unknown } {
  const { condition } = controller;
  if (condition === "blocked") {
    store.acceptDamage();
    controller.recover().catch((error: unknown) => die(EXIT.failed, reasonOf(error)));
  }
  return { status: condition === "blocked" || condition === "recovering" ? 200 : 409, body: { condition } };
}

function applyMoveSettings(
  controller: Controller,
  started: ConfigMap,
  body: unknown,
): { status: number; body: unknown } {
  if (!moveSettingsShape(body)) return { status: 400, body: { error: "the body must have moves and reassignAfterMs" } };
  const { moves, reassignAfterMs } = body as MoveSettings;
  const config = withReassignAfter(started, reassignAfterMs);
  const error = validateStaticConfig(config);
  if (error !== null) return { status: 400, body: { error } };
  controller.configureMoves(moves);
  controller.configure(config);
  return { status: 200, body: {} };
}

function answerPage(controller: Controller, request: IncomingMessage, response: ServerResponse): void {
  const page = request.method === "GET" ? pages.get(request.url ?? "") : undefined;
  const body = page?.(controller) ?? { error: `no endpoint for ${request.method} ${request.url}` };
  response.writeHead(page === undefined ? 404 : 200, { "content-type": "application/json" });
  void sendPieces(response, jsonPieces(body));
}
