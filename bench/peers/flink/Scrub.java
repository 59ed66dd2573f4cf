import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import java.io.CharArrayWriter;
import java.io.IOException;
import java.util.Locale;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** shapes/scrub.lua with the DataStream API. It copies tokens, and builds no tree of an order. */
public class Scrub extends RichMapFunction<String, String> {
    private transient JsonFactory json;
    private transient CharArrayWriter text;
    private transient JsonGenerator out;
    private transient long cents;

    @Override
    public void open(OpenContext context) throws IOException {
        json = Rules.json();
        text = new CharArrayWriter();
        out = json.createGenerator(text).setRootValueSeparator(null);
    }

    @Override
    public String map(String line) throws IOException {
        text.reset();
        try (JsonParser in = json.createParser(line)) {
            in.nextToken();
            out.writeStartObject();
            for (String field; (field = Rules.nextField(in)) != null;) {
                switch (field) {
                    case "user" -> copyUser(in);
                    case "payment" -> copyPayment(in);
                    case "status", "is_large", "debug" -> in.skipChildren();
                    default -> copy(field, in);
                }
            }
        }
        out.writeBooleanField("is_large", cents >= 50_000);
        out.writeStringField("status", "exported");
        out.writeEndObject();
        out.flush();
        return text.toString();
    }

    private void copy(String field, JsonParser in) throws IOException {
        out.writeFieldName(field);
        out.copyCurrentStructure(in);
    }

    private void copyUser(JsonParser in) throws IOException {
        out.writeObjectFieldStart("user");
        for (String field; (field = Rules.nextField(in)) != null;) {
            switch (field) {
                case "email" -> in.skipChildren();
                case "address" -> copyAddress(in);
                default -> copy(field, in);
            }
        }
        out.writeEndObject();
    }

    private void copyAddress(JsonParser in) throws IOException {
        out.writeObjectFieldStart("address");
        for (String field; (field = Rules.nextField(in)) != null;) {
            if (field.equals("country")) {
                out.writeStringField(field, in.getText().toUpperCase(Locale.ROOT));
            } else {
                copy(field, in);
            }
        }
        out.writeEndObject();
    }

    private void copyPayment(JsonParser in) throws IOException {
        out.writeObjectFieldStart("payment");
        for (String field; (field = Rules.nextField(in)) != null;) {
            if (field.equals("card")) {
                String card = in.getText();
                out.writeStringField(field, card.substring(Math.max(card.length() - 4, 0)));
            } else {
                cents = field.equals("cents") ? in.getLongValue() : cents;
                copy(field, in);
            }
        }
        out.writeEndObject();
    }

    /** A reader's thread does all of it, which spares a shuffle. */
    static void build(StreamExecutionEnvironment flink, String input, String output) {
        var lines = Rules.lines(flink, input + "/orders");
        lines.map(new Scrub()).setParallelism(lines.getParallelism())
            .sinkTo(Jobs.files(output)).setParallelism(lines.getParallelism());
    }
}
