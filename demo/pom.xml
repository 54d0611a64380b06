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
  <artifactId>mailraft-demo</artifactId>
  <name>Mailraft: demo</name>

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
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>dnsjava</groupId>
      <artifactId>dnsjava</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-harness</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

</project>
