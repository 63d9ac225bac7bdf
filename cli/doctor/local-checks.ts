import { instantText } from "#base/instant.ts";
import { shellCommand } from "#base/shell-command.ts";
import { isUnderReplicated } from "#contract/assignments.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { partitionDamageOf } from "#contract/partition-damage.ts";
import { FULL_FACTOR } from "#contract/size-defaults.ts";
import { topicHealth } from "../../client/admin/topic-health.ts";
import { progressState } from "../../operator/reconcilers/cluster/status/backup-status.ts";
import { CONTROLLER_OUTAGE_EFFECT } from "../terminal/controller-outage.ts";
import { counted, namesText, spanText } from "../terminal/units.ts";
import {
  BACKUP_COST,
  BACKUP_FAILS,
  CERTIFICATE_FAILS,
  disk,
  HEALING_DELAY_MS,
  healingIsOff,
  LOWER_RETENTION,
  minIsr,
  NO_BACKUP,
  REDUCED_REDUNDANCY,
} from "./broker-checks.ts";
import { type Checks, type Findings, failed, known, Unknown, warning } from "./check.ts";
import { type ClientEffect, DEPENDS_ON_CAUSE, fixOf, LOCAL_RESTART, NO_EFFECT } from "./fix.ts";
import type { LocalFacts } from "./local-facts.ts";
import { localSyncing } from "./syncing-checks.ts";
import { setLocalTopicConfig } from "./topic-steps.ts";

const SEE_STATUS = fixOf(DEPENDS_ON_CAUSE, {
  text: "Read the cause and the next step in the status.",
  commands: [shellCommand(["status"])],
});
const NEW_SETTINGS: ClientEffect = {
  kind: "disconnect",
  text: "The restart disconnects all existing clients. They connect again only with TLS, credentials and ACLs.",
};
/** The threshold of the alert TidemarkCertificateEnds. `tidemark up` renews a certificate before that. */
const CERTIFICATE_MS_MIN = 21 * 86_400_000;

/** It is not a command to paste: a start forgets the listeners and the HTTP API unless its options repeat them. */
const restartWith = (data: string, ...options: string[]): string =>
  `Stop the cluster, and start it with \`${shellCommand(["up", "--data", data, ...options])}\` and your other options`;

function* health({ status, brokerCount }: LocalFacts): Findings {
  if (status instanceof Unknown || status.condition !== "active") {
    const state = status instanceof Unknown ? "does not respond" : `is ${status.condition}`;
    yield failed(`The controller ${state}.`, `Without it, ${CONTROLLER_OUTAGE_EFFECT}.`, SEE_STATUS);
    return "";
  }
  const serving = status.brokers.filter(({ isFenced, demotion }) => !isFenced && demotion === undefined).length;
  if (serving < brokerCount) {
    const message = `Only ${serving} of ${counted(brokerCount, "broker")} can lead partitions.`;
    yield failed(message, REDUCED_REDUNDANCY, SEE_STATUS);
  }
  const byTopic = Map.groupBy(status.partitions, ({ topicId }) => topicId);
  const unhealthy = status.topics.flatMap(({ topicId, name }) => {
    const rows = (byTopic.get(topicId) ?? []).map((row) => ({ ...row, isUnderReplicated: isUnderReplicated(row) }));
    const damaged = rows.flatMap((row) => partitionDamageOf(row) ?? []);
    const state = topicHealth(rows, damaged);
    return state === "healthy" ? [] : `${name} (${state})`;
  });
  if (unhealthy.length > 0) yield failed(`Unhealthy topics: ${namesText(unhealthy)}.`, REDUCED_REDUNDANCY, SEE_STATUS);
  return "Every broker is up, and every replica is in sync.";
}

