import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadFeature;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.functions.RuntimeContext;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.util.function.SerializableSupplier;

/**
 * Runs one of the ordinary jobs as often as it is asked to (Jobs.serve), and has what they share.
 * Their rows have the form of tidemill's.
 *
 * <p>Rules JOB INPUT DATA
 */
public class Rules {
    /** What a line of JSON becomes. Its subclasses are POJOs, which Flink's serializer carries. */
    public abstract static class Timed {
        public long ts;

        /** Takes a field other than the time. The parser is at its value. */
        abstract void read(String field, JsonParser parser) throws IOException;
    }

    /** A payment, a click or a price. */
    public static class Event extends Timed {
        public long id;
        public String key, kind, product;
        public double amount, lat, lon;

        @Override
        void read(String field, JsonParser parser) throws IOException {
            switch (field) {
                case "id" -> id = parser.getLongValue();
                case "card", "user" -> key = parser.getText();
                case "kind" -> kind = parser.getText();
                case "product" -> product = parser.getText();
                case "amount", "price" -> amount = parser.getDoubleValue();
                case "lat" -> lat = parser.getDoubleValue();
                case "lon" -> lon = parser.getDoubleValue();
                default -> parser.skipChildren();
            }
        }
    }

    /** Moves the parser to the value of an object's next field. Returns its name, or null. */
    static String nextField(JsonParser parser) throws IOException {
        String field = parser.nextFieldName();
        if (field != null) {
            parser.nextToken();
        }
        return field;
    }

    static JsonFactory json() {
        return JsonFactory.builder().enable(StreamReadFeature.USE_FAST_DOUBLE_PARSER).build();
    }

    static class Parse<T extends Timed> extends RichMapFunction<String, T> {
        private final SerializableSupplier<T> empty;
        private transient JsonFactory json;

        Parse(SerializableSupplier<T> empty) {
            this.empty = empty;
        }

        @Override
        public void open(OpenContext context) {
            json = json();
        }

        @Override
        public T map(String line) throws IOException {
            T e = empty.get();
            try (JsonParser parser = json.createParser(line)) {
                parser.nextToken();
                for (String field; (field = nextField(parser)) != null;) {
                    if (field.equals("ts")) {
                        e.ts = parser.getLongValue();
                    } else {
                        e.read(field, parser);
                    }
                }
            }
            return e;
        }
    }

    /** The records of a key that wait for the watermark. Those of 5 s share a timer. */
    static class Held<T extends Timed> {
        static final long STEP_MS = 5_000;
        private final ListState<T> state;

        Held(RuntimeContext context, String name, Class<T> type) {
            state = context.getListState(new ListStateDescriptor<>(name, type));
        }

        /** Returns the time of the record's timer. */
        long add(T e) throws Exception {
            state.add(e);
            return e.ts - e.ts % STEP_MS + STEP_MS - 1;
        }

        boolean isEmpty() throws Exception {
            return !state.get().iterator().hasNext();
        }

        /** Takes the records up to a time, in their order. */
        List<T> takeUntil(long time) throws Exception {
            List<T> due = new ArrayList<>(), rest = new ArrayList<>();
            for (T e : state.get()) {
                (e.ts <= time ? due : rest).add(e);
            }
            if (!due.isEmpty()) {
                state.update(rest);
            }
            due.sort(Comparator.comparingLong(e -> e.ts));
            return due;
        }
    }

    /**
     * A single file gets one reader. The steps that follow should have as many threads as there
     * are readers, which spares a shuffle.
     */
    static DataStream<String> lines(StreamExecutionEnvironment flink, String folder) {
        int readers = Math.min(new File(folder).list().length, flink.getParallelism());
        return Jobs.lines(flink, folder).setParallelism(readers);
    }

    static <T extends Timed> DataStream<T> records(StreamExecutionEnvironment flink, String folder,
        int delayS, Class<T> type, SerializableSupplier<T> empty) {
        var lines = lines(flink, folder);
        return lines.map(new Parse<>(empty), Types.POJO(type))
            .setParallelism(lines.getParallelism())
            .assignTimestampsAndWatermarks(WatermarkStrategy
                .<T>forBoundedOutOfOrderness(Duration.ofSeconds(delayS))
                .withTimestampAssigner((e, previous) -> e.ts));
    }

    static DataStream<Event> events(StreamExecutionEnvironment flink, String folder, int delayS) {
        return records(flink, folder, delayS, Event.class, Event::new);
    }

    static double km(double latA, double lonA, double latB, double lonB) {
        double y = Math.sin(Math.toRadians(latB - latA) / 2);
        double x = Math.sin(Math.toRadians(lonB - lonA) / 2);
        double narrowing = Math.cos(Math.toRadians(latA)) * Math.cos(Math.toRadians(latB));
        return 12742 * Math.asin(Math.sqrt(y * y + narrowing * x * x));
    }

    /** The row of a window's result. `value` is JSON. */
    static String windowRow(String key, Object value, long start, long end) {
        return "[\"" + key + "\"," + value + ",{\"start_ms\":" + start + ",\"end_ms\":" + end
            + "}]";
    }

    public static void main(String[] arguments) throws Exception {
        String job = arguments[0], input = arguments[1], data = arguments[2];
        Jobs.serve(output -> {
            var flink = StreamExecutionEnvironment.getExecutionEnvironment(Jobs.settings(data));
            switch (job) {
                case "fraud" -> Fraud.build(flink, input, output);
                case "funnel" -> Funnel.build(flink, input, output);
                case "slo" -> Slo.build(flink, input, output);
                case "traces" -> Traces.build(flink, input, output);
                case "trips" -> Trips.build(flink, input, output);
                case "totals" -> Totals.build(flink, input, output);
                case "scrub" -> Scrub.build(flink, input, output);
                case "clicks" -> Clicks.build(flink, input, output);
                default -> throw new IllegalArgumentException("unknown job: " + job);
            }
            flink.execute(job);
        });
    }
}
