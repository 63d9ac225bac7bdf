export const USER_ID = 65532;

const DATA_DIRECTORY = "/var/lib/tidemark";

/** Where a new named volume is writable: Tidemark's own path, and the paths that Compose files for Kafka use. */
export const DATA_DIRECTORIES: readonly string[] = [
  DATA_DIRECTORY,
  ...["/var/lib/kafka", "/var/lib/kafka/data", "/var/lib/kraft-combined-logs"],
  ...["/bitnami", "/bitnami/kafka", "/bitnami/kafka/data"],
  ...["/tmp/kraft-combined-logs", "/tmp/kafka-logs"],
  ...["/data", "/kafka", "/opt/kafka/data"],
];

export const SECOND_NS = 1e9;

/**
 * How a container of the image runs, as the `config` object of Docker's image specification. The Dockerfile repeats
 * it. Pods set their own `command`, and Kubernetes ignores the health check.
 */
export const RUNTIME_CONFIG = {
  User: `${USER_ID}:${USER_ID}`,
  WorkingDir: "/app",
  Entrypoint: ["/usr/local/bin/node", "/app/dist/cli-container-main.js"],
  // A uid that the platform chose is not in /etc/passwd, so it needs HOME.
  Env: ["PATH=/usr/local/bin:/usr/bin:/bin", "NODE_ENV=production", "HOME=/tmp"],
  ExposedPorts: { "9092/tcp": {} },
  Volumes: { [DATA_DIRECTORY]: {} },
  Healthcheck: {
    Test: ["CMD", "/usr/local/bin/tidemark", "health"],
    Interval: 5 * SECOND_NS,
    Timeout: 10 * SECOND_NS,
    StartPeriod: 60 * SECOND_NS,
    Retries: 3,
  },
} as const;

/** The settings in which the development image differs. Scripts for Kafka's images use paths relative to `/`. */
export const DEV_CONFIG = { WorkingDir: "/", Entrypoint: ["/usr/local/bin/entrypoint.sh"] } as const;
