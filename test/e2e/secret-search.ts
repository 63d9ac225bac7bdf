import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import type { LiveSite } from "../harness/live-site.ts";

type Texts = Readonly<Record<string, string>>;

/** A secret as it may stand somewhere: as it is, or as headers, keys and URLs have it. */
const formsOf = (secret: string): string[] => {
  const bytes = Buffer.from(secret);
  const base64 = bytes.toString("base64").replace(/=+$/, "");
  return [secret, base64, bytes.toString("base64url"), bytes.toString("hex"), encodeURIComponent(secret)];
};

/** Which text has which secret, by their names. */
export const leaks = (texts: Texts, secrets: Texts): string[] =>
  Object.entries(texts).flatMap(([where, text]) =>
    Object.entries(secrets)
      .filter(([, secret]) => formsOf(secret).some((form) => text.includes(form)))
      .map(([name]) => `${where} has ${name}`),
  );

/** The secrets of a cluster on this machine, those included that its controller keeps of users. */
export function secretsIn(folder: string): Texts {
  const read = (name: string): string => readFileSync(path.join(folder, name), "utf8").trim();
  const { rows } = JSON.parse(read("broker-0/metadata.json")) as {
    rows: { security: { decoyKey: string; users: { verifiers: Record<string, Record<string, string>> }[] } };
  };
  const verifiers = rows.security.users.flatMap(({ verifiers: all }) => Object.values(all));
  const keys = verifiers.flatMap(({ storedKey = "", serverKey = "" }) => [storedKey, serverKey]);
  return {
    "the first user's password": read("admin-password"),
    "the internal token": read("token"),
    "the key of strangers' salts": rows.security.decoyKey,
    ...Object.fromEntries(keys.map((key, at) => [`verifier ${at}`, key])),
  };
}

/** All that processes of a cluster show to whoever looks: logs, metrics, pages and settings. */
export async function everythingShown(site: LiveSite): Promise<Texts> {
  const logs = path.join(site.folder, "logs");
  const files = readdirSync(logs).map((name) => [`logs/${name}`, readFileSync(path.join(logs, name), "utf8")] as const);
  const { brokers, controller } = site.clusterFile();
  const urls = [...brokers.map(({ http }) => http), controller.url].flatMap((url) =>
    ["/metrics", "/healthz", "/readyz", "/"].map((page) => url + page),
  );
  const pages = await Promise.all(urls.map(async (url) => [url, await (await fetch(url)).text()] as const));
  const settings = await Promise.all(
    [
      ["--broker", "0"],
      ["--topic", "orders"],
    ].map(async (of) => {
      const { out, err } = await site.told("configs", "show", ...of, "--all", "--output", "json");
      return [`configs of ${of.join(" ")}`, out + err] as const;
    }),
  );
  return Object.fromEntries([...files, ...pages, ...settings]);
}
