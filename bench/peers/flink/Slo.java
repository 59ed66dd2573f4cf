import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.functions.windowing.ProcessAllWindowFunction;
import org.apache.flink.streaming.api.functions.windowing.ProcessWindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.SlidingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.util.Collector;

/**
 * scripts/slo.lua with the DataStream API. Each shuffle carries only the fields that it needs. The
 * sliding windows get a sum for each minute, since Flink would add a request to 65 windows.
 */
public class Slo {
    private static final Duration MINUTE = Duration.ofMinutes(1), HOUR = Duration.ofHours(1);
    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");

    public static class Request {
        public String ip, url;
        public long time;
        public int status;
        public double took;
    }

    public static class Minute {
        public long end, requests, errors;
    }

    static class Parse implements MapFunction<String, Request> {
        private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("dd/MMM/yyyy:HH:mm:ss Z", Locale.ENGLISH);

        @Override
        public Request map(String line) {
            var r = new Request();
            int time = line.indexOf('[') + 1, timeEnd = line.indexOf(']', time);
            int url = line.indexOf(' ', timeEnd + 2) + 1, urlEnd = line.indexOf(' ', url);
            int status = line.indexOf('"', urlEnd) + 2;
            r.ip = line.substring(0, line.indexOf(' '));
            r.time = OffsetDateTime.parse(line.substring(time, timeEnd), TIME).toEpochSecond();
            r.time *= 1000;
            r.url = line.substring(url, urlEnd);
            r.status = Integer.parseInt(line, status, line.indexOf(' ', status), 10);
            r.took = Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
            return r;
        }
    }

    private static String routeOf(String url) {
        int query = url.indexOf('?');
        return NUMBERS.matcher(query < 0 ? url : url.substring(0, query)).replaceAll(":id");
    }

    static class Percentiles
        extends ProcessWindowFunction<Tuple2<String, Double>, String, String, TimeWindow> {
        @Override
        public void process(String route, Context context, Iterable<Tuple2<String, Double>> times,
                            Collector<String> out) {
            double[] all = new double[1024];
            int n = 0;
            for (var took : times) {
                all = n < all.length ? all : Arrays.copyOf(all, 2 * n);
                all[n++] = took.f1;
            }
            Arrays.sort(all, 0, n);
            String value = "{\"p50\":" + all[(n * 50 - 1) / 100] + ",\"p95\":"
                + all[(n * 95 - 1) / 100] + ",\"p99\":" + all[(n * 99 - 1) / 100] + "}";
            TimeWindow w = context.window();
            out.collect(Rules.windowRow(route, value, w.getStart(), w.getEnd()));
        }
    }

    /** Passes an address on when it first comes in an hour. Its key is the address. */
    static class FirstInHour extends KeyedProcessFunction<String, String, Long> {
        private transient MapState<Long, Boolean> hours;

        @Override
        public void open(OpenContext context) {
            hours = getRuntimeContext().getMapState(
                new MapStateDescriptor<>("hours", Types.LONG, Types.BOOLEAN));
        }

        @Override
        public void processElement(String ip, Context context, Collector<Long> out)
            throws Exception {
            long last = (context.timestamp() / HOUR.toMillis() + 1) * HOUR.toMillis() - 1;
            if (!hours.contains(last)) {
                hours.put(last, true);
                context.timerService().registerEventTimeTimer(last);
                out.collect(last);
            }
        }

        @Override
        public void onTimer(long time, OnTimerContext context, Collector<Long> out)
            throws Exception {
            hours.remove(time);
        }
    }

    static class Users extends ProcessAllWindowFunction<Long, String, TimeWindow> {
        @Override
        public void process(Context context, Iterable<Long> count, Collector<String> out) {
            TimeWindow w = context.window();
            out.collect(Rules.windowRow("all", count.iterator().next(), w.getStart(), w.getEnd()));
        }
    }

    static class Visits
        extends ProcessWindowFunction<Long, Tuple2<String, Long>, String, TimeWindow> {
        @Override
        public void process(String url, Context context, Iterable<Long> count,
                            Collector<Tuple2<String, Long>> out) {
            out.collect(Tuple2.of(url, count.iterator().next()));
        }
    }

