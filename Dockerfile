# Builds from a clone, with only a container engine installed: docker build --tag holdfast .
# The image contains the archive of a release. compose.yaml shows how to run it.
FROM maven:3.10-eclipse-temurin-25 AS build
WORKDIR /build
COPY . .
RUN ./setup_distributed.sh package \
 && mkdir /opt/holdfast \
 && tar -xzf target/package/holdfast-*.tar.gz -C /opt/holdfast --strip-components=1 \
 && rm /opt/holdfast/servers.properties

FROM debian:13-slim
# /var/backups/holdfast is no volume. A server records there that it has had accounts, in case its volume returns empty.
RUN groupadd --gid 10001 holdfast \
 && useradd --uid 10001 --gid 10001 --home-dir /var/lib/holdfast --no-create-home --shell /usr/sbin/nologin holdfast \
 && install -d -o holdfast -g holdfast -m 700 /var/lib/holdfast /var/backups/holdfast \
 && mkdir /etc/holdfast \
 && echo data.dir=/var/lib/holdfast >/etc/holdfast/servers.properties \
 && ln -s /opt/holdfast/holdfast /usr/local/bin/holdfast
COPY --from=build /opt/holdfast /opt/holdfast
ENV HOLDFAST_CONFIG_FILE=/etc/holdfast/servers.properties
# A numeric id lets Kubernetes verify runAsNonRoot.
USER 10001:10001
VOLUME /var/lib/holdfast
ENTRYPOINT ["holdfast"]
CMD ["--help"]
