<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <filter class="ch.qos.logback.classic.filter.ThresholdFilter">
      <level>ERROR</level>
    </filter>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %level [%thread] %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <appender name="secrets" class="io.metastore.embedded.SecretScanner"/>
  <logger name="io.metastore" level="TRACE">
    <appender-ref ref="secrets"/>
  </logger>
  <logger name="com.alipay" level="OFF"/>
  <root level="ERROR">
    <appender-ref ref="console"/>
  </root>
</configuration>
