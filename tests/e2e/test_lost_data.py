"""Scheduled backups go on after a data directory was lost."""
import shutil

import pytest

import jobs
from harness import check, check_equal
from test_backup_series import INTO, back_up, check_lines, names, work


@pytest.mark.gate
def test_what_a_refused_start_leaves_is_not_added_to_the_backups(place):
    work(place, 0).exits(0)
    real = back_up(place)
    shutil.rmtree(jobs.data_of(place))
    work(place, 1).exits(3)
    place.run(*INTO, "--verify", "--keep", 1).exits(3).says("has committed no batch")
    check_equal(names(place / "bk"), [real.name], "backups")
    check(not (jobs.data_of(place) / "backup").exists(), "links are left")
    place.run("backup", "job", "single").exits(0)
    place.run("restore", "bk", "job").exits(0).says(real.name)
    work(place, 1).exits(0)
    check_lines(place, 2)


@pytest.mark.gate
def test_restore_does_not_choose_between_data_directories(place):
    work(place, 0).exits(0)
    older, real = back_up(place), back_up(place)
    for lost in (jobs.data_of(place), place / "out", place / "counts"):
        shutil.rmtree(lost)
    work(place, 1).exits(0)
    new = back_up(place)
    place.run("restore", "bk", "job").exits(2).says(
        "2 data directories", f"{real.name}, up to batch 1", new.name).says_not(older.name)
    check(not list(jobs.data_of(place).glob("replaced-*")), "something is restored")
    place.run("restore", real, "job").exits(0)