    static class Top extends ProcessAllWindowFunction<Tuple2<String, Long>, String, TimeWindow> {
        @Override
        public void process(Context context, Iterable<Tuple2<String, Long>> visits,
                            Collector<String> out) {
            List<Tuple2<String, Long>> all = new ArrayList<>();
            visits.forEach(all::add);
            all.sort((a, b) -> Long.compare(b.f1, a.f1));
            String list = all.stream().limit(10)
                .map(url -> "{\"n\":" + url.f1 + ",\"url\":\"" + url.f0 + "\"}")
                .collect(Collectors.joining(",", "[", "]"));
            TimeWindow w = context.window();
            out.collect(Rules.windowRow("all", list, w.getStart(), w.getEnd()));
        }
    }

    static class Errors implements AggregateFunction<Tuple2<Long, Boolean>, Minute, Minute> {
        @Override
        public Minute createAccumulator() {
            return new Minute();
        }

        @Override
        public Minute add(Tuple2<Long, Boolean> request, Minute sum) {
            sum.end = (request.f0 / MINUTE.toMillis() + 1) * MINUTE.toMillis();
            sum.requests++;
            sum.errors += request.f1 ? 1 : 0;
            return sum;
        }

        @Override
        public Minute getResult(Minute sum) {
            return sum;
        }

        @Override
        public Minute merge(Minute one, Minute other) {
            one.requests += other.requests;
            one.errors += other.errors;
            return one;
        }
    }

    /** Gets the minutes of an hour, so it has both rates and needs no join. */
    static class Burn extends ProcessAllWindowFunction<Minute, String, TimeWindow> {
        private static double rate(Iterable<Minute> minutes, long after) {
            long requests = 0, errors = 0;
            for (Minute minute : minutes) {
                requests += minute.end > after ? minute.requests : 0;
                errors += minute.end > after ? minute.errors : 0;
            }
            return 1000.0 * errors / requests;
        }

        @Override
        public void process(Context context, Iterable<Minute> minutes, Collector<String> out) {
            long at = context.window().getEnd();
            double recent = rate(minutes, at - 5 * MINUTE.toMillis()), hour = rate(minutes, 0);
            if (!Double.isNaN(recent)) {
                out.collect("{\"at\":" + at + ",\"long\":" + hour + ",\"page\":"
                    + (Math.min(recent, hour) > 14.4) + ",\"short\":" + recent + "}");
            }
        }
    }

    static void build(StreamExecutionEnvironment flink, String input, String output) {
        var lines = Rules.lines(flink, input + "/logs");
        int readers = lines.getParallelism();
        DataStream<Request> requests = lines.map(new Parse()).setParallelism(readers)
            .assignTimestampsAndWatermarks(WatermarkStrategy
                .<Request>forBoundedOutOfOrderness(Duration.ofSeconds(10))
                .withTimestampAssigner((r, previous) -> r.time));
        requests.map(r -> Tuple2.of(routeOf(r.url), r.took)).setParallelism(readers)
            .returns(Types.TUPLE(Types.STRING, Types.DOUBLE))
            .keyBy(took -> took.f0, Types.STRING).window(TumblingEventTimeWindows.of(MINUTE))
            .process(new Percentiles()).sinkTo(Jobs.files(output + "/latency"));
        requests.map(r -> r.ip).setParallelism(readers)
            .keyBy(ip -> ip, Types.STRING).process(new FirstInHour())
            .windowAll(TumblingEventTimeWindows.of(HOUR))
            .aggregate(new Funnel.Count<Long>(), new Users()).sinkTo(Jobs.files(output + "/users"));
        requests.map(r -> r.url).setParallelism(readers)
            .keyBy(url -> url, Types.STRING).window(TumblingEventTimeWindows.of(HOUR))
            .aggregate(new Funnel.Count<String>(), new Visits())
            .windowAll(TumblingEventTimeWindows.of(HOUR))
            .process(new Top()).sinkTo(Jobs.files(output + "/top"));
        requests.map(r -> Tuple2.of(r.time, r.status >= 500)).setParallelism(readers)
            .returns(Types.TUPLE(Types.LONG, Types.BOOLEAN))
            .windowAll(TumblingEventTimeWindows.of(MINUTE)).aggregate(new Errors())
            .windowAll(SlidingEventTimeWindows.of(HOUR, MINUTE))
            .process(new Burn()).sinkTo(Jobs.files(output + "/burn"));
    }
}
