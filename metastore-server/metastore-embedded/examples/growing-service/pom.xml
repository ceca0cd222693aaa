<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.metastore.examples</groupId>
    <artifactId>examples</artifactId>
    <version>1</version>
  </parent>
  <artifactId>growing-service</artifactId>
  <description>One service on one embedded member, on three, and on a remote cluster</description>
  <properties>
    <main.class>example.Deployments</main.class>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.metastore</groupId>
      <artifactId>metastore-embedded</artifactId>
      <version>${metastore.version}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <version>2.0.20</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>5.14.5</version>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
