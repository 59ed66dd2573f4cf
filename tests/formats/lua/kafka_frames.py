"""A mill.format in a cluster, with a real broker."""
import broker
from instances import WORDS, Counting

FORMAT = """format = mill.format { name = "words", frame = { length = 1 },
   decode = string.lower, encode = string.upper }"""


def framed(text):
    return chr(len(text)) + text.upper()


def test_a_cluster_counts_each_frame_of_a_message_once(place):
    cluster = Counting(place, broker.shared())
    script = (place / "job.lua").read_text()
    place.write("job.lua", script.replace("topics =", FORMAT + ", topics =")
                .replace('format = "text"', FORMAT))
    cluster.start("a")
    cluster.start("b")
    cluster.wait_for_shares()
    for counts, leaving in ((1, 2), "a"), ((3, 4), "b"):
        cluster.kafka.send(cluster.name, ["".join(map(framed, WORDS[n::5] * 2)) for n in range(5)])
        cluster.wanted += [framed(f"{word} {count}") for word in WORDS for count in counts]
        cluster.check()
        cluster.stop(leaving)
