<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{24} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Ratis tells every heartbeat and election in detail; what an operator needs is told by us. -->
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- It logs each faulty stream of any caller of the Raft port, with a stack trace. -->
  <logger name="org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler" level="ERROR"/>
  <logger name="com.linecorp.armeria" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="org.subethamail" level="WARN"/>
  <!-- It warns of each faulty or unrequested answer of a name server. -->
  <logger name="org.xbill.DNS" level="ERROR"/>
  <!-- It logs each invalid signature as an error. The replies of deferred mail name the domain. -->
  <logger name="org.xbill.DNS.dnssec" level="OFF"/>
  <root level="INFO">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
