import java.time.Duration;
import java.util.List;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.functions.co.KeyedCoProcessFunction;
import org.apache.flink.streaming.api.functions.windowing.ProcessWindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.EventTimeSessionWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.util.Collector;

/** scripts/funnel.lua with the DataStream API. */
public class Funnel {
    private static final long WITHIN_MS = 30 * 60_000;

    /** Gives the clicks on a product in the order of time, each with the price of its time. */
    static class Priced
        extends KeyedCoProcessFunction<String, Rules.Event, Rules.Event, Rules.Event> {
        private transient Rules.Held<Rules.Event> clicks, prices;
        private transient ValueState<Double> price;

        @Override
        public void open(OpenContext context) {
            clicks = new Rules.Held<>(getRuntimeContext(), "clicks", Rules.Event.class);
            prices = new Rules.Held<>(getRuntimeContext(), "prices", Rules.Event.class);
            price = getRuntimeContext().getState(new ValueStateDescriptor<>("price", Types.DOUBLE));
        }

        @Override
        public void processElement1(Rules.Event e, Context context, Collector<Rules.Event> out)
            throws Exception {
            context.timerService().registerEventTimeTimer(clicks.add(e));
        }

        @Override
        public void processElement2(Rules.Event e, Context context, Collector<Rules.Event> out)
            throws Exception {
            context.timerService().registerEventTimeTimer(prices.add(e));
        }

        @Override
        public void onTimer(long time, OnTimerContext context, Collector<Rules.Event> out)
            throws Exception {
            List<Rules.Event> changes = prices.takeUntil(time);
            int next = 0;
            for (Rules.Event e : clicks.takeUntil(time)) {
                while (next < changes.size() && changes.get(next).ts <= e.ts) {
                    price.update(changes.get(next++).amount);
                }
                e.amount = price.value();
                out.collect(e);
            }
            if (next < changes.size()) {
                price.update(changes.get(changes.size() - 1).amount);
            }
        }
    }

    /** The state is the view that began the funnel. Its kind becomes "cart". */
    static class Steps extends KeyedProcessFunction<String, Rules.Event, String> {
        private transient ValueState<Rules.Event> state;

        @Override
        public void open(OpenContext context) {
            state = getRuntimeContext().getState(
                new ValueStateDescriptor<>("view", Rules.Event.class));
        }

        @Override
        public void processElement(Rules.Event e, Context context, Collector<String> out)
            throws Exception {
            Rules.Event view = state.value();
            if (view != null && e.ts > view.ts + WITHIN_MS) {
                timeOut(view, out);
                view = null;
            }
            if (view == null && e.kind.equals("view")) {
                view = new Rules.Event(); // Flink uses `e` again
                view.key = e.key;
                view.product = e.product;
                view.ts = e.ts;
                view.amount = e.amount;
                view.kind = "view";
                state.update(view);
                context.timerService().registerEventTimeTimer(timerOf(view));
            } else if (view != null && e.kind.equals("cart")) {
                view.kind = "cart";
                view.amount = e.amount;
                state.update(view);
            } else if (view != null && view.kind.equals("cart") && e.kind.equals("purchase")) {
                end(view, e.amount, "bought", out);
            }
        }

        @Override
        public void onTimer(long time, OnTimerContext context, Collector<String> out)
            throws Exception {
            Rules.Event view = state.value();
            if (view != null && time == timerOf(view)) {
                timeOut(view, out);
            }
        }

        private static long timerOf(Rules.Event view) {
            return view.ts + WITHIN_MS + Rules.Held.STEP_MS;
        }

        private void timeOut(Rules.Event view, Collector<String> out) {
            end(view, view.amount, view.kind.equals("cart") ? "abandoned" : "viewed", out);
        }

        private void end(Rules.Event view, double price, String outcome, Collector<String> out) {
            out.collect("{\"outcome\":\"" + outcome + "\",\"price\":" + (long) price
                + ",\"product\":\"" + view.product + "\",\"start\":" + view.ts + ",\"user\":\""
                + view.key + "\"}");
            state.clear();
        }
    }

    static class Count<T> implements AggregateFunction<T, Long, Long> {
        @Override
        public Long createAccumulator() {
            return 0L;
        }

        @Override
        public Long add(T record, Long count) {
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

    static class Session extends ProcessWindowFunction<Long, String, String, TimeWindow> {
        @Override
        public void process(String user, Context context, Iterable<Long> count,
                            Collector<String> out) {
            TimeWindow w = context.window();
            out.collect(Rules.windowRow(user, count.iterator().next(), w.getStart(), w.getEnd()));
        }
    }

    static void build(StreamExecutionEnvironment flink, String input, String output) {
        var clicks = Rules.events(flink, input + "/clicks", 30);
        var prices = Rules.events(flink, input + "/products", 0);
        clicks.keyBy(e -> e.product, Types.STRING)
            .connect(prices.keyBy(e -> e.product, Types.STRING)).process(new Priced())
            .keyBy(e -> e.key + "/" + e.product, Types.STRING).process(new Steps())
            .sinkTo(Jobs.files(output + "/funnel"));
        clicks.keyBy(e -> e.key, Types.STRING)
            .window(EventTimeSessionWindows.withGap(Duration.ofMinutes(15)))
            .aggregate(new Count<Rules.Event>(), new Session())
            .sinkTo(Jobs.files(output + "/sessions"));
    }
}
