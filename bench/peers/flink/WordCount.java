import java.io.IOException;
import org.apache.flink.api.common.functions.FlatMapFunction;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.util.Collector;

/**
 * Counts words in keyed state, and writes lines "word,count" when the input ends.
 *
 * <p>WordCount INPUT OUTPUT DATA
 */
public class WordCount {
    static class Split implements FlatMapFunction<String, Tuple2<String, Long>> {
        private final Tuple2<String, Long> word = Tuple2.of("", 1L);

        @Override
        public void flatMap(String line, Collector<Tuple2<String, Long>> out) {
            for (int start = 0, end; start < line.length(); start = end + 1) {
                int blank = line.indexOf(' ', start);
                end = blank < 0 ? line.length() : blank;
                if (end > start) {
                    word.f0 = line.substring(start, end);
                    out.collect(word);
                }
            }
        }
    }

    static class Count extends KeyedProcessFunction<String, Tuple2<String, Long>, String> {
        private static final long END_OF_INPUT = Long.MAX_VALUE;
        private transient ValueState<Long> count;

        @Override
        public void open(OpenContext context) {
            count = getRuntimeContext().getState(new ValueStateDescriptor<>("count", Types.LONG));
        }

        @Override
        public void processElement(Tuple2<String, Long> word, Context context,
                                   Collector<String> out) throws IOException {
            Long previous = count.value();
            if (previous == null) {
                context.timerService().registerEventTimeTimer(END_OF_INPUT);
                previous = 0L;
            }
            count.update(previous + word.f1);
        }

        @Override
        public void onTimer(long time, OnTimerContext context, Collector<String> out)
            throws IOException {
            out.collect(context.getCurrentKey() + "," + count.value());
        }
    }

    public static void main(String[] arguments) throws Exception {
        String input = arguments[0], output = arguments[1], data = arguments[2];
        var flink = StreamExecutionEnvironment.getExecutionEnvironment(Jobs.settings(data));
        Jobs.lines(flink, input)
            .flatMap(new Split()).returns(Types.TUPLE(Types.STRING, Types.LONG))
            .keyBy(word -> word.f0, Types.STRING)
            .process(new Count())
            .sinkTo(Jobs.files(output));
        flink.execute("wordcount");
    }
}
