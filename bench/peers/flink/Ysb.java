import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichFlatMapFunction;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.windowing.ProcessWindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.util.Collector;

/**
 * scripts/ads.lua with the DataStream API. It writes lines "campaign,start_ms,views".
 *
 * <p>Ysb INPUT OUTPUT DATA ADS
 */
public class Ysb {
    /** Gives the campaign and the time of each view. It stops at the last field that it needs. */
    static class Parse extends RichFlatMapFunction<String, Tuple2<String, Long>> {
        private final String adsPath;
        private final Tuple2<String, Long> view = Tuple2.of("", 0L);
        private transient Map<String, String> campaigns;
        private transient JsonFactory json;

        Parse(String adsPath) {
            this.adsPath = adsPath;
        }

        @Override
        public void open(OpenContext context) throws IOException {
            campaigns = Jobs.readTable(adsPath);
            json = new JsonFactory();
        }

        @Override
        public void flatMap(String line, Collector<Tuple2<String, Long>> out) throws IOException {
            String ad = null;
            try (JsonParser parser = json.createParser(line)) {
                parser.nextToken();
                while (parser.nextToken() == JsonToken.FIELD_NAME) {
                    String field = parser.currentName();
                    parser.nextToken();
                    switch (field) {
                        case "ad_id" -> ad = parser.getText();
                        case "event_type" -> {
                            if (!parser.getText().equals("view")) {
                                return;
                            }
                        }
                        case "event_time" -> {
                            view.f0 = campaigns.get(ad);
                            view.f1 = Long.parseLong(parser.getText());
                            if (view.f0 != null) {
                                out.collect(view);
                            }
                            return;
                        }
                        default -> parser.skipChildren();
                    }
                }
            }
        }
    }

    static class Count implements AggregateFunction<Tuple2<String, Long>, Long, Long> {
        @Override
        public Long createAccumulator() {
            return 0L;
        }

        @Override
        public Long add(Tuple2<String, Long> view, Long count) {
            return count + 1;
        }

        @Override
        public Long getResult(Long count) {
            return count;
        }

        @Override
        public Long merge(Long one, Long other) {
            return one + other;
        }
    }

    static class Format extends ProcessWindowFunction<Long, String, String, TimeWindow> {
        @Override
        public void process(String campaign, Context context, Iterable<Long> count,
                            Collector<String> out) {
            long start = context.window().getStart();
            out.collect(campaign + "," + start + "," + count.iterator().next());
        }
    }

    public static void main(String[] arguments) throws Exception {
        String input = arguments[0], output = arguments[1], data = arguments[2], ads = arguments[3];
        var flink = StreamExecutionEnvironment.getExecutionEnvironment(Jobs.settings(data));
        var watermarks = WatermarkStrategy
            .<Tuple2<String, Long>>forBoundedOutOfOrderness(Duration.ofSeconds(60))
            .withTimestampAssigner((view, previous) -> view.f1);
        Jobs.lines(flink, input)
            .flatMap(new Parse(ads)).returns(Types.TUPLE(Types.STRING, Types.LONG))
            .assignTimestampsAndWatermarks(watermarks)
            .keyBy(view -> view.f0, Types.STRING)
            .window(TumblingEventTimeWindows.of(Duration.ofSeconds(10)))
            .aggregate(new Count(), new Format())
            .sinkTo(Jobs.files(output));
        flink.execute("ysb");
    }
}
