using static Barnabas.Client.Configuration.Definitions.KeyForm;

namespace Barnabas.Client.Configuration.Definitions;

/// <summary>The keys that all clients share: addresses, connections, back-off and metadata. Immutable.</summary>
internal static class ConnectionKeys
{
    public static ClientKey[] All { get; } =
    [
        List("bootstrap.servers", null, "Some brokers as host:port, separated by commas; the others are found through them.").For(ClientKind.Admin, "").ActedOn(),
        List("bootstrap.controllers", "", "Some controllers as host:port, separated by commas, to talk to instead of brokers.").Of(ClientKind.Admin).ActedOn(),
        Long("bootstrap.resolve.timeout.ms", 0, "How long to keep trying to resolve the names of the bootstrap addresses.").From(0),
        Text("client.id", "", "The client's name in the broker's logs and quotas. By default, a producer is named producer, and a consumer consumer-HOST.")
            .ActedOn(),
        Text("client.rack", "", "The client's rack, so that a consumer can read from a nearby replica.").Of(ClientKind.Consumer).ActedOn(),
        Text("client.dns.lookup", "use_all_dns_ips", "Whether to try all addresses of a host name.").Allowing(AllowedValues.OneOf("use_all_dns_ips", "resolve_canonical_bootstrap_servers_only")),
        Int("request.timeout.ms", 30_000, "How long to wait for the response to a request.").From(0).ActedOn(),
        Int("default.api.timeout.ms", 60_000, "How long a call may take, retries included, unless it is given a timeout of its own.").Of(ClientKind.Consumer | ClientKind.Admin).From(0).ActedOn(),
        Int("retries", int.MaxValue, "How often a failed request is sent again. Time limits are the better bound.").Of(ClientKind.Producer | ClientKind.Admin).Allowing(AllowedValues.Between(0, int.MaxValue)).ActedOn(),
        Long("retry.backoff.ms", 100, "The pause before the first retry; it doubles with each further one.").From(0).ActedOn(),
        Long("retry.backoff.max.ms", 1000, "The longest pause before a retry.").From(0).ActedOn(),
        Long("reconnect.backoff.ms", 50, "The pause before reconnecting to a broker; it doubles with each failure.").From(0).ActedOn(),
        Long("reconnect.backoff.max.ms", 1000, "The longest pause before reconnecting to a broker.").From(0).ActedOn(),
        Long("socket.connection.setup.timeout.ms", 10_000, "How long connecting may take; the limit doubles with each failure.").ActedOn(),
        Long("socket.connection.setup.timeout.max.ms", 30_000, "The highest limit that failures can raise that to.").ActedOn(),
        Long("connections.max.idle.ms", 540_000, "Idle connections are closed after this time; a negative value keeps them open.").For(ClientKind.Admin, "300000").Synonym("0", "-1").ActedOn(),
        Int("send.buffer.bytes", -1, "The socket's send buffer. -1 lets the operating system size it for each connection; a fixed size, such as Kafka's default, never adapts.").From(-1).ActedOn(),
        Int("receive.buffer.bytes", -1, "The socket's receive buffer. -1 lets the operating system size it for each connection; a fixed size, such as Kafka's default, never adapts.").From(-1).ActedOn(),
        Long("metadata.max.age.ms", 300_000, "Metadata is refreshed after this time even if nothing seems to have changed.").From(0).ActedOn(),
        Flag("metadata.cluster.check.enable", true, "Whether brokers are asked to confirm their cluster and id on each new connection.").ActedOn(),
        Text("metadata.recovery.strategy", "rebootstrap", "Whether to start again from bootstrap.servers if no known broker responds.").Allowing(AllowedValues.OneOfIgnoringCase("rebootstrap", "none")).ActedOn(),
        Long("metadata.recovery.rebootstrap.trigger.ms", 300_000, "Without metadata for this long, the client starts again from bootstrap.servers.").From(0).ActedOn(),
        Text("security.protocol", "PLAINTEXT", "How connections are protected.").Allowing(AllowedValues.OneOfIgnoringCase("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL")).ActedOn(),
        List("config.providers", "", "Sources of values that are kept outside the configuration.").ActedOn(),
        Flag("enable.metrics.push", true, "Whether the client sends its metrics to the cluster if asked to.").ActedOn().For(ClientKind.Admin, "false"),
        List("metric.reporters", "org.apache.kafka.common.metrics.JmxReporter", "Classes that report metrics. This client publishes them through System.Diagnostics.Metrics."),
        Int("metrics.num.samples", 2, "How many samples a metric is computed from.").From(1),
        Text("metrics.recording.level", "INFO", "How detailed the metrics are.").Allowing(AllowedValues.OneOf("INFO", "DEBUG", "TRACE")),
        Long("metrics.sample.window.ms", 30_000, "The time that one sample of a metric covers.").From(0),
    ];
}
