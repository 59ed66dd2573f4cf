import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.co.KeyedCoProcessFunction;
import org.apache.flink.util.Collector;

/**
 * shapes/clicks.lua with the DataStream API. Flink's intervalJoin would keep a map and a list for
 * each record. This join uses that an impression's id comes only once.
 */
public class Clicks
    extends KeyedCoProcessFunction<String, Clicks.Impression, Clicks.Click, String> {
    private static final long WITHIN_MS = 10 * 60_000;

    public static class Impression extends Rules.Timed {
        public String id, campaign;
        public int bid;

        @Override
        void read(String field, JsonParser parser) throws IOException {
            switch (field) {
                case "id" -> id = parser.getText();
                case "campaign" -> campaign = parser.getText();
                case "bid" -> bid = parser.getIntValue();
                default -> parser.skipChildren();
            }
        }
    }

    public static class Click extends Rules.Timed {
        public String impression, user;

        @Override
        void read(String field, JsonParser parser) throws IOException {
            switch (field) {
                case "impression" -> impression = parser.getText();
                case "user" -> user = parser.getText();
                default -> parser.skipChildren();
            }
        }
    }

    private transient ValueState<Impression> shown;
    private transient Rules.Held<Click> early; // clicks that were read before their impression

    @Override
    public void open(OpenContext context) {
        shown = getRuntimeContext().getState(new ValueStateDescriptor<>("shown", Impression.class));
        early = new Rules.Held<>(getRuntimeContext(), "early", Click.class);
    }

    @Override
    public void processElement1(Impression e, Context context, Collector<String> out)
        throws Exception {
        shown.update(e);
        context.timerService().registerEventTimeTimer(e.ts + WITHIN_MS);
        for (Click click : early.takeUntil(Long.MAX_VALUE)) {
            join(e, click, out);
        }
    }

    @Override
    public void processElement2(Click click, Context context, Collector<String> out)
        throws Exception {
        Impression e = shown.value();
        if (e != null) {
            join(e, click, out);
        } else {
            early.add(click);
            context.timerService().registerEventTimeTimer(click.ts + WITHIN_MS);
        }
    }

    @Override
    public void onTimer(long time, OnTimerContext context, Collector<String> out) throws Exception {
        Impression e = shown.value();
        if (e == null) {
            early.takeUntil(time - WITHIN_MS);
        } else if (e.ts + WITHIN_MS == time) {
            shown.clear();
        }
    }

    private static void join(Impression e, Click click, Collector<String> out) {
        long afterMs = click.ts - e.ts;
        if (Math.abs(afterMs) <= WITHIN_MS) {
            out.collect("{\"after_ms\":" + afterMs + ",\"bid\":" + e.bid + ",\"campaign\":\""
                + e.campaign + "\",\"impression\":\"" + e.id + "\",\"user\":\"" + click.user
                + "\"}");
        }
    }

    static void build(StreamExecutionEnvironment flink, String input, String output) {
        var impressions =
            Rules.records(flink, input + "/impressions", 10, Impression.class, Impression::new);
        var clicks = Rules.records(flink, input + "/clicks", 10, Click.class, Click::new);
        impressions.keyBy(e -> e.id, Types.STRING)
            .connect(clicks.keyBy(e -> e.impression, Types.STRING)).process(new Clicks())
            .sinkTo(Jobs.files(output));
    }
}
