import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.TimeWindows;

/**
 * bench/kafka_ysb.lua in Kafka Streams, exactly once. It writes messages "campaign,start_ms" with
 * the views so far to the topic APPLICATION-out, and ends when it has processed all of TOPIC.
 *
 * <p>Ysb BROKER TOPIC APPLICATION DATA ADS
 */
public class Ysb {
    // A task's time is the newest one that it has seen. In a backlog one partition runs ahead of
    // the others, so a grace period of 60 s would drop views.
    private static final Duration GRACE = Duration.ofHours(1);
    private static final long POLL_MS = 100;
    private static final long IDLE_MS = 1500; // longer than the commit interval
    private static final String TIME_FIELD = "\"event_time\": \"";
    private static final JsonFactory JSON = new JsonFactory();

    /** Kafka Streams asks for the time separately, so a search saves a second parse. */
    private static long timeOf(ConsumerRecord<Object, Object> message, long partitionTime) {
        String line = (String) message.value();
        int start = line.indexOf(TIME_FIELD) + TIME_FIELD.length();
        return Long.parseLong(line, start, line.indexOf('"', start), 10);
    }

    /** Returns null unless the event is a view of a known ad. */
    private static String campaignOf(String line, Map<String, String> campaigns) {
        String ad = null;
        try (JsonParser parser = JSON.createParser(line)) {
            parser.nextToken();
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String field = parser.currentName();
                parser.nextToken();
                if (field.equals("ad_id")) {
                    ad = parser.getText();
                } else if (field.equals("event_type")) {
                    return parser.getText().equals("view") ? campaigns.get(ad) : null;
                } else {
                    parser.skipChildren();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return null;
    }

    private static Topology topology(String from, String to, String ads) throws IOException {
        var campaigns = new HashMap<String, String>();
        Files.readAllLines(Path.of(ads)).stream().skip(1).map(line -> line.split(","))
            .forEach(fields -> campaigns.put(fields[0], fields[1]));
        var text = Serdes.String();
        var builder = new StreamsBuilder();
        builder.stream(from, Consumed.with(text, text).withTimestampExtractor(Ysb::timeOf))
            .map((key, line) -> KeyValue.pair(campaignOf(line, campaigns), ""))
            .filter((campaign, value) -> campaign != null)
            .groupByKey(Grouped.with(text, text))
            .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofSeconds(10), GRACE))
            .count(Materialized.with(text, Serdes.Long()))
            .toStream((window, views) -> window.key() + "," + window.window().start())
            .mapValues(String::valueOf)
            .to(to, Produced.with(text, text));
        return builder.build();
    }

    private static Properties settings(String broker, String application, String data) {
        var settings = new Properties();
        settings.put("application.id", application);
        settings.put("bootstrap.servers", broker);
        settings.put("state.dir", data);
        settings.put("processing.guarantee", "exactly_once_v2");
        settings.put("num.stream.threads", 2);
        settings.put("commit.interval.ms", 1000);
        settings.put("statestore.cache.max.bytes", 256L << 20); // merges the updates of a key
        settings.put("consumer.auto.offset.reset", "earliest");
        settings.put("consumer.max.poll.records", 10_000);
        settings.put("producer.linger.ms", 100);
        settings.put("producer.batch.size", 1 << 18);
        settings.put("producer.compression.type", "lz4");
        return settings;
    }

    private static long countProcessed(KafkaStreams streams) {
        return streams.metrics().entrySet().stream()
            .filter(metric -> metric.getKey().name().equals("process-total")
                && metric.getKey().group().equals("stream-thread-metrics"))
            .mapToLong(metric -> ((Number) metric.getValue().metricValue()).longValue())
            .sum();
    }

    /** Returns when the job has processed nothing for IDLE_MS. */
    private static void awaitIdle(KafkaStreams streams) throws InterruptedException {
        long processed = -1;
        for (long idleMs = 0; idleMs < IDLE_MS; idleMs += POLL_MS) {
            Thread.sleep(POLL_MS);
            if (streams.state() == KafkaStreams.State.ERROR) {
                throw new IllegalStateException("the job has failed");
            }
            long previous = processed;
            processed = countProcessed(streams);
            idleMs = processed == previous ? idleMs : 0;
        }
    }

    /** Whether the job has committed the end of each partition of its input. */
    private static boolean isAtEnd(Admin admin, String application, String topic) throws Exception {
        var latest = new HashMap<TopicPartition, OffsetSpec>();
        admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().forEach(
            info -> latest.put(new TopicPartition(topic, info.partition()), OffsetSpec.latest()));
        var offsets = admin.listConsumerGroupOffsets(application);
        var done = offsets.partitionsToOffsetAndMetadata().get();
        return admin.listOffsets(latest).all().get().entrySet().stream().allMatch(end -> {
            var position = done.get(end.getKey());
            return (position == null ? 0 : position.offset()) >= end.getValue().offset();
        });
    }

    public static void main(String[] arguments) throws Exception {
        String broker = arguments[0], topic = arguments[1], application = arguments[2];
        String data = arguments[3], ads = arguments[4];
        try (var admin = Admin.create(Map.of("bootstrap.servers", broker));
             var streams = new KafkaStreams(topology(topic, application + "-out", ads),
                 settings(broker, application, data))) {
            streams.start();
            do {
                awaitIdle(streams);
            } while (!isAtEnd(admin, application, topic));
        }
    }
}
