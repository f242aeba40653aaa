# An image that takes the place of Apache Kafka's: the same variables, directories and scripts (docs/operate/containers.md).
#   docker build -t barnabas . && docker run -p 9092:9092 barnabas

ARG SDK_IMAGE=mcr.microsoft.com/dotnet/sdk:10.0
# ASP.NET Core is needed only for barnabas.http.listener; without that key, dotnet/runtime will do.
ARG RUNTIME_IMAGE=mcr.microsoft.com/dotnet/aspnet:10.0
# The same for the builder's own architecture.
ARG NATIVE_IMAGE=$RUNTIME_IMAGE

FROM $SDK_IMAGE AS build
WORKDIR /source
COPY . .
RUN packaging/install.sh /opt/kafka

# A stage of its own, so that an image for another architecture needs no emulator.
FROM $NATIVE_IMAGE AS directories
WORKDIR /image
# The group may write as well: some platforms choose the user, but run it in group 0.
RUN mkdir -p var/lib/kafka/data mnt/shared/config bitnami/kafka \
    && chown -R "$APP_UID:0" var/lib/kafka bitnami \
    && chmod -R g=u var/lib/kafka bitnami

# The system's lz4 and zstd cost less than the managed ones. Debian and Ubuntu always have them, because apt needs them.
FROM $RUNTIME_IMAGE
COPY --from=directories /image/ /
COPY --from=build /opt/kafka /opt/kafka
COPY packaging/container-run.sh /etc/kafka/docker/run
USER $APP_UID
WORKDIR /opt/kafka
EXPOSE 9092
VOLUME /var/lib/kafka/data
HEALTHCHECK --interval=10s --timeout=20s --start-period=5m CMD ["/opt/kafka/libs/barnabas", "server", "health", "--container"]
CMD ["/etc/kafka/docker/run"]
