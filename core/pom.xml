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

  <artifactId>mfsha-core</artifactId>
  <name>mfsha-core</name>
  <description>Pure decision logic: which node becomes the leader, when, and at which log position</description>

  <properties>
    <mfsha.coverage.lines>0.97</mfsha.coverage.lines>
    <mfsha.coverage.branches>0.88</mfsha.coverage.branches>
    <!-- The exhaustive search and the simulation run long enough to benefit from both JIT compilers. -->
    <mfsha.test.argLine>--enable-native-access=ALL-UNNAMED -Xmx512m</mfsha.test.argLine>
    <forkCount>2</forkCount>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
