<?xml version="1.0" encoding="UTF-8"?>
<!-- Apicurio Registry, the whole program, for `make conformance`. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.tidemark</groupId>
  <artifactId>conformance-registry</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <properties>
    <apicurio.version>3.3.3</apicurio.version>
  </properties>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <configuration>
          <!-- An archive with all that it needs: unpacked as it is, without what its POM depends on. -->
          <artifactItems>
            <artifactItem>
              <groupId>io.apicurio</groupId>
              <artifactId>apicurio-registry-app</artifactId>
              <version>${apicurio.version}</version>
              <classifier>all</classifier>
              <type>tar.gz</type>
            </artifactItem>
          </artifactItems>
          <outputDirectory>program</outputDirectory>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
