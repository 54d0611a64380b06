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
  <artifactId>mailraft-config</artifactId>
  <name>Mailraft: config</name>

  <dependencies>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-runtime</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.re2j</groupId>
      <artifactId>re2j</artifactId>
    </dependency>
    <dependency>
      <groupId>org.snakeyaml</groupId>
      <artifactId>snakeyaml-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mailraft</groupId>
      <artifactId>mailraft-harness</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

</project>
