import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.formats.common.TimestampFormat;
import org.apache.flink.formats.json.JsonParserRowDataDeserializationSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.TableDescriptor;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.functions.FunctionContext;
import org.apache.flink.table.functions.ScalarFunction;
import org.apache.flink.table.runtime.typeutils.InternalTypeInfo;
import org.apache.flink.table.types.logical.RowType;

/**
 * scripts/ads.lua in Flink SQL. It writes lines "campaign,start_ms,views". The table of events uses
 * the parser of Flink's JSON format, but the ordered source of {@link Jobs}.
 *
 * <p>YsbSql INPUT OUTPUT DATA ADS
 */
public class YsbSql {
    private static final String VIEWS = """
        CREATE TEMPORARY VIEW ad_views AS
        SELECT campaign_of(ad_id) AS campaign, ts FROM events WHERE event_type = 'view'""";
    private static final String COUNTS = """
        SELECT campaign,
            1000 * UNIX_TIMESTAMP(DATE_FORMAT(window_start, 'yyyy-MM-dd HH:mm:ss')), COUNT(*)
        FROM TABLE(TUMBLE(TABLE ad_views, DESCRIPTOR(ts), INTERVAL '10' SECOND))
        WHERE campaign IS NOT NULL
        GROUP BY campaign, window_start, window_end""";

    public static class CampaignOf extends ScalarFunction {
        private transient Map<String, String> campaigns;

        @Override
        public void open(FunctionContext context) throws IOException {
            campaigns = Jobs.readTable(context.getJobParameter("ads", ""));
        }

        public String eval(String ad) {
            return campaigns.get(ad);
        }
    }

    static class Parse extends RichMapFunction<String, RowData> {
        private final JsonParserRowDataDeserializationSchema json;

        Parse(RowType row) {
            json = new JsonParserRowDataDeserializationSchema(row, InternalTypeInfo.of(row), false,
                false, TimestampFormat.SQL);
        }

        @Override
        public void open(OpenContext context) throws Exception {
            json.open(null);
        }

        @Override
        public RowData map(String line) throws IOException {
            return json.deserialize(line.getBytes(StandardCharsets.UTF_8));
        }
    }

    public static void main(String[] arguments) throws Exception {
        String input = arguments[0], output = arguments[1], data = arguments[2], ads = arguments[3];
        var settings = Jobs.settings(data);
        Jobs.enableMiniBatches(settings, "1 s", 20_000);
        var flink = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        var tables = StreamTableEnvironment.create(flink);
        tables.getConfig().addJobParameter("ads", ads);
        tables.createTemporarySystemFunction("campaign_of", CampaignOf.class);

        var fields = DataTypes.ROW(DataTypes.FIELD("ad_id", DataTypes.STRING()),
            DataTypes.FIELD("event_type", DataTypes.STRING()),
            DataTypes.FIELD("event_time", DataTypes.STRING()));
        var row = (RowType) fields.getLogicalType();
        var schema = Schema.newBuilder().fromRowDataType(fields)
            .columnByExpression("ts", "TO_TIMESTAMP_LTZ(CAST(event_time AS BIGINT), 3)")
            .watermark("ts", "ts - INTERVAL '60' SECOND");
        var events = Jobs.lines(flink, input).map(new Parse(row)).returns(InternalTypeInfo.of(row));
        tables.createTemporaryView("events", events, schema.build());
        tables.executeSql(VIEWS);

        var files = TableDescriptor.forConnector("filesystem").option("path", "file://" + output);
        tables.sqlQuery(COUNTS).executeInsert(files.format("csv").build()).await();
    }
}
