<configuration>
  <!-- Log settings of a normal node, and in addition the leader of each term. -->
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{24} %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.ratis" level="WARN"/>
  <logger name="org.apache.ratis.server.RaftServer$Division" level="INFO"/>
  <logger name="com.linecorp.armeria" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="org.subethamail" level="WARN"/>
  <root level="INFO">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
