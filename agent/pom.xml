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
  <description>The daemon</description>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- The manual to which the status page links. -->
      <resource>
        <directory>..</directory>
        <includes>
          <include>*.md</include>
          <include>native/README.md</include>
          <include>docs/**/*.md</include>
          <include>docs/**/*.png</include>
          <include>docs/**/*.svg</include>
        </includes>
        <targetPath>org/mfsha/agent/monitoring/http/manual</targetPath>
      </resource>
    </resources>
  </build>

  <properties>
    <mfsha.coverage.lines>0.79</mfsha.coverage.lines>
    <mfsha.coverage.branches>0.68</mfsha.coverage.branches>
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
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.commonmark</groupId>
      <artifactId>commonmark-ext-gfm-tables</artifactId>
    </dependency>
    <dependency>
      <groupId>org.commonmark</groupId>
      <artifactId>commonmark-ext-heading-anchor</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-http</artifactId>
    </dependency>
    <dependency>
      <groupId>tools.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-cbor</artifactId>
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
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>test-jar</goal>
                </goals>
                <configuration>
                  <outputDirectory>${project.build.directory}/fixtures</outputDirectory>
                  <includes>
                    <include>org/**</include>
                  </includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
