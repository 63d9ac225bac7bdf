import type { ConnectionOptions } from "node:tls";
import { stopOnSignals } from "#adapters/process-end.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { PasswordLogin } from "#contract/client-access.ts";
import { isPasswordMechanism } from "#contract/users.ts";
import { clientConfigIn } from "../client/client-security.ts";
import { adminCredentials } from "../client/kubernetes/admin-credentials.ts";
import { type FoundCluster, withCluster } from "../client/kubernetes/kubernetes-access.ts";
import { type TunnelledListener, tunnelledListener } from "../client/kubernetes/tunnelled-listener.ts";
import { userCredentials } from "../client/kubernetes/user-credentials.ts";
import { exitWith, FAILED, lineFor, warn } from "../terminal/exit.ts";
import { connectToBroker } from "./broker-connection.ts";
import { writeClientFiles } from "./client-files.ts";
import { KafkaProxy } from "./kafka-proxy.ts";

interface PortForwardOptions {
  readonly cluster: string;
  readonly port: number;
  readonly listener?: string;
  /** False for `--no-user`. */
  readonly user?: string | false;
  readonly commandConfig?: string;
  readonly kubeconfig?: string;
  readonly context?: string;
}

const WARNING_INTERVAL_MS = 60_000;

/** `tidemark port-forward`. The process runs until it gets a signal. */
export async function portForward(options: PortForwardOptions): Promise<void> {
  const ca = options.commandConfig === undefined ? undefined : truststoreIn(options.commandConfig);
  const kubeconfig = { file: options.kubeconfig ?? null, context: options.context ?? null };
  const { listener, login } = await withCluster(options.cluster, kubeconfig, async (cluster) => {
    const prefersPasswords = typeof options.user === "string";
    const found = await tunnelledListener(cluster, { listener: options.listener ?? null, ca, prefersPasswords });
    return { listener: found, login: await loginFor(options, cluster, found) };
  });
  const proxy = new KafkaProxy({
    port: options.port,
    brokers: listener.brokers,
    connect: (broker) => connectToBroker(listener, broker),
    onFailure: rateLimitedWarnings(),
  });
  const { host, port } = await proxy.start();
  stopOnSignals(
    async () => proxy.close(),
    (error) => exitWith(FAILED, error),
  );
  // A script may stop reading once it has the settings.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
  const bootstrap = `${host}:${port}`;
  const commands = login.kind === "password" ? clientCommands(bootstrap, login.login, options) : [];
  const [mechanism] = listener.mechanisms;
  const security = mechanism === undefined ? "PLAINTEXT" : `SASL_PLAINTEXT\nsasl.mechanism=${mechanism}`;
  process.stdout.write(`bootstrap.servers=${bootstrap}\nsecurity.protocol=${security}\n`);
  if (login.kind === "password" && commands.length > 0) {
    warn(`these commands authenticate as ${login.login.username}; their files are removed at exit`);
    for (const command of commands) warn(`  ${command}`);
  } else if (mechanism !== undefined) {
    if (login.kind === "none" && login.problem !== undefined) warn(`${login.problem}; name a User with --user`);
    warn(`clients need their own credentials for ${listener.mechanisms.join(" or ")}`);
  }
  warn(`forwarding to ${listener.description}; press ctrl-C to stop`);
}

/** Forwarding needs no files, so only `--user` makes their failure an error. */
function clientCommands(bootstrap: string, login: PasswordLogin, { user }: PortForwardOptions): string[] {
  try {
    return writeClientFiles(bootstrap, login);
  } catch (error) {
    if (user !== undefined || !isTidemarkError(error)) throw error;
    warn(error.message);
    return [];
  }
}

/** `problem`: why the admin's Secret is not used. */
type ClientLogin =
  { readonly kind: "password"; readonly login: PasswordLogin } | { readonly kind: "none"; readonly problem?: string };

/** The credentials for the client files. @throws TidemarkError BAD_INPUT, REFUSED, only for a User that is named. */
async function loginFor(
  { user, commandConfig }: PortForwardOptions,
  cluster: FoundCluster,
  listener: TunnelledListener,
): Promise<ClientLogin> {
  const mechanism = listener.mechanisms.find(isPasswordMechanism);
  if (typeof user === "string") {
    if (mechanism === undefined) {
      throw new TidemarkError("BAD_INPUT", `${listener.description} does not accept passwords; omit --user`);
    }
    return { kind: "password", login: { mechanism, ...(await userCredentials(user, cluster)) } };
  }
  if (mechanism === undefined || user === false || commandConfig !== undefined) return { kind: "none" };
  try {
    return { kind: "password", login: { mechanism, ...(await adminCredentials(cluster.place, cluster.ask)) } };
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    // Forwarding needs no Secret.
    return { kind: "none", problem: error.message };
  }
}

/** The proxy never authenticates: every user of this machine could act with its credentials. */
function truststoreIn(file: string): ConnectionOptions["ca"] {
  const { tls, sasl } = clientConfigIn(file).security;
  if (tls?.ca === undefined) warn(`warning: ${file}: no effect on this command, which uses only a truststore`);
  else if ((sasl ?? tls.cert) !== undefined) warn(`warning: ${file}: only the truststore is used, not the credentials`);
  return tls?.ca;
}

/** Clients reconnect several times a second while a broker is down. */
function rateLimitedWarnings(): (error: unknown) => void {
  const recent = new Set<string>();
  return (error) => {
    const line = lineFor(error);
    if (recent.has(line)) return;
    recent.add(line);
    setTimeout(() => recent.delete(line), WARNING_INTERVAL_MS).unref();
    warn(line);
  };
}
