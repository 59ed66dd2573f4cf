# The image of tidemill, built from this tree: docker build -f Containerfile -t tidemill .
# With podman, add --format docker, or the health check is left out.
# `make image` builds the same without a registry. See docs/guides/operating/containers.md.

FROM docker.io/library/debian:bookworm-slim AS build
RUN apt-get update && apt-get install --yes --no-install-recommends git make
WORKDIR /source
COPY tools/setup tools/
RUN tools/setup && tools/setup --for-package && tools/setup --for-roots
COPY . .
RUN make package && tools/image-root build/tidemill_*.deb /root-of-image && mkdir /empty

FROM scratch
COPY --from=build /root-of-image /
COPY --from=build --chown=65532:65532 /empty /data
# A number, because Kubernetes checks runAsNonRoot by it.
USER 65532:65532
# Docker does not restart what is unhealthy, so a job that hangs ends by itself.
ENV PATH=/usr/bin TIDEMILL_SERVICE=1 TIDEMILL_WATCHDOG=60
WORKDIR /data
VOLUME /data
HEALTHCHECK --interval=30s --timeout=10s --start-period=5m CMD ["/usr/bin/tidemill", "health"]
ENTRYPOINT ["/usr/bin/tidemill"]
CMD ["run", "/etc/tidemill/job.lua"]
LABEL org.opencontainers.image.title=tidemill
