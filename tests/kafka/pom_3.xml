<!-- Kafka 3, for tests that kill the broker (see broker.py), and for SCRAM: Debian 12's librdkafka
     cannot use that with Kafka 4. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>tidemill</groupId>
  <artifactId>kafka-3</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>3.9.1</version>
    </dependency>
  </dependencies>
</project>
