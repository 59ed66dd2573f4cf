"""Runs a job that copies JSON lines into the folders `parquet` and `csv`."""


def lua(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"[{lua(k)}] = {lua(v)}" for k, v in value.items()) + "}"
    if isinstance(value, (list, tuple)):
        return "{" + ", ".join(map(lua, value)) + "}"
    if isinstance(value, str):
        return '"' + "".join(chr(b) if bytes([b]).isalnum() else f"\\{b:03}" for b in value.encode()) + '"'
    return str(value).lower()


def convert(place, lines, through="", code=0, **outputs):
    """Add the lines to the input, and run the job once. @param outputs: options by format"""
    place.write(f"in/{place.paths:04}.json", "".join(line + "\n" for line in lines))
    calls = "\n".join(f'rows:to_files("{name}", {lua({"format": name, **options})})'
                      for name, options in outputs.items())
    place.write("job.lua", f"""local mill = require "tidemill"
local job = mill.job("tables", {{ max_error_ratio = 1 }})
local rows = job:file_stream("in", {{ format = "json" }}){through}
{calls}
return job
""")
    return place.run("run", "--once", "--data", "data", "job.lua").exits(code)


def files(place, name):
    return sorted(map(str, (place / name).glob(f"part-*.{name}")))
