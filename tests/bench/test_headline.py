"""The headline's tables and chart say what its file of results says. Nothing is measured: the runs
here are made up, with figures that are easy to check."""
import importlib.util
import pathlib
import sys
from xml.etree import ElementTree

import pytest

BENCH = pathlib.Path(__file__).resolve().parents[2] / "bench"
sys.path.append(str(BENCH))
# tests/e2e has a module `harness` too, so this one gets another name.
SPEC = importlib.util.spec_from_file_location("bench_harness", BENCH / "harness" / "__init__.py")
sys.modules[SPEC.name] = importlib.util.module_from_spec(SPEC)

from bench_harness import figures, headline, places, programs

pytestmark = pytest.mark.quick


def rounds(workload, ours=(1, 2, 4)):
    return [{"variant": variant, "round": number, "correct": True, "events": 9, "wall_s": 1, "rss_mib": cpu_s,
             "others_cpu_s": 0, **({"cpu_s": 8, "compilers_cpu_s": 2} if place else {"cpu_s": cpu_s})}
            for number, cpu_s in enumerate(ours, 1) for place, variant in enumerate(workload.variants)]


@pytest.fixture
def measure(tmp_path, monkeypatch):
    monkeypatch.setattr(headline, "TRIAL", tmp_path)
    monkeypatch.setattr(headline, "call", lambda command: "1")
    monkeypatch.setattr(headline.rules.RulesPeers, "prepare", lambda self: None)
    build = programs.Build(pathlib.Path(__file__))
    return lambda names, run=rounds: headline.Headline(build, places.Sizes.quick(), run).run(names)


def test_the_readme_and_its_chart_agree_with_the_results():
    for path, content in figures.drawn(BENCH).items():
        assert path.read_text(encoding="utf-8") == content, "run bench/run --redraw"


def test_ratios_come_with_and_without_compilers(measure, tmp_path):
    assert measure(["trips"]) == 0
    page = (tmp_path / figures.PAGE).read_text(encoding="utf-8")
    assert "| `trips` | tidemill | 2.0 (1.0–4.0) | 1.0 (1.0–1.0) | 4 |" in page
    assert "| 4.0 (2.0–8.0) | 25 % | 3.0 (1.5–6.0) |" in page
    assert {"trips", "4.0", "3.0"} <= set(ElementTree.parse(tmp_path / figures.CHART).getroot().itertext())


def test_a_job_replaces_only_its_own_rounds(measure, tmp_path):
    measure(["trips", "fraud"])
    measure(["trips"], lambda workload: rounds(workload, [7]))
    assert [job.values("cpu_s") for job in figures.read(tmp_path).values()] == [[1, 2, 4], [7]]


def test_a_job_with_a_wrong_run_is_not_saved(measure, tmp_path):
    assert measure(["trips"], lambda workload: [*rounds(workload), {"correct": False}]) == 1
    assert not figures.read(tmp_path)


def test_an_interrupt_keeps_the_jobs_that_are_done(measure, tmp_path, capsys):
    def interrupted(workload):
        if "trips" in workload.variants:
            raise KeyboardInterrupt
        return rounds(workload)

    with pytest.raises(KeyboardInterrupt):
        measure(["fraud", "trips", "scrub"], interrupted)
    assert list(figures.read(tmp_path)) == ["fraud"]
    assert "--only trips,scrub" in capsys.readouterr().err


def test_machines_are_not_mixed(measure, monkeypatch):
    measure(["fraud"])
    monkeypatch.setattr(headline, "_machine", lambda: "another")
    with pytest.raises(programs.Failure, match="from another machine"):
        measure(["trips"])
