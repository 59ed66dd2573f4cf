"""A fork reads the messages of recorded batches from the brokers, or says which are gone."""
import broker
from harness import check_equal
from read_again import Job


def reading(place, kafka, topic, options="", value="r"):
    return Job(place, f'kafka{{brokers = "{kafka.address}", topics = "{topic}", {options}}}', value)


def test_a_fork_reads_the_messages_of_a_running_job(place):
    kafka = broker.shared()
    topic = kafka.topic(3)
    job = reading(place, kafka, topic, 'start = "earliest", max_records_per_batch = 2000',
                  "{r, mill.origin().partition, mill.origin().headers.n}")
    job.start()
    values = []
    for count in (5, 12000, 5):
        more = [[f"{n:0200}", n % 3, str(n)] for n in range(len(values), len(values) + count)]
        kafka.send(topic, [{"value": value, "partition": partition, "headers": [("n", n)]}
                           for value, partition, n in more])
        values += more
        job.wait_for(len(values))
    job.repeats(values)
    job.stop()


def test_a_fork_passes_over_transactions_that_were_aborted(place):
    kafka = broker.shared()
    topic = kafka.topic()
    job = reading(place, kafka, topic, 'start = "earliest"')
    producer = kafka.producer({"transactional.id": topic})
    producer.init_transactions()
    for value in ("a", "aborted", "b"):
        producer.begin_transaction()
        producer.produce(topic, value)
        producer.flush()
        (producer.abort_transaction if value == "aborted" else producer.commit_transaction)()
    job.start()
    job.wait_for(2)
    job.stop()
    job.repeats(["a", "b"])


def test_a_fork_says_which_messages_are_gone(place):
    kafka = broker.shared()
    topic = kafka.topic()
    job = reading(place, kafka, topic, 'start = "earliest"')
    kafka.send(topic, "abcd")
    job.once()
    check_equal(len(job.rows()), 4, "rows")
    kafka.delete_before(topic, 0, 2)
    job.diff().exits(2).says(f"the offsets of {topic}-0 before 2 were deleted")
    kafka.delete_topic(topic)
    kafka.create_topic(topic)
    kafka.send(topic, "wxyz")
    job.diff().exits(2).says("does not have the messages that the job read")
