<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.mfsha</groupId>
    <artifactId>mfsha</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>mfsha-agent</artifactId>
  <name>mfsha-agent</name>
  <description>The agent and its command-line interface</description>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- The template from which `mfsha init` generates the configuration file. -->
      <resource>
        <directory>../packaging</directory>
        <includes>
          <include>mfsha.cfg.dist</include>
        </includes>
        <targetPath>org/mfsha/agent/config</targetPath>
      </resource>
    </resources>
  </build>

  <properties>
    <mfsha.coverage.lines>0.71</mfsha.coverage.lines>
    <mfsha.coverage.branches>0.64</mfsha.coverage.branches>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.mfsha</groupId>
      <artifactId>mfsha-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.mfsha</groupId>
      <artifactId>mfsha-moosefs</artifactId>
    </dependency>
    <dependency>
      <groupId>org.mfsha</groupId>
      <artifactId>mfsha-linux</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>tools.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-cbor</artifactId>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
