import java.io.BufferedReader;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A cluster for tests. It stops when its standard input is closed, at the latest when this JVM exits. */
final class TidemarkCluster implements AutoCloseable {
  private static final Pattern READY = Pattern.compile("bootstrap (\\S+)");

  private final Process process;
  final String bootstrapServers;

  TidemarkCluster() throws IOException {
    process =
        new ProcessBuilder("node_modules/.bin/tidemark", "up", "--temporary", "--until-stdin-ends", "--brokers", "1")
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    BufferedReader output = process.inputReader();
    String line = output.readLine();
    Matcher ready = READY.matcher(line == null ? "" : line);
    if (!ready.find()) throw new IOException("the cluster did not start; its reason is above");
    bootstrapServers = ready.group(1);
  }

  @Override
  public void close() throws IOException, InterruptedException {
    process.getOutputStream().close();
    process.waitFor();
  }
}
