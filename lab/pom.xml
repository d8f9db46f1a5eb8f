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

  <artifactId>mfsha-lab</artifactId>
  <name>mfsha-lab</name>
  <description>Complete MooseFS clusters on one machine, for interactive use and for tests</description>

  <properties>
    <mfsha.coverage.lines>0.49</mfsha.coverage.lines>
    <mfsha.coverage.branches>0.43</mfsha.coverage.branches>
    <!-- One cluster uses most of one CPU. -->
    <forkCount>2</forkCount>
    <!-- The lab is not shipped, and it passes results around as untyped maps. -->
    <mfsha.nullaway>-Xep:NullAway:OFF</mfsha.nullaway>
    <!-- Runs the suite shortpause first, whose classes are the slowest, so no fork is idle for long at the end. -->
    <surefire.runOrder>reversealphabetical</surefire.runOrder>
  </properties>

  <dependencies>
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
  </dependencies>
</project>
