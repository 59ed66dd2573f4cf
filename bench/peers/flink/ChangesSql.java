import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.types.Row;
import org.apache.flink.types.RowKind;

/**
 * Runs the job of changes.lua as often as it is asked to (Jobs.serve).
 *
 * <p>ChangesSql INPUT DATA
 *
 * <p>A row of the output is "weight,country,orders,cents". The file source gives no metadata of
 * Debezium, so the columns tell the two tables apart.
 */
public class ChangesSql {
    private static final String EVENTS = """
        CREATE TEMPORARY TABLE events (
            id BIGINT, customer BIGINT, cents BIGINT, country STRING, PRIMARY KEY (id) NOT ENFORCED
        ) WITH ('connector' = 'filesystem', 'path' = 'file://%s', 'format' = 'debezium-json')""";
    private static final String QUERY = """
        SELECT c.country, COUNT(*), SUM(o.cents)
        FROM events o JOIN events c ON o.customer = c.id
        WHERE o.cents IS NOT NULL AND c.country IS NOT NULL
        GROUP BY c.country""";

    private static String format(Row row) {
        boolean isNew = row.getKind() == RowKind.INSERT || row.getKind() == RowKind.UPDATE_AFTER;
        return (isNew ? "1," : "-1,") + row.getField(0) + "," + row.getField(1) + ","
            + row.getField(2);
    }

    private static void runJob(String input, String data, String output) throws Exception {
        var settings = Jobs.settings(data);
        Jobs.enableMiniBatches(settings, "1 s", 50_000);
        var flink = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        var tables = StreamTableEnvironment.create(flink);
        tables.executeSql(EVENTS.formatted(input));
        tables.toChangelogStream(tables.sqlQuery(QUERY), Schema.derived(), ChangelogMode.all())
            .map(ChangesSql::format).returns(String.class).sinkTo(Jobs.files(output));
        flink.execute();
    }

    public static void main(String[] arguments) throws Exception {
        Jobs.serve(output -> runJob(arguments[0], arguments[1], output));
    }
}
