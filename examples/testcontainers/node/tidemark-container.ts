import { GenericContainer, type StartedTestContainer, Wait } from "testcontainers";

const PORT = 9092;
const ADVERTISED_FILE = "/tmp/advertised-listeners";

export const bootstrapServerOf = (container: StartedTestContainer): string =>
  `${container.getHost()}:${container.getMappedPort(PORT)}`;

/** A one-broker cluster on a random host port. */
export class TidemarkContainer extends GenericContainer {
  constructor(image: string) {
    super(image);
    this.withExposedPorts(PORT)
      .withEnvironment({ TIDEMARK_ADVERTISED_LISTENERS_FILE: ADVERTISED_FILE })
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
