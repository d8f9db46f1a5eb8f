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

  <artifactId>mfsha-cli</artifactId>
  <name>mfsha-cli</name>
  <description>The commands</description>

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
      <groupId>org.mfsha</groupId>
      <artifactId>mfsha-node</artifactId>
    </dependency>
    <!-- `mfsha run` loads the daemon as a service. The commands compile without it. -->
    <dependency>
      <groupId>org.mfsha</groupId>
      <artifactId>mfsha-agent</artifactId>
      <scope>runtime</scope>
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

  <profiles>
    <!-- Tests use the fixtures of the modules below them, which a build without tests does not have. -->
    <profile>
      <id>fixtures</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>org.mfsha</groupId>
          <artifactId>mfsha-node</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.mfsha</groupId>
          <artifactId>mfsha-agent</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
