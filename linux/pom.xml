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

  <artifactId>mfsha-linux</artifactId>
  <name>mfsha-linux</name>
  <description>Linux bindings that use the Foreign Function and Memory API</description>

  <properties>
    <mfsha.coverage.lines>0.70</mfsha.coverage.lines>
    <mfsha.coverage.branches>0.51</mfsha.coverage.branches>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
