import com.sun.management.OperatingSystemMXBean;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.BulkWriter;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.file.sink.FileSink;
import org.apache.flink.connector.file.src.FileSource;
import org.apache.flink.connector.file.src.FileSourceSplit;
import org.apache.flink.connector.file.src.assigners.FileSplitAssigner;
import org.apache.flink.connector.file.src.reader.TextLineInputFormat;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.datastream.DataStreamSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.bucketassigners.*;

/** What the Flink jobs share: the settings, an ordered file source, an exactly-once file sink. */
final class Jobs {
    private static final List<String> ADDRESSES = List.of("rest.address", "rest.bind-address",
        "jobmanager.rpc.address", "jobmanager.bind-host", "taskmanager.host",
        "taskmanager.bind-host");

    private Jobs() {}

    /** A cluster inside this JVM, which listens on loopback only. */
    static Configuration settings(String dataFolder) {
        var settings = new Configuration();
        ADDRESSES.forEach(name -> settings.setString(name, "127.0.0.1"));
        settings.setString("execution.runtime-mode", "STREAMING");
        settings.setString("execution.checkpointing.interval", "1 s");
        settings.setString("execution.checkpointing.mode", "EXACTLY_ONCE");
        settings.setString("execution.checkpointing.dir", "file://" + dataFolder);
        settings.setString("state.backend.type", "hashmap"); // faster than RocksDB
        settings.setString("restart-strategy.type", "none"); // a job that fails must end
        settings.setString("pipeline.object-reuse", "true");
        settings.setString("parallelism.default", "2");
        settings.setString("taskmanager.memory.managed.size", "2g");
        settings.setString("taskmanager.memory.network.min", "256m");
        settings.setString("taskmanager.memory.network.max", "256m");
        settings.setString("table.local-time-zone", "UTC");
        return settings;
    }

    /** Lets SQL aggregate several rows before it touches the state. */
    static void enableMiniBatches(Configuration settings, String latency, int rows) {
        settings.setString("table.exec.mini-batch.enabled", "true");
        settings.setString("table.exec.mini-batch.allow-latency", latency);
        settings.setString("table.exec.mini-batch.size", String.valueOf(rows));
    }

    /**
     * Hands out files in the order of their names. Flink's own assigners promise no order, so most
     * events would be dropped as late.
     */
    static class InOrder implements FileSplitAssigner {
        private final PriorityQueue<FileSourceSplit> splits = new PriorityQueue<>(
            Comparator.comparing((FileSourceSplit split) -> split.path().toString())
                .thenComparing(FileSourceSplit::offset));

        InOrder(Collection<FileSourceSplit> first) {
            splits.addAll(first);
        }

        @Override
        public Optional<FileSourceSplit> getNext(String host) {
            return Optional.ofNullable(splits.poll());
        }

        @Override
        public void addSplits(Collection<FileSourceSplit> more) {
            splits.addAll(more);
        }

        @Override
        public Collection<FileSourceSplit> remainingSplits() {
            return new ArrayList<>(splits);
        }
    }

    static DataStreamSource<String> lines(StreamExecutionEnvironment flink, String folder) {
        var source = FileSource.forRecordStreamFormat(new TextLineInputFormat(), new Path(folder))
            .setSplitAssigner(InOrder::new)
            .build();
        return flink.fromSource(source, WatermarkStrategy.noWatermarks(), "lines");
    }

    /** Flink's local files have no buffer, so forRowFormat makes two system calls for a row. */
    static class Lines implements BulkWriter<String> {
        private final OutputStream out;

        Lines(OutputStream file) {
            out = new BufferedOutputStream(file, 1 << 16);
        }

        @Override
        public void addElement(String row) throws IOException {
            out.write(row.getBytes(StandardCharsets.UTF_8));
            out.write('\n');
        }

        @Override
        public void flush() throws IOException {
            out.flush();
        }

        @Override
        public void finish() throws IOException {
            flush();
        }
    }

    /** Each checkpoint ends a file. The default assigner would format a date for each row. */
    static FileSink<String> files(String folder) {
        return FileSink.<String>forBulkFormat(new Path(folder), Lines::new)
            .withBucketAssigner(new BasePathBucketAssigner<>())
            .build();
    }

    interface Job {
        void run(String output) throws Exception;
    }

    /**
     * Runs a job once for each line of standard input, which names a folder for its rows. After
     * each run it prints the CPU seconds that the run took.
     */
    static void serve(Job job) throws Exception {
        var system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        var requests = new BufferedReader(new InputStreamReader(System.in));
        for (String output; (output = requests.readLine()) != null;) {
            long start = system.getProcessCpuTime();
            job.run(output);
            System.out.println((system.getProcessCpuTime() - start) / 1e9);
        }
    }

    /** Reads a CSV file that has a header and two columns. */
    static Map<String, String> readTable(String path) throws IOException {
        var table = new HashMap<String, String>();
        Files.readAllLines(Paths.get(path)).stream().skip(1).map(line -> line.split(",", 2))
            .forEach(fields -> table.put(fields[0], fields[1]));
        return table;
    }
}
