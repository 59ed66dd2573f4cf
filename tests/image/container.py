"""Runs the unpacked image with runc, as Docker and Kubernetes do."""
import copy
import itertools
import json
import os
import subprocess

NUMBERS = itertools.count()


class Image:
    """An archive of tools/image, read by other tools than the one that made it."""

    def __init__(self, archive, folder):
        name = f"docker-archive:{archive}"
        self.size = archive.stat().st_size
        self.config = json.loads(subprocess.check_output(
            ["skopeo", "inspect", "--config", "--raw", name]))["config"]
        subprocess.run(["skopeo", "copy", "--quiet", name, f"oci:{folder}/oci:x"], check=True)
        subprocess.run(["umoci", "unpack", "--image", f"{folder}/oci:x", folder / "bundle"],
                       check=True)
        self.packed_size = sum(path.stat().st_size for path in folder.glob("oci/blobs/*/*"))
        self.root = folder / "bundle/rootfs"
        self.spec = json.loads((folder / "bundle/config.json").read_text())


class Container:
    """It has a read-only root, no capabilities, and the network of this process.
    @param arguments: in place of the image's CMD  @param mounts: {path inside: folder}; only /data
    and /tmp are writable"""

    def __init__(self, place, image, arguments=None, mounts=(), env=()):
        self.place, self.name = place, f"tidemill-test-{os.getpid()}-{next(NUMBERS)}"
        spec = copy.deepcopy(image.spec)
        spec["root"] = {"path": str(image.root), "readonly": True}
        process = spec["process"]
        process.update(terminal=False, capabilities={}, env=[*process["env"], *env])
        if arguments is not None:
            process["args"] = [*image.config["Entrypoint"], *arguments]
        spaces = spec["linux"]["namespaces"]
        spaces.remove({"type": "network"})
        spec["mounts"] = [m for m in spec["mounts"] if m["destination"] not in mounts] + [
            {"destination": inside, "type": "bind", "source": str(folder),
             "options": ["bind", "rw" if inside in ("/data", "/tmp") else "ro"]}
            for inside, folder in dict(mounts).items()]
        bundle = place.write(f"{self.name}/config.json", json.dumps(spec)).parent
        self.running = self.runc("run", "--bundle", bundle, self.name)

    def runc(self, *arguments):
        return self.place.start("--root", self.place / "runc", *arguments, program="runc")

    def execute(self, *command):
        return self.runc("exec", self.name, *command).wait()

    def signal_all(self, number):
        for pid in json.loads(self.runc("ps", "--format", "json", self.name).wait().exits(0).out):
            os.kill(pid, number)

    def stop(self, signal="TERM"):
        """The signal goes to PID 1. @return how it ended"""
        self.runc("kill", self.name, signal).wait().exits(0)
        return self.running.wait()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.runc("delete", "--force", self.name).wait()
