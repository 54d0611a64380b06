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
  <artifactId>mailraft-torture</artifactId>
  <name>Mailraft: torture</name>

  <properties>
    <!-- The tests mostly wait for processes. -->
    <mailraft.tests.parallel>true</mailraft.tests.parallel>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-api-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-api-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-demo</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-testkit</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-harness</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
