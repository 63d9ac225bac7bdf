import { GenericContainer, type StartedTestContainer, Wait } from "testcontainers";

const PORT = 9092;
const REGISTRY_PORT = 8082;
const ADVERTISED_FILE = "/tmp/advertised-listeners";

export const bootstrapServerOf = (container: StartedTestContainer): string =>
  `${container.getHost()}:${container.getMappedPort(PORT)}`;

export const schemaRegistryUrlOf = (container: StartedTestContainer): string =>
  `http://${container.getHost()}:${container.getMappedPort(REGISTRY_PORT)}`;

/** A one-broker cluster with a schema registry, on random host ports. */
export class TidemarkContainer extends GenericContainer {
  constructor(image: string) {
    super(image);
    this.withExposedPorts(PORT, REGISTRY_PORT)
      .withEnvironment({ TIDEMARK_ADVERTISED_LISTENERS_FILE: ADVERTISED_FILE, TIDEMARK_SCHEMAS: "true" })
      .withWaitStrategy(Wait.forLogMessage("waiting for the advertised listeners"));
  }

  /** The host port is known only now. The cluster starts when the file arrives. */
  protected override async containerStarted(container: StartedTestContainer): Promise<void> {
    const content = `PLAINTEXT://${bootstrapServerOf(container)}`;
    await container.copyContentToContainer([{ content, target: ADVERTISED_FILE, mode: 0o644 }]);
    let output = "";
    for await (const chunk of await container.logs()) {
      output += chunk;
      if (/ready in \d+ ms/.test(output)) return;
    }
    throw new Error(`Tidemark did not start:\n${output}`);
  }
}
