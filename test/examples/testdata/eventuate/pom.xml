<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>3.5.16</version></parent>
  <groupId>io.relayfleet</groupId>
  <artifactId>eventuate</artifactId>
  <version>1</version>
  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-jdbc</artifactId></dependency>
    <dependency><groupId>io.eventuate.tram.core</groupId><artifactId>eventuate-tram-spring-producer-jdbc</artifactId><version>0.36.0.RELEASE</version></dependency>
    <!-- This has the SQL of the table, which the application runs without Flyway. -->
    <dependency>
      <groupId>io.eventuate.common</groupId><artifactId>eventuate-common-flyway</artifactId><version>0.20.0.RELEASE</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId></dependency>
  </dependencies>
</project>
