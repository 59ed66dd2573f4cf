import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.time.Duration;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.functions.windowing.ProcessWindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.util.Collector;

/** shapes/totals.lua with the DataStream API. */
public class Totals {
    private static final long HOUR_MS = 3_600_000;

    public static class Payment extends Rules.Timed {
        public String id, account;
        public long cents;

        @Override
        void read(String field, JsonParser parser) throws IOException {
            switch (field) {
                case "id" -> id = parser.getText();
                case "account" -> account = parser.getText();
                case "cents" -> cents = parser.getLongValue();
                default -> parser.skipChildren();
            }
        }
    }

    /** The state is the time of the payment that was given. A TTL would follow the clock. */
    static class First extends KeyedProcessFunction<String, Payment, Payment> {
        private transient ValueState<Long> given;

        @Override
        public void open(OpenContext context) {
            given = getRuntimeContext().getState(new ValueStateDescriptor<>("given", Types.LONG));
        }

        @Override
        public void processElement(Payment e, Context context, Collector<Payment> out)
            throws Exception {
            Long last = given.value();
            if (last == null || e.ts - last > HOUR_MS) {
                given.update(e.ts);
                context.timerService().registerEventTimeTimer(e.ts + HOUR_MS);
                e.id = null; // the next shuffle does not need it
                out.collect(e);
            }
        }

        @Override
        public void onTimer(long time, OnTimerContext context, Collector<Payment> out)
            throws Exception {
            if (given.value() + HOUR_MS == time) {
                given.clear();
            }
        }
    }

    static class Row extends ProcessWindowFunction<Payment, String, String, TimeWindow> {
        @Override
        public void process(String account, Context context, Iterable<Payment> sum,
                            Collector<String> out) {
            TimeWindow w = context.window();
            long cents = sum.iterator().next().cents;
            out.collect(Rules.windowRow(account, cents, w.getStart(), w.getEnd()));
        }
    }

    private static Payment add(Payment sum, Payment e) {
        sum.cents += e.cents;
        return sum;
    }

    static void build(StreamExecutionEnvironment flink, String input, String output) {
        Rules.records(flink, input + "/payments", 10, Payment.class, Payment::new)
            .keyBy(e -> e.id, Types.STRING).process(new First())
            .keyBy(e -> e.account, Types.STRING)
            .window(TumblingEventTimeWindows.of(Duration.ofMillis(HOUR_MS)))
            .reduce(Totals::add, new Row()).sinkTo(Jobs.files(output));
    }
}
