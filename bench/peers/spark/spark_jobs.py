"""The word count and scripts/ads.lua in Spark Structured Streaming.

    spark-submit spark_jobs.py wordcount INPUT OUTPUT DATA
    spark-submit spark_jobs.py ysb INPUT OUTPUT DATA ADS

Both use only the DataFrame API, so no record passes through Python. They read all files as one
batch and keep the state on the heap, which takes the least CPU time.
"""
import sys

from pyspark.sql import DataFrame, SparkSession, functions  # type: ignore[import]
from pyspark.sql.streaming import DataStreamWriter  # type: ignore[import]


def wordcount(spark: SparkSession, source: str, output: str) -> DataStreamWriter:
    """Writes lines "word,count". The file sink refuses a count that never ends, so each batch
    replaces the whole table."""

    def replace_table(counts: DataFrame, _batch: int) -> None:
        counts.write.mode("overwrite").csv(output)

    lines = spark.readStream.text(source)
    words = lines.select(functions.explode(functions.split("value", " ")).alias("word"))
    counts = words.groupBy("word").count()
    return counts.writeStream.outputMode("complete").foreachBatch(replace_table)


def ysb(spark: SparkSession, source: str, output: str, ads: str) -> DataStreamWriter:
    """Writes lines "campaign,start_ms,views"."""
    campaigns = spark.read.csv(ads, schema="ad_id string, campaign_id string", header=True)
    events = spark.readStream.json(source, "ad_id string, event_type string, event_time string")
    time = functions.timestamp_millis(functions.col("event_time").cast("long"))
    views = (events.where("event_type = 'view'").select("ad_id", time.alias("time"))
             .withWatermark("time", "60 seconds").join(functions.broadcast(campaigns), "ad_id"))
    counts = (views.groupBy("campaign_id", functions.window("time", "10 seconds")).count()
              .select("campaign_id", functions.unix_millis("window.start"), "count"))
    return counts.writeStream.outputMode("append").format("csv").option("path", output)


def main(job: str, source: str, output: str, data: str, ads: str = "") -> None:
    spark = SparkSession.builder.appName(job).getOrCreate()
    spark.sparkContext.setLogLevel("WARN")
    writer = ysb(spark, source, output, ads) if job == "ysb" else wordcount(spark, source, output)
    writer.option("checkpointLocation", data).trigger(availableNow=True).start().awaitTermination()
    spark.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
