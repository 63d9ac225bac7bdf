export type Environment = Readonly<Record<string, string | undefined>>;

export interface KafkaSetting {
  readonly variable: string;
  readonly value: string;
}

/** Bitnami's images use the longer prefix. */
const PREFIX = /^KAFKA_(CFG_)?/;
const SEPARATORS: Readonly<Record<string, string>> = { _: ".", __: "_", ___: "-" };

/** Kubernetes sets these variables in every pod, for each Service whose name starts with `kafka`. */
const isServiceLink = ({ variable, value }: KafkaSetting): boolean =>
  /_SERVICE_(HOST$|PORT)|_PORT_\d+_(TCP|UDP|SCTP)/.test(variable) || /^(tcp|udp|sctp):\/\//.test(value);

/** The non-empty `KAFKA_*` variables in alphabetical order, by the config key that apache/kafka derives from each. */
export function kafkaSettingsOf(env: Environment): Map<string, KafkaSetting> {
  const settings = new Map<string, KafkaSetting>();
  for (const variable of Object.keys(env).sort()) {
    const setting = { variable, value: env[variable]?.trim() ?? "" };
    if (!PREFIX.test(variable) || setting.value === "" || isServiceLink(setting)) continue;
    const key = variable.replace(PREFIX, "").replaceAll(/_{1,3}/g, (underscores) => SEPARATORS[underscores]!);
    settings.set(key.toLowerCase(), setting);
  }
  return settings;
}
