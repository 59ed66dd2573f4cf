import pytest

import builds


@pytest.mark.slow
def test_clang_compiles_each_file_without_a_warning():
    targets = "tidemill units fuzzed sim kafka_contract s3_client"
    assert builds.build("clang", targets.split()) == ""
