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

  <artifactId>mfsha-moosefs</artifactId>
  <name>mfsha-moosefs</name>
  <description>MooseFS's wire protocol and metadata files</description>

  <properties>
    <mfsha.coverage.lines>0.91</mfsha.coverage.lines>
    <mfsha.coverage.branches>0.83</mfsha.coverage.branches>
  </properties>
</project>
