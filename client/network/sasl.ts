import { createHash, createHmac, pbkdf2, randomBytes, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";
import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import type { PasswordLogin } from "#contract/client-access.ts";
import { ITERATIONS_MIN, type ScramMechanism, scramMechanisms } from "#contract/users.ts";
import type { Api } from "#protocol/api.ts";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { saslAuthenticate } from "#protocol/apis/36-sasl-authenticate.ts";
import type { Infer, Shape } from "#protocol/schema.ts";
import { throwIfError } from "../errors.ts";
import type { RequestBody } from "../messages.ts";
import type { TokenLogin } from "../security.ts";

interface BearerLogin extends Omit<TokenLogin, "token"> {
  readonly token: string;
}

/** The credentials of one authentication. */
export type Login = PasswordLogin | BearerLogin;
type Send = <Q extends Shape, S extends Shape>(api: Api<Q, S>, body: RequestBody<Q>) => Promise<Infer<S>>;
/** Sends one SASL message and returns the broker's challenge. */
type Step = (message: string) => Promise<string>;

/** Kafka stores at most 16,384. The limit keeps a faulty broker from occupying a thread for minutes. */
const ITERATIONS_MAX = 1_000_000;

const rejected = (message: string): TidemarkError => new TidemarkError("REFUSED", message);

function tokenFailure({ token, isAwsIam }: BearerLogin, reason: string): string {
  const remedy = isAwsIam
    ? "check the region, the clock, and that the IAM policy allows kafka-cluster:Connect"
    : "check the token";
  // A broker's validator may repeat the token, or the parameters that are encoded in it.
  const shown = reason.replaceAll(token, "[hidden]").replace(/X-Amz-[\w-]+=\S+/gi, "[hidden]");
  return `authentication failed (OAUTHBEARER): ${shown}; ${remedy}`;
}

const failed = (login: Login, reason: string): TidemarkError =>
  rejected(
    login.mechanism === "OAUTHBEARER"
      ? tokenFailure(login, reason)
      : `authentication failed for user ${login.username} (${login.mechanism}): ${reason}; check the password`,
  );

/**
 * Authenticates a connection, and returns the session's lifetime in milliseconds; 0 if it does not expire.
 * @throws TidemarkError REFUSED if the broker rejects the client, or fails to prove that it knows the password.
 */
export async function authenticate(login: Login, send: Send): Promise<number> {
  await handshake(login, send);
  let lifetimeMs = 0;
  const step: Step = async (message) => {
    const response = await send(saslAuthenticate, { authBytes: Buffer.from(message) });
    if (response.errorCode === kafkaErrors.SASL_AUTHENTICATION_FAILED) {
      throw failed(login, response.errorMessage ?? "SASL_AUTHENTICATION_FAILED");
    }
    lifetimeMs = throwIfError(response).sessionLifetimeMs;
    return Buffer.from(response.authBytes).toString();
  };
  if (login.mechanism === "OAUTHBEARER") await sendToken(login, step);
  else if (login.mechanism === "PLAIN") await step(`\0${login.username}\0${login.password}`);
  else await scram(login, login.mechanism, step);
  return lifetimeMs;
}

async function handshake({ mechanism }: Login, send: Send): Promise<void> {
  const response = await send(saslHandshake, { mechanism });
  if (response.errorCode === kafkaErrors.ILLEGAL_SASL_STATE) {
    throw rejected("the listener does not use SASL; set security.protocol to PLAINTEXT or SSL, or use another port");
  }
  if (response.errorCode === kafkaErrors.UNSUPPORTED_SASL_MECHANISM) {
    const enabled = response.mechanisms.join(", ");
    throw rejected(`the listener does not enable ${mechanism}; set sasl.mechanism to one of: ${enabled}`);
  }
  throwIfError(response);
}

/** RFC 7628. A broker rejects a token with a challenge instead of an error code (section 3.2.2). */
async function sendToken(login: BearerLogin, step: Step): Promise<void> {
  const { token, extensions } = login;
  const pairs = Object.entries(extensions).map(([key, value]) => `${key}=${value}\x01`);
  const challenge = await step(`n,,\x01auth=Bearer ${token}\x01${pairs.join("")}\x01`);
  if (challenge === "") return;
  // Some brokers log the failure only after this reply (section 3.2.3). Their response is always an error.
  await step("\x01").catch(() => {});
  const [, status = "no status"] = /"status"\s*:\s*"([^"]{1,100})"/.exec(challenge) ?? [];
  if (login.isAwsIam) throw failed(login, `the broker rejected the token (${status})`);
  const message = `authentication failed (OAUTHBEARER): the broker rejected the token (${status})`;
  throw rejected(`${message}; the broker's log has the reason`);
}

const attributesOf = (message: string): Map<string, string> =>
  new Map(message.split(",").map((attribute) => [attribute.slice(0, 1), attribute.slice(2)]));

/** RFC 5802, without channel binding. As in Kafka, the password is not normalized. */
async function scram(login: PasswordLogin, mechanism: ScramMechanism, step: Step): Promise<void> {
  const { hash, bytes } = scramMechanisms[mechanism];
  const hmac = (key: Uint8Array, text: string): Buffer => createHmac(hash, key).update(text).digest();
  const clientNonce = randomBytes(16).toString("base64url");
  const clientFirst = `n=${login.username.replaceAll("=", "=3D").replaceAll(",", "=2C")},r=${clientNonce}`;
  const serverFirst = await step(`n,,${clientFirst}`);
  const challenge = attributesOf(serverFirst);
  const [nonce = "", salt = "", iterations] = [challenge.get("r"), challenge.get("s"), Number(challenge.get("i"))];
  if (!nonce.startsWith(clientNonce)) throw failed(login, "the broker's nonce does not start with the client's");
  if (!Number.isInteger(iterations) || iterations < ITERATIONS_MIN || iterations > ITERATIONS_MAX) {
    throw failed(login, `the broker's iteration count must be from ${ITERATIONS_MIN} to ${ITERATIONS_MAX}`);
  }
  const salted = await promisify(pbkdf2)(login.password, Buffer.from(salt, "base64"), iterations, bytes, hash);
  const clientFinal = `c=biws,r=${nonce}`;
  const transcript = `${clientFirst},${serverFirst},${clientFinal}`;
  const clientKey = hmac(salted, "Client Key");
  const signature = hmac(createHash(hash).update(clientKey).digest(), transcript);
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!));
  const outcome = attributesOf(await step(`${clientFinal},p=${proof.toString("base64")}`));
  const [expected, given] = [
    hmac(hmac(salted, "Server Key"), transcript),
    Buffer.from(outcome.get("v") ?? "", "base64"),
  ];
  if (given.length === expected.length && timingSafeEqual(given, expected)) return;
  throw failed(login, outcome.get("e") ?? "the broker's signature is not valid");
}
