"""The trial of a reload reaches functions that get their records in the order of time."""
import pytest

from test_repair_running import SteppedLedger

ORDERED = """events:event_time("time", {max_delay = "DELAY", idle = "never"}):key_by("key")
   :map_with_state(function(key, e, state)
      assert(e.time > (state:get() or -1), "it came twice, or out of order")
      state:update(e.time)
      return e.FIELD + 1
   end, {order = "time"}):named("ordered"):to_files("ordered")"""


def script(delay, field):
    return ORDERED.replace("DELAY", delay).replace("FIELD", field)


@pytest.mark.gate("1s")
@pytest.mark.parametrize("delay", ["1s", "1h"])
def test_a_mistake_in_the_order_of_time_is_refused(place, delay):
    """Of 3,000 records, ten are held, or all."""
    job = SteppedLedger(place, more=script(delay, "value")).start()
    job.step(3000)
    job.save(more=script(delay, "valeu"))
    job.ask("reload", "job").exits(1).says("tried on the latest records").says("valeu")
    job.save(more=script(delay, "time"))
    job.ask("reload", "job").exits(0)
    job.step()
    job.stop().says_not("came twice")
