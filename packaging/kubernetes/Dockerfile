# SPDX-License-Identifier: Apache-2.0
# A coordinator for a team; see docs/guides/kubernetes.md. The build context is the unpacked portable
# archive, because the coordinator copies its own program into Pods with any image.
FROM debian:13-slim
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates git kubectl tini \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 1000 --create-home --home-dir /data winnow
COPY . /opt/winnow
ENV PATH=/opt/winnow:$PATH HOME=/data WINNOW_HOME=/data/home
USER 1000
WORKDIR /data
VOLUME /data
EXPOSE 5000 5570
ENTRYPOINT ["tini", "--", "/opt/winnow/share/winnow/kubernetes/start"]
