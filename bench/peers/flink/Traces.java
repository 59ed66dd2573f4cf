import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.windowing.ProcessWindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.EventTimeSessionWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.util.Collector;

/** shapes/traces.lua with the DataStream API. */
public class Traces {
    /** Only what the summary needs goes through the shuffle. */
    public static class Span extends Rules.Timed {
        public String trace, service;
        public long durationUs;
        public boolean hasFailed;

        @Override
        void read(String field, JsonParser parser) throws IOException {
            switch (field) {
                case "trace_id" -> trace = parser.getText();
                case "duration_us" -> durationUs = parser.getLongValue();
                case "resource" -> readResource(parser);
                case "attributes" -> readAttributes(parser);
                default -> parser.skipChildren();
            }
        }

        private void readResource(JsonParser parser) throws IOException {
            for (String field; (field = Rules.nextField(parser)) != null;) {
                if (field.equals("service")) {
                    service = parser.getText();
                }
                parser.skipChildren();
            }
        }

        private void readAttributes(JsonParser parser) throws IOException {
            while (parser.nextToken() == JsonToken.START_OBJECT) {
                boolean isStatus = false;
                long value = 0;
                for (String field; (field = Rules.nextField(parser)) != null;) {
                    if (field.equals("key")) {
                        isStatus = parser.getText().equals("http.status_code");
                    } else if (field.equals("value") && parser.currentToken().isNumeric()) {
                        value = parser.getLongValue();
                    }
                    parser.skipChildren();
                }
                hasFailed |= isStatus && value >= 500;
            }
        }
    }

    public static class Summary {
        public long spans, errors, slowestUs;
        public String[] services = {}; // few, so a set would be slower

        void addService(String service) {
            for (String known : services) {
                if (known.equals(service)) {
                    return;
                }
            }
            services = Arrays.copyOf(services, services.length + 1);
            services[services.length - 1] = service;
        }
    }

    static class Summarize implements AggregateFunction<Span, Summary, Summary> {
        @Override
        public Summary createAccumulator() {
            return new Summary();
        }

        @Override
        public Summary add(Span span, Summary s) {
            s.spans++;
            s.errors += span.hasFailed ? 1 : 0;
            s.slowestUs = Math.max(s.slowestUs, span.durationUs);
            s.addService(span.service);
            return s;
        }

        @Override
        public Summary getResult(Summary s) {
            return s;
        }

        @Override
        public Summary merge(Summary s, Summary other) {
            s.spans += other.spans;
            s.errors += other.errors;
            s.slowestUs = Math.max(s.slowestUs, other.slowestUs);
            Arrays.stream(other.services).forEach(s::addService);
            return s;
        }
    }

    static class Row extends ProcessWindowFunction<Summary, String, String, TimeWindow> {
        @Override
        public void process(String trace, Context context, Iterable<Summary> one,
                            Collector<String> out) {
            Summary s = one.iterator().next();
            String value = "{\"errors\":" + s.errors + ",\"services\":" + s.services.length
                + ",\"slowest_us\":" + s.slowestUs + ",\"spans\":" + s.spans + "}";
            TimeWindow w = context.window();
            out.collect(Rules.windowRow(trace, value, w.getStart(), w.getEnd()));
        }
    }

    static void build(StreamExecutionEnvironment flink, String input, String output) {
        Rules.records(flink, input + "/spans", 10, Span.class, Span::new)
            .keyBy(e -> e.trace, Types.STRING)
            .window(EventTimeSessionWindows.withGap(Duration.ofSeconds(30)))
            .aggregate(new Summarize(), new Row()).sinkTo(Jobs.files(output));
    }
}
