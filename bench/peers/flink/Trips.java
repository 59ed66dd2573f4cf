import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.TimerService;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.util.Collector;

/**
 * shapes/trips.lua with the DataStream API. A watermark frees many positions of a vehicle, so they
 * share one timer, which is due at the next watermark.
 */
public class Trips extends KeyedProcessFunction<String, Trips.Position, String> {
    public static class Position extends Rules.Timed {
        public String vehicle;
        public double lat, lon;
        public int speed;

        @Override
        void read(String field, JsonParser parser) throws IOException {
            switch (field) {
                case "vehicle" -> vehicle = parser.getText();
                case "lat" -> lat = parser.getDoubleValue();
                case "lon" -> lon = parser.getDoubleValue();
                case "speed" -> speed = parser.getIntValue();
                default -> parser.skipChildren();
            }
        }
    }

    public static class Trip {
        public long start;
        public double km, lat, lon;
        public int top;
    }

    private transient Rules.Held<Position> held;
    private transient ValueState<Trip> state;

    @Override
    public void open(OpenContext context) {
        held = new Rules.Held<>(getRuntimeContext(), "held", Position.class);
        state = getRuntimeContext().getState(new ValueStateDescriptor<>("trip", Trip.class));
    }

    @Override
    public void processElement(Position e, Context context, Collector<String> out)
        throws Exception {
        held.add(e);
        awaitWatermark(context.timerService());
    }

    private static void awaitWatermark(TimerService timers) {
        timers.registerEventTimeTimer(timers.currentWatermark() + 1);
    }

    @Override
    public void onTimer(long time, OnTimerContext context, Collector<String> out) throws Exception {
        Trip trip = state.value();
        for (Position e : held.takeUntil(context.timerService().currentWatermark())) {
            if (e.speed > 0) {
                if (trip == null) {
                    trip = new Trip();
                    trip.start = e.ts;
                } else {
                    trip.km += Rules.km(trip.lat, trip.lon, e.lat, e.lon);
                }
                trip.lat = e.lat;
                trip.lon = e.lon;
                trip.top = Math.max(trip.top, e.speed);
            } else if (trip != null) {
                out.collect("{\"km\":" + trip.km + ",\"start\":" + trip.start + ",\"stop\":" + e.ts
                    + ",\"top\":" + trip.top + ",\"vehicle\":\"" + e.vehicle + "\"}");
                trip = null;
            }
        }
        state.update(trip);
        if (!held.isEmpty()) {
            awaitWatermark(context.timerService());
        }
    }

    static void build(StreamExecutionEnvironment flink, String input, String output) {
        Rules.records(flink, input + "/vehicles", 10, Position.class, Position::new)
            .keyBy(e -> e.vehicle, Types.STRING).process(new Trips()).sinkTo(Jobs.files(output));
    }
}
