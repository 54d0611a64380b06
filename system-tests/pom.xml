<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.mailraft</groupId>
    <artifactId>mailraft</artifactId>
    <version>0.2.0-SNAPSHOT</version>
  </parent>
  <artifactId>mailraft-system-tests</artifactId>
  <name>Mailraft: system-tests</name>

  <properties>
    <!-- The classes run in one process, so that they can share clusters. Some have large messages. -->
    <mailraft.tests.parallel>true</mailraft.tests.parallel>
    <mailraft.tests.heap>1536m</mailraft.tests.heap>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-api-proto</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-config</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-queue-raft</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-security</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-ops</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-torture</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.microsoft.playwright</groupId>
      <artifactId>playwright</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.deque.html.axe-core</groupId>
      <artifactId>playwright</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-harness</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <!-- Creates the empty directory of main classes. Without it, each build would compile the tests again. -->
    <resources>
      <resource>
        <directory>src</directory>
        <excludes>
          <exclude>**</exclude>
        </excludes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <mailraft.aot>${mailraft.tests.aot}</mailraft.aot>
            <mailraft.tests.nodeProcesses>true</mailraft.tests.nodeProcesses>
          </systemPropertyVariables>
          <environmentVariables>
            <!-- Ryuk would need an image from a registry. The tests remove their containers themselves. -->
            <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
            <!-- Inside of a container, Testcontainers would fetch an image to find the address of the engine. -->
            <TESTCONTAINERS_HOST_OVERRIDE>127.0.0.1</TESTCONTAINERS_HOST_OVERRIDE>
          </environmentVariables>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <skipIfEmpty>true</skipIfEmpty>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
