import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.util.Collector;

/**
 * scripts/fraud.lua with the DataStream API. The limits and the cards' risks are constants here,
 * and a card is never forgotten.
 */
public class Fraud extends KeyedProcessFunction<String, Rules.Event, String> {
    private static final String[] RULES = {"velocity", "travel", "amount"};
    private static final int CARDS = 50_000;

    public static class Card {
        public long[] times = {}, told = {0, 0, 0};
        public Rules.Event last;
    }

    private transient Rules.Held<Rules.Event> held;
    private transient ValueState<Card> state;
    private transient Map<String, Double> limits;

    @Override
    public void open(OpenContext context) {
        held = new Rules.Held<>(getRuntimeContext(), "held", Rules.Event.class);
        state = getRuntimeContext().getState(new ValueStateDescriptor<>("card", Card.class));
        limits = new HashMap<>();
        for (int card = 0; card < CARDS; card++) {
            limits.put("c" + card, card % 7 == 0 ? 400.0 : 900.0);
        }
    }

    @Override
    public void processElement(Rules.Event e, Context context, Collector<String> out)
        throws Exception {
        context.timerService().registerEventTimeTimer(held.add(e));
    }

    @Override
    public void onTimer(long time, OnTimerContext context, Collector<String> out) throws Exception {
        Card card = state.value() == null ? new Card() : state.value();
        for (Rules.Event e : held.takeUntil(time)) {
            judge(card, e, out);
        }
        state.update(card);
    }

    private void judge(Card card, Rules.Event e, Collector<String> out) {
        int old = 0;
        while (old < card.times.length && card.times[old] <= e.ts - 60_000) {
            old++;
        }
        card.times = Arrays.copyOfRange(card.times, old, card.times.length + 1);
        card.times[card.times.length - 1] = e.ts;
        Rules.Event last = card.last;
        boolean[] broken = {
            card.times.length >= 8,
            last != null
                && Rules.km(last.lat, last.lon, e.lat, e.lon) > 900 * (e.ts - last.ts) / 3.6e6,
            e.amount > limits.get(e.key)};
        for (int rule = 0; rule < RULES.length; rule++) {
            if (broken[rule] && e.ts - card.told[rule] >= 600_000) {
                card.told[rule] = e.ts;
                out.collect("{\"card\":\"" + e.key + "\",\"rule\":\"" + RULES[rule] + "\",\"ts\":"
                    + e.ts + ",\"tx\":" + e.id + "}");
            }
        }
        card.last = e;
    }

    static void build(StreamExecutionEnvironment flink, String input, String output) {
        Rules.events(flink, input + "/tx", 30).keyBy(e -> e.key, Types.STRING)
            .process(new Fraud()).sinkTo(Jobs.files(output + "/alerts"));
    }
}
