<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.metastore.examples</groupId>
    <artifactId>examples</artifactId>
    <version>1</version>
  </parent>
  <artifactId>coordination-benchmark</artifactId>
  <description>Transactions, counters and queues beside etcd's and Curator's. No other build includes it, so none downloads them.</description>
  <dependencies>
    <dependency>
      <groupId>io.metastore</groupId>
      <artifactId>metastore-embedded</artifactId>
      <version>${metastore.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.curator</groupId>
      <artifactId>curator-recipes</artifactId>
      <version>5.9.0</version>
    </dependency>
    <!-- The ZooKeeper server needs these two. -->
    <dependency>
      <groupId>io.dropwizard.metrics</groupId>
      <artifactId>metrics-core</artifactId>
      <version>4.2.40</version>
    </dependency>
    <dependency>
      <groupId>org.xerial.snappy</groupId>
      <artifactId>snappy-java</artifactId>
      <version>1.1.10.13</version>
    </dependency>
  </dependencies>
  <properties>
    <main.class>example.CoordinationBenchmark ${metastore} ${etcd}</main.class>
  </properties>
</project>
