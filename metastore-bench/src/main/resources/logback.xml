<!-- For the member in the process of JMH or a test. Left to itself Logback prints every HTTP/2 frame, and that would be measured. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- A new JVM would warn of its first slow requests. -->
  <root level="error">
    <appender-ref ref="console"/>
  </root>
</configuration>
