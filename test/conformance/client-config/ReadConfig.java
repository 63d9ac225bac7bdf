import java.io.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.security.*;
import java.security.cert.Certificate;
import java.util.*;
import java.util.stream.*;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.apache.kafka.common.utils.Utils;

/**
 * In the working directory: writes PKCS#12 and JKS stores with the content of the PEM files, then reads every
 * *.properties with Kafka's own classes. Prints a line for each: the file's name, a tab, and what a client would use.
 */
public class ReadConfig {
  static final char[] PASSWORD = "changeit".toCharArray();

  public static void main(String[] args) throws Exception {
    writeStores("");
    for (String part : List.of("cert", "key")) {
      String algorithm = part.equals("cert") ? "PBEWithSHA1AndRC2_40" : "PBEWithSHA1AndDESede";
      System.setProperty("keystore.pkcs12." + part + "ProtectionAlgorithm", algorithm);
    }
    System.setProperty("keystore.pkcs12.macAlgorithm", "HmacPBESHA1");
    writeStores("-java8");
    System.setProperty("keystore.pkcs12.certProtectionAlgorithm", "NONE");
    writeStores("-clear");
    for (File file : new File(".").listFiles((parent, name) -> name.endsWith(".properties"))) {
      String reading;
      try {
        reading = read(file.getPath());
      } catch (Exception error) {
        reading = "rejected";
      }
      System.out.println(file.getName() + "\t" + reading);
    }
    try (Admin admin = Admin.create(Utils.loadProps(args[0]))) {
      System.out.println("authenticated\t" + admin.describeCluster().nodes().get().size());
    }
  }

  static DefaultSslEngineFactory factoryOf(Map<?, ?> settings) {
    DefaultSslEngineFactory factory = new DefaultSslEngineFactory();
    factory.configure(configOf(settings));
    return factory;
  }

  static Map<String, ?> configOf(Map<?, ?> settings) {
    Map<Object, Object> all = new HashMap<>(settings);
    all.putIfAbsent("bootstrap.servers", "unused:9092");
    return new AdminClientConfig(all).values();
  }

  static void writeStores(String suffix) throws Exception {
    Map<String, String> pem = Map.of(
        "ssl.keystore.type", "PEM", "ssl.keystore.location", "client.pem",
        "ssl.truststore.type", "PEM", "ssl.truststore.location", "ca.pem");
    DefaultSslEngineFactory factory = factoryOf(pem);
    for (String type : List.of("PKCS12", "JKS")) {
      String ending = suffix + (type.equals("JKS") ? ".jks" : ".p12");
      copy(factory.keystore(), type, "key" + ending);
      copy(factory.truststore(), type, "trust" + ending);
    }
  }

  static void copy(KeyStore from, String type, String file) throws Exception {
    KeyStore store = KeyStore.getInstance(type);
    store.load(null, null);
    for (String alias : Collections.list(from.aliases())) {
      if (from.isKeyEntry(alias)) store.setKeyEntry(alias, from.getKey(alias, null), PASSWORD, from.getCertificateChain(alias));
      else store.setCertificateEntry(alias, from.getCertificate(alias));
    }
    try (OutputStream out = Files.newOutputStream(Path.of(file))) {
      store.store(out, PASSWORD);
    }
  }

  static String read(String file) throws Exception {
    Properties settings = Utils.loadProps(file);
    Map<String, ?> config = configOf(settings);
    String protocol = config.get("security.protocol").toString().toUpperCase(Locale.ROOT);
    List<String> parts = new ArrayList<>();
    if (protocol.startsWith("SASL")) {
      Map<String, ?> options = JaasContext.loadClientContext(config).configurationEntries().get(0).getOptions();
      for (String key : List.of("username", "password")) {
        parts.add(key + "=" + HexFormat.of().formatHex(((String) options.get(key)).getBytes(StandardCharsets.UTF_8)));
      }
    }
    if (protocol.endsWith("SSL")) {
      DefaultSslEngineFactory factory = factoryOf(settings);
      TreeSet<String> trusted = new TreeSet<>();
      List<String> chain = new ArrayList<>();
      for (String alias : aliasesOf(factory.truststore())) trusted.add(digest(factory.truststore().getCertificate(alias)));
      for (String alias : aliasesOf(factory.keystore())) {
        for (Certificate one : factory.keystore().getCertificateChain(alias)) chain.add(digest(one));
      }
      parts.add("trusted=" + String.join(",", trusted));
      parts.add("chain=" + String.join(",", chain));
      SSLEngine engine = factory.createClientSslEngine("host", 1, null);
      // A client offers TLS 1.3 only if it has a cipher suite for it.
      boolean hasNewer = Arrays.stream(engine.getEnabledCipherSuites()).anyMatch(suite -> suite.startsWith("TLS_AES_"));
      Stream<String> versions = Arrays.stream(engine.getEnabledProtocols()).filter(one -> hasNewer || !one.equals("TLSv1.3"));
      parts.add("versions=" + versions.sorted().collect(Collectors.joining(",")));
    }
    return String.join(" ", parts);
  }

  static List<String> aliasesOf(KeyStore store) throws Exception {
    return store == null ? List.of() : Collections.list(store.aliases());
  }

  static String digest(Certificate certificate) throws Exception {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()));
  }
}
