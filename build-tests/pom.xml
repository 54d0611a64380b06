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
  <artifactId>mailraft-build-tests</artifactId>
  <name>Mailraft: build-tests</name>

  <properties>
    <mailraft.tests.parallel>true</mailraft.tests.parallel>
    <mailraft.formatter.apply>false</mailraft.formatter.apply>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-harness</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.google.googlejavaformat</groupId>
      <artifactId>google-java-format</artifactId>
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
          <!-- The formatter needs the same packages of the compiler as Error Prone. -->
          <argLine>"@${maven.multiModuleProjectDirectory}/.mvn/jvm.config"</argLine>
          <systemPropertyVariables>
            <mailraft.formatter.apply>${mailraft.formatter.apply}</mailraft.formatter.apply>
            <mailraft.formatter.version>${google-java-format.version}</mailraft.formatter.version>
          </systemPropertyVariables>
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

  <profiles>
    <!-- Formats all Java files. -->
    <profile>
      <id>format</id>
      <properties>
        <tier>lint</tier>
        <test>FormattingTest</test>
        <mailraft.formatter.apply>true</mailraft.formatter.apply>
      </properties>
    </profile>
  </profiles>
</project>
