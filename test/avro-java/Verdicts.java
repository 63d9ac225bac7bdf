import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/**
 * Reads lines of three texts in base64: a referenced schema (or nothing) and two schemas. Writes four results for each
 * line: both schemas as printed, and the verdicts with the first and with the second schema as the reader.
 */
public class Verdicts {
  interface Step {
    String run();
  }

  @SuppressWarnings("deprecation")
  public static void main(String[] arguments) throws Exception {
    List<String> lines = new ArrayList<>();
    for (String line : Files.readAllLines(Path.of(arguments[0]))) {
      String[] texts = line.split(",", -1);
      Schema[] schemas = new Schema[2];
      List<String> results = new ArrayList<>();
      for (int side : List.of(0, 1)) {
        results.add(attempt(() -> {
          Schema.Parser parser = new Schema.Parser();
          if (!texts[0].isEmpty()) parser.parse(decoded(texts[0]));
          List<Schema> referenced = new ArrayList<>(parser.getTypes().values());
          schemas[side] = parser.parse(decoded(texts[side + 1]));
          return schemas[side].toString(referenced, false);
        }));
      }
      for (int side : List.of(0, 1)) {
        results.add(attempt(() ->
            SchemaCompatibility.checkReaderWriterCompatibility(schemas[side], schemas[1 - side]).getType().name()));
      }
      lines.add(String.join(",", results));
    }
    Files.write(Path.of(arguments[1]), lines);
  }

  static String decoded(String base64) {
    return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
  }

  static String attempt(Step step) {
    String result;
    try {
      result = step.run();
    } catch (RuntimeException | StackOverflowError error) {
      result = "rejected: " + error;
    }
    return Base64.getEncoder().encodeToString(result.getBytes(StandardCharsets.UTF_8));
  }
}
