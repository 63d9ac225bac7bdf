import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import org.apache.avro.Conversions;
import org.apache.avro.Schema;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericData;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;

/** Each argument is a schema. Prints a line for each reader and writer: whether the reader gets the written value. */
public class Units {
  static final GenericData DATA = new GenericData();
  static final Instant INSTANT = Instant.parse("2026-11-28T12:00:00Z");

  public static void main(String[] arguments) throws Exception {
    // The fast reader applies no conversion if only the writer has a union.
    DATA.setFastReaderEnabled(false);
    List.of(
        new Conversions.DecimalConversion(), new Conversions.BigDecimalConversion(),
        new TimeConversions.DateConversion(),
        new TimeConversions.TimeMillisConversion(), new TimeConversions.TimeMicrosConversion(),
        new TimeConversions.TimestampMillisConversion(), new TimeConversions.LocalTimestampMillisConversion(),
        new TimeConversions.TimestampMicrosConversion(), new TimeConversions.LocalTimestampMicrosConversion(),
        new TimeConversions.TimestampNanosConversion(), new TimeConversions.LocalTimestampNanosConversion())
        .forEach(DATA::addLogicalTypeConversion);
    List<Schema> schemas = Arrays.stream(arguments).map(text -> new Schema.Parser().parse(text)).toList();
    for (Schema reader : schemas) {
      for (Schema writer : schemas) System.out.println(keepsValue(reader, writer));
    }
  }

  @SuppressWarnings("unchecked")
  static boolean keepsValue(Schema reader, Schema writer) throws Exception {
    Object written = sampleOf(writer.isUnion() ? writer.getTypes().get(0) : writer);
    var bytes = new ByteArrayOutputStream();
    DATA.createDatumWriter(writer).write(written, EncoderFactory.get().directBinaryEncoder(bytes, null));
    var decoder = DecoderFactory.get().binaryDecoder(bytes.toByteArray(), null);
    try {
      return comparable(DATA.createDatumReader(writer, reader).read(null, decoder)).equals(comparable(written));
    } catch (RuntimeException error) {
      return false;
    }
  }

  static Object sampleOf(Schema schema) {
    if (schema.getLogicalType() == null) return "text";
    String name = schema.getLogicalType().getName();
    if (name.endsWith("decimal")) return new BigDecimal("9.99");
    if (name.equals("date")) return LocalDate.ofInstant(INSTANT, ZoneOffset.UTC);
    if (name.startsWith("time-")) return LocalTime.NOON;
    return name.startsWith("local-") ? LocalDateTime.ofInstant(INSTANT, ZoneOffset.UTC) : INSTANT;
  }

  static Object comparable(Object value) {
    if (value instanceof BigDecimal amount) return amount.stripTrailingZeros();
    if (value instanceof LocalDateTime local) return local.toInstant(ZoneOffset.UTC);
    return value instanceof CharSequence ? value.toString() : value;
  }
}