function* spareBroker({ data, status, brokerCount }: LocalFacts): Findings {
  const { partitions, healing } = known(status);
  const factor = partitions.reduce(
    (most, row) => Math.max(most, row.replicas.length - row.removing.length),
    FULL_FACTOR,
  );
  if (brokerCount <= factor) {
    const effect = { ...LOCAL_RESTART, text: `${LOCAL_RESTART.text} Replicas are then copied to the new brokers.` };
    const cost = "Each new broker needs memory and the next port, and shares this machine's disk.";
    yield warning(
      `The cluster has ${counted(brokerCount, "broker")}, and no spare one for ${factor} replicas.`,
      "The replicas of a broker that stays down cannot be re-created.",
      fixOf(effect, `${restartWith(data, "--brokers", String(factor + 1))}. ${cost}`),
    );
  }
  if (healing === undefined) throw new Unknown("the controller does not report whether healing is on");
  if (healing.afterMs === null) {
    const command = shellCommand(["configs", "set", "--broker", "all", `${REASSIGN_AFTER_KEY}=${HEALING_DELAY_MS}`]);
    yield healingIsOff({ text: `Set ${REASSIGN_AFTER_KEY}.`, commands: [command] });
  }
  return `${brokerCount} brokers for at most ${factor} replicas.`;
}

function* security({ data, identity, certificate }: LocalFacts): Findings {
  const { security: required, listeners } = known(identity);
  const missing = [
    ...(certificate === null ? ["TLS"] : []),
    ...(required === undefined ? ["authentication"] : []),
    ...(required?.authorization?.mode === "Enforce" ? [] : ["ACL authorization"]),
  ];
  if (missing.length > 0) {
    const isLoopbackOnly = listeners === undefined;
    const clients = isLoopbackOnly ? "Every user of this machine" : "Every client that reaches a listener";
    yield (isLoopbackOnly ? warning : failed)(
      `Not enforced: ${missing.join(", ")}.`,
      missing.join() === "TLS" ? "Records are sent in plaintext." : `${clients} may be able to read and delete topics.`,
      fixOf(
        NEW_SETTINGS,
        `${restartWith(data, "--secure")}. A Cluster in -f needs security: Secure, without exceptions.`,
        "Give each application a User in -f, or a user and ACLs (docs/how-to/security.md), and restart it with these " +
          "settings. The data directory has the administrator's client.properties.",
      ),
    );
  }
  return "Clients need TLS and authentication, and ACLs are enforced.";
}

function* certificates({ certificate, nowMs }: LocalFacts): Findings {
  if (certificate === null) return "The cluster uses no TLS.";
  const fix = fixOf(LOCAL_RESTART, "Restart `tidemark up` with the same options, which renews the certificate.");
  if (typeof certificate === "string") {
    yield failed(`The certificate is unusable: ${certificate}.`, CERTIFICATE_FAILS, fix);
    return "";
  }
  const expiry = `The certificate expires at ${instantText(certificate.validToMs)}.`;
  if (certificate.validToMs - nowMs < CERTIFICATE_MS_MIN) yield failed(expiry, CERTIFICATE_FAILS, fix);
  return expiry;
}

function* backup({ data, status }: LocalFacts): Findings {
  const { backup: running, condition } = known(status);
  if (condition !== "active") throw new Unknown(`the controller is ${condition}`);
  if (running === undefined) {
    const store = `Provide a bucket with its credentials, or a directory on another disk. ${BACKUP_COST}`;
    const fix = fixOf(LOCAL_RESTART, store, `${restartWith(data, "--store", "URL", "--backup")}.`);
    yield failed("Backup is off.", NO_BACKUP, fix);
    return "";
  }
  const { waiting, progress } = running;
  if (waiting !== null) yield failed(`Backup is not running: ${waiting.message}.`, NO_BACKUP, SEE_STATUS);
  if (progress === null) throw new Unknown("no broker has reported the backup's progress yet");
  const state = progressState(running, progress, { isRestoring: false });
  if (state.status === "False") yield failed(state.message, BACKUP_FAILS, SEE_STATUS);
  return `The backup's age is ${spanText(progress.ageMs / 1000)}.`;
}

export const LOCAL_CHECKS: Checks<LocalFacts> = {
  health,
  "spare-broker": spareBroker,
  "min-isr": (facts) =>
    minIsr(facts, {
      brokerCount: facts.brokerCount,
      scaling: " in a restart of `tidemark up`, which disconnects all clients",
      setTopicConfig: setLocalTopicConfig,
    }),
  syncing: localSyncing,
  security,
  certificates,
  backup,
  disk: (facts) =>
    disk(facts, {
      brokerCount: facts.brokerCount,
      fix: fixOf(
        NO_EFFECT,
        `Free space on the data directory's disk, but delete none of its files. ${LOWER_RETENTION}`,
      ),
    }),
};
