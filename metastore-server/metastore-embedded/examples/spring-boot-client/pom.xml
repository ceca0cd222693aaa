<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>3.5.16</version>
    <relativePath/>
  </parent>
  <groupId>io.metastore.examples</groupId>
  <artifactId>spring-boot-client</artifactId>
  <version>1</version>
  <description>A service that connects to a cluster, and its tests with a shared test cluster</description>
  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <metastore.version>0.1.0-SNAPSHOT</metastore.version>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter</artifactId>
    </dependency>
    <dependency>
      <groupId>io.metastore</groupId>
      <artifactId>metastore-embedded</artifactId>
      <version>${metastore.version}</version>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-test</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
