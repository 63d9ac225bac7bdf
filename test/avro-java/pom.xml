<?xml version="1.0" encoding="UTF-8"?>
<!-- Apache Avro's Java library, for `make avro-check`. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.tidemark</groupId>
  <artifactId>avro-java</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.avro</groupId>
      <artifactId>avro</artifactId>
      <!-- 1.12.2 rejects {"type": "Name"} as the use of a named type, which the registry accepts as 1.12.1 does. -->
      <version>1.12.1</version>
    </dependency>
  </dependencies>
</project>
