<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.metastore</groupId>
    <artifactId>metastore-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>metastore-server</artifactId>
  <name>MetaStore Server</name>
  <description>gRPC, HTTP, replication, configuration, embedding, command line</description>

  <properties>
    <dist.directory>${project.build.directory}/metastore</dist.directory>
  </properties>

  <dependencies>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.metastore</groupId>
      <artifactId>metastore-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.metastore</groupId>
      <artifactId>metastore-raft</artifactId>
    </dependency>
    <dependency>
      <groupId>io.metastore</groupId>
      <artifactId>metastore-storage</artifactId>
    </dependency>
    <dependency>
      <groupId>at.favre.lib</groupId>
      <artifactId>bcrypt</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java-util</artifactId>
      <!-- gRPC brings newer ones. -->
      <exclusions>
        <exclusion>
          <groupId>com.google.code.gson</groupId>
          <artifactId>gson</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.google.errorprone</groupId>
          <artifactId>error_prone_annotations</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-inprocess</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-services</artifactId>
    </dependency>
    <!-- Of one release with grpc-netty. Named here, they are nearer to a program than those that its jetcd asks for. -->
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-core</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-util</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- TLS by BoringSSL; where its library is not there, by the JDK. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
      <classifier>linux-x86_64</classifier>
      <scope>runtime</scope>
      <!-- The libraries of all other systems. -->
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
      <classifier>linux-aarch_64</classifier>
      <scope>runtime</scope>
      <!-- The libraries of all other systems. -->
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-classes</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
    </dependency>
    <!-- Those that gRPC asks for in another release. Named here, a program that embeds the server gets one release of all. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-http2</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler-proxy</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-unix-common</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-classes-epoll</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-x86_64</classifier>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-aarch_64</classifier>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>jul-to-slf4j</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.snakeyaml</groupId>
      <artifactId>snakeyaml-engine</artifactId>
    </dependency>
    <!-- The distribution's log backend; a program that embeds the server brings its own. -->
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- For io.metastore.testing alone: who uses that has JUnit already. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>net.bytebuddy</groupId>
      <artifactId>byte-buddy</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.code-intelligence</groupId>
      <artifactId>jazzer-junit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.lincheck</groupId>
      <artifactId>lincheck</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>launchers</id>
            <phase>package</phase>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <configuration>
              <outputDirectory>${dist.directory}</outputDirectory>
              <resources>
                <resource>
                  <directory>src/main/dist</directory>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <excludeGroupIds>org.junit.jupiter,org.junit.platform,org.opentest4j,org.apiguardian</excludeGroupIds>
              <outputDirectory>${dist.directory}/lib</outputDirectory>
            </configuration>
          </execution>
          <!-- Native code is unpacked once, here: unpacked at each start it would be left behind by each kill. -->
          <execution>
            <id>native-libraries</id>
            <phase>package</phase>
            <goals>
              <goal>unpack-dependencies</goal>
            </goals>
            <configuration>
              <includeArtifactIds>rocksdbjni,netty-transport-native-epoll,netty-tcnative-boringssl-static</includeArtifactIds>
              <includes>librocksdbjni-linux64.so,librocksdbjni-linux-aarch64.so,META-INF/native/*.so</includes>
              <outputDirectory>${dist.directory}/lib/native</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${dist.directory}/lib</outputDirectory>
          <archive>
            <manifest>
              <!-- The version that the server tells of itself. -->
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.1.0</version>
        <executions>
          <execution>
            <id>executable</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <chmod perm="755">
                  <fileset dir="${dist.directory}/bin"/>
                </chmod>
              </target>
            </configuration>
          </execution>
          <!--
            The JVM learns nothing of a jar that is signed, and checks the signature at each start: a second of auto-tls. Bouncy
            Castle needs one only to be a provider of ciphers, which here it is not.
          -->
          <execution>
            <id>unsigned</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <macrodef name="unsign">
                  <attribute name="part"/>
                  <sequential>
                    <local name="library"/>
                    <property name="library" value="${dist.directory}/lib/@{part}-jdk18on-${bouncycastle.version}.jar"/>
                    <jar destfile="${library}.new">
                      <manifest>
                        <attribute name="Multi-Release" value="true"/>
                      </manifest>
                      <zipfileset src="${library}" excludes="META-INF/*.SF,META-INF/*.RSA"/>
                    </jar>
                    <move file="${library}.new" tofile="${library}"/>
                  </sequential>
                </macrodef>
                <unsign part="bcpkix"/>
                <unsign part="bcprov"/>
                <unsign part="bcutil"/>
              </target>
            </configuration>
          </execution>
          <!-- Halves the time of every start that follows, those of the integration tests too. What cannot be trained still runs. -->
          <execution>
            <id>training</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <skip>${training.skip}</skip>
              <target>
                <exec executable="${dist.directory}/bin/metastore" timeout="180000" output="${project.build.directory}/training.log">
                  <arg value="train"/>
                </exec>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <id>default</id>
            <configuration>
              <excludedGroups>${test.excludedGroups},faults</excludedGroups>
            </configuration>
          </execution>
          <!-- Members that are started again and again take both cores: no test that expects a prompt answer runs beside them. -->
          <execution>
            <id>faults</id>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <groups>faults</groups>
              <argLine>@{argLine} -ea -Xmx${test.itHeap} ${test.compiler} ${test.collector}</argLine>
              <systemPropertyVariables>
                <metastore.java.opts>${test.shortLived}</metastore.java.opts>
              </systemPropertyVariables>
              <summaryFile>${project.build.directory}/failsafe-reports/faults-summary.xml</summaryFile>
              <properties>
                <configurationParameters>
                  junit.jupiter.execution.parallel.enabled = true
                  junit.jupiter.execution.parallel.mode.default = same_thread
                  junit.jupiter.execution.parallel.mode.classes.default = concurrent
                  junit.jupiter.execution.parallel.config.strategy = fixed
                  junit.jupiter.execution.parallel.config.fixed.parallelism = 4
                  junit.jupiter.execution.parallel.config.fixed.max-pool-size = 4
                  junit.jupiter.testclass.order.default = org.junit.jupiter.api.ClassOrderer$OrderAnnotation
                </configurationParameters>
              </properties>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- With real binaries: a real etcd, etcdctl, and the packaged server as processes of their own. -->
    <profile>
      <id>compat</id>
      <properties>
        <test.excludedGroups>slow</test.excludedGroups>
        <test.itIncludes>**/*IT.java</test.itIncludes>
      </properties>
    </profile>
    <!-- And those that take minutes each. -->
    <profile>
      <id>slow</id>
      <activation>
        <property>
          <name>slow</name>
        </property>
      </activation>
      <properties>
        <test.excludedGroups>nothing</test.excludedGroups>
        <test.itIncludes>**/*IT.java</test.itIncludes>
        <test.compiler/>
      </properties>
    </profile>
    <!-- The fault tests at full length, in the place of the other integration tests. See docs/faults.md. -->
    <profile>
      <id>nightly</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <argLine>-ea -Xmx6g</argLine>
              <systemPropertyVariables>
                <metastore.java.opts>${test.shortLived}</metastore.java.opts>
              </systemPropertyVariables>
              <forkedProcessTimeoutInSeconds>10800</forkedProcessTimeoutInSeconds>
              <environmentVariables>
                <METASTORE_REQUIRE_FAULTS>1</METASTORE_REQUIRE_FAULTS>
              </environmentVariables>
            </configuration>
            <executions>
              <execution>
                <id>default</id>
                <phase>none</phase>
              </execution>
              <execution>
                <id>faults</id>
                <phase>none</phase>
              </execution>
              <execution>
                <id>three</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <test>FaultsIT</test>
                  <reportNameSuffix>three</reportNameSuffix>
                  <systemPropertyVariables>
                    <faults.minutes>120</faults.minutes>
                    <faults.rounds>24</faults.rounds>
                    <faults.clusters>3</faults.clusters>
                    <faults.report>${project.build.directory}/faults-three.md</faults.report>
                  </systemPropertyVariables>
                </configuration>
              </execution>
              <execution>
                <id>failpoints</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <test>FailpointsIT</test>
                  <reportNameSuffix>failpoints</reportNameSuffix>
                  <systemPropertyVariables>
                    <failpoints>all</failpoints>
                    <faults.clusters>3</faults.clusters>
                    <faults.clients>1</faults.clients>
                    <faults.eased>false</faults.eased>
                    <faults.report>${project.build.directory}/faults-failpoints.md</faults.report>
                  </systemPropertyVariables>
                </configuration>
              </execution>
              <execution>
                <id>five</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <test>FaultsIT</test>
                  <reportNameSuffix>five</reportNameSuffix>
                  <systemPropertyVariables>
                    <faults.members>5</faults.members>
                    <faults.minutes>120</faults.minutes>
                    <faults.rounds>2</faults.rounds>
                    <faults.clusters>2</faults.clusters>
                    <faults.report>${project.build.directory}/faults-five.md</faults.report>
                  </systemPropertyVariables>
                </configuration>
              </execution>
              <execution>
                <id>one</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <test>KillLoopIT,PowerCutIT,RandomDamageIT</test>
                  <reportNameSuffix>one</reportNameSuffix>
                  <systemPropertyVariables>
                    <kills>50</kills>
                    <cuts>20</cuts>
                    <damage.cases>200</damage.cases>
                  </systemPropertyVariables>
                </configuration>
              </execution>
              <execution>
                <id>mutants</id>
                <goals>
                  <goal>integration-test</goal>
                  <goal>verify</goal>
                </goals>
                <configuration>
                  <test>MutantsIT</test>
                  <reportNameSuffix>mutants</reportNameSuffix>
                  <systemPropertyVariables>
                    <mutants>all</mutants>
                  </systemPropertyVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
