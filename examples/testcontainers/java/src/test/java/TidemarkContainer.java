import com.github.dockerjava.api.command.InspectContainerResponse;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.DockerImageName;

/** A one-broker cluster with a schema registry, on random host ports. */
public class TidemarkContainer extends GenericContainer<TidemarkContainer> {
  private static final int PORT = 9092;
  private static final int REGISTRY_PORT = 8082;
  private static final String ADVERTISED_FILE = "/tmp/advertised-listeners";

  public TidemarkContainer(String image) {
    super(DockerImageName.parse(image));
    withExposedPorts(PORT, REGISTRY_PORT);
    withEnv("TIDEMARK_SCHEMAS", "true");
    withEnv("TIDEMARK_ADVERTISED_LISTENERS_FILE", ADVERTISED_FILE);
    waitingFor(Wait.forLogMessage("ready in \\d+ ms.*", 1));
  }

  public String getBootstrapServers() {
    return getHost() + ":" + getMappedPort(PORT);
  }

  public String getSchemaRegistryUrl() {
    return "http://" + getHost() + ":" + getMappedPort(REGISTRY_PORT);
  }

  /** The host port is known only now. The cluster starts when the file arrives. */
  @Override
  protected void containerIsStarting(InspectContainerResponse container) {
    copyFileToContainer(Transferable.of("PLAINTEXT://" + getBootstrapServers()), ADVERTISED_FILE);
  }
}
