<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.metastore.ci</groupId>
  <artifactId>signatures</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <description>Compares the supported Java types with those of the latest release. .ci/rolling-upgrade builds both jars.</description>
  <properties>
    <checkout.target>${project.basedir}/../../target</checkout.target>
  </properties>
  <build>
    <directory>${checkout.target}/signatures</directory>
    <defaultGoal>japicmp:cmp</defaultGoal>
    <plugins>
      <plugin>
        <groupId>com.github.siom79.japicmp</groupId>
        <artifactId>japicmp-maven-plugin</artifactId>
        <version>1.1.0</version>
        <configuration>
          <oldVersion>
            <file>
              <path>${checkout.target}/earlier-release/signatures.jar</path>
            </file>
          </oldVersion>
          <newVersion>
            <file>
              <path>${checkout.target}/signatures.jar</path>
            </file>
          </newVersion>
          <parameter>
            <includeExclusively>true</includeExclusively>
            <includes>
              <include>io.metastore.embedded</include>
              <include>io.metastore.embedded.client</include>
              <include>io.metastore.embedded.metrics</include>
              <include>io.metastore.embedded.recipes</include>
              <include>io.metastore.embedded.testing</include>
              <include>io.metastore.spring</include>
              <!-- The unshaded server. The components of ServerConfig may change. -->
              <include>io.metastore.raft.FatalHandler</include>
              <include>io.metastore.server.MetaStoreServer</include>
              <include>io.metastore.server.MetaStoreServer$Builder</include>
              <include>io.metastore.server.OpenTelemetryTracing</include>
              <include>io.metastore.server.config.ConfigException</include>
              <include>io.metastore.server.config.Flag</include>
              <include>io.metastore.server.config.ServerConfig$StorageEngine</include>
              <include>io.metastore.server.data.StartException</include>
              <include>io.metastore.server.data.StartException$Kind</include>
            </includes>
            <!-- An intended break needs an exclusion here, and an upgrade step in docs/CHANGELOG.md. -->
            <!-- The manual tells applications not to implement the client's interfaces. -->
            <overrideCompatibilityChangeParameters>
              <overrideCompatibilityChangeParameter>
                <compatibilityChange>METHOD_ADDED_TO_INTERFACE</compatibilityChange>
                <binaryCompatible>true</binaryCompatible>
                <sourceCompatible>true</sourceCompatible>
              </overrideCompatibilityChangeParameter>
            </overrideCompatibilityChangeParameters>
            <breakBuildOnBinaryIncompatibleModifications>true</breakBuildOnBinaryIncompatibleModifications>
            <breakBuildOnSourceIncompatibleModifications>true</breakBuildOnSourceIncompatibleModifications>
            <!-- The jars have only our own classes. -->
            <ignoreMissingClasses>true</ignoreMissingClasses>
            <ignoreMissingOldVersion>false</ignoreMissingOldVersion>
            <onlyModified>true</onlyModified>
            <skipHtmlReport>true</skipHtmlReport>
            <skipMarkdownReport>true</skipMarkdownReport>
            <skipPomModules>false</skipPomModules>
            <skipXmlReport>true</skipXmlReport>
          </parameter>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
