# An image that takes the place of Apache Kafka's: the same variables, directories and scripts (docs/operate/containers.md).
#   docker build -t barnabas . && docker run -p 127.0.0.1:9092:9092 barnabas

ARG SDK_IMAGE=mcr.microsoft.com/dotnet/sdk:11.0
# ASP.NET Core is needed only for barnabas.http.listener; without that key, dotnet/runtime will do.
ARG RUNTIME_IMAGE=mcr.microsoft.com/dotnet/aspnet:11.0
# The same for the builder's own architecture.
ARG NATIVE_IMAGE=$RUNTIME_IMAGE

FROM $SDK_IMAGE AS build
WORKDIR /source
COPY . .
RUN packaging/install.sh /opt/kafka

# A stage of its own, so that an image for another architecture needs no emulator.
FROM $NATIVE_IMAGE AS directories
WORKDIR /image
COPY --from=build /opt/kafka opt/kafka
COPY packaging/container-run.sh etc/kafka/docker/run
COPY packaging/container-nc.sh opt/kafka/docker/nc
# Every user may write these, because a new volume gets the mode of its directory, and the container's user may be 1000 as in
# Apache's image, or one that a platform chooses.
RUN writable="var/lib/kafka/data tmp/kafka-logs tmp/kraft-combined-logs bitnami/kafka opt/kafka/config etc/kafka/secrets etc/confluent/docker" \
    && mkdir -p $writable mnt/shared/config \
    && chown -R "$APP_UID:0" var/lib/kafka bitnami \
    && chown "$APP_UID:0" $writable \
    && chmod -R g=u var/lib/kafka bitnami \
    && chmod 777 $writable \
    && chmod 1777 tmp
# The commands that Compose files call. Each script has a link of its own: through a linked directory it would not find libs.
RUN mkdir -p usr/bin opt/bitnami/kafka/bin opt/bitnami/scripts/kafka \
    && for script in opt/kafka/bin/kafka-*.sh opt/kafka/bin/zookeeper-*.sh; do \
        name=${script##*/}; \
        for link in "usr/bin/$name" "usr/bin/${name%.sh}" "opt/bitnami/kafka/bin/$name"; do ln -s "/$script" "$link" || exit; done; \
    done \
    && ln -s /opt/kafka/bin/barnabas /opt/kafka/docker/nc usr/bin/ \
    && ln -s /etc/kafka/docker/run etc/confluent/docker/run \
    && ln -s /etc/kafka/docker/run opt/bitnami/scripts/kafka/run.sh

# The system's lz4 costs less than the managed one. Debian and Ubuntu always have it, because apt needs it.
FROM $RUNTIME_IMAGE
COPY --from=directories /image/ /
ENV BARNABAS_EFFECTIVE_SETTINGS=/opt/kafka/config/server.properties
ENV BARNABAS_IN_CONTAINER=true
USER $APP_UID
WORKDIR /opt/kafka
EXPOSE 9092
VOLUME /var/lib/kafka/data
HEALTHCHECK --interval=10s --timeout=20s --start-period=5m CMD ["/opt/kafka/libs/barnabas", "server", "health", "--container"]
CMD ["/etc/kafka/docker/run"]
