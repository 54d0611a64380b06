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
  <artifactId>mailraft-patched-ratis</artifactId>
  <name>Mailraft: patched-ratis</name>
  <!-- The SBOM contains this text. -->
  <description>ratis-server and ratis-grpc of Apache Ratis ${ratis.version}, changed by the patches in META-INF/patches of this jar.</description>

  <properties>
    <ratis.published>${project.build.directory}/published</ratis.published>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-server-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-metrics-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <!-- These sources are not ours. The profile "lint" does not check them, and needs no classes of its own. -->
    <directory>${project.basedir}/target</directory>
    <sourceDirectory>${project.build.directory}/generated-sources/ratis</sourceDirectory>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <resource>
        <directory>src/main/patches</directory>
        <targetPath>META-INF/patches</targetPath>
      </resource>
      <resource>
        <directory>${ratis.published}/resources</directory>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <configuration>
          <artifactItems>
            <artifactItem>
              <groupId>org.apache.ratis</groupId>
              <artifactId>ratis-server</artifactId>
              <version>${ratis.version}</version>
              <classifier>sources</classifier>
              <includes>META-INF/LICENSE,META-INF/NOTICE,ratis-version.properties</includes>
            </artifactItem>
            <artifactItem>
              <groupId>org.apache.ratis</groupId>
              <artifactId>ratis-grpc</artifactId>
              <version>${ratis.version}</version>
              <classifier>sources</classifier>
              <includes>META-INF/NOTICE</includes>
              <fileMappers>
                <fileMapper implementation="org.codehaus.plexus.components.io.filemappers.MergeFileMapper">
                  <targetName>META-INF/NOTICE-GRPC</targetName>
                </fileMapper>
              </fileMappers>
            </artifactItem>
          </artifactItems>
        </configuration>
        <executions>
          <execution>
            <id>sources</id>
            <phase>initialize</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <outputDirectory>${ratis.published}</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <id>notices</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>unpack</goal>
            </goals>
            <configuration>
              <outputDirectory>${ratis.published}/resources</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>${exec-plugin.version}</version>
        <executions>
          <execution>
            <id>patch</id>
            <phase>generate-sources</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>src/main/build/PatchMain.java</argument>
                <argument>${ratis.published}</argument>
                <argument>src/main/patches</argument>
                <argument>${project.build.sourceDirectory}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <showWarnings>false</showWarnings>
          <annotationProcessorPaths combine.self="override" />
          <compilerArgs combine.self="override">
            <arg>-proc:none</arg>
          </compilerArgs>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
