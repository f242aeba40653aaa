namespace Barnabas.Client.Telemetry;

/// <summary>
/// The names of the clients' activity source and meters, for <c>System.Diagnostics</c> and OpenTelemetry. Spans and the instruments of <see cref="MeterName"/>
/// follow OpenTelemetry's semantic conventions for messaging. If nothing listens, they add no cost per record.
/// </summary>
/// <remarks>
/// Histograms keep OpenTelemetry's default boundaries, from 0 to 10,000. Those of seconds add the boundaries of its
/// conventions for messaging, from 0.005 on. Those of bytes add the powers of two from 16 KiB to 64 MiB. A view of your
/// own replaces the advice.
/// </remarks>
public static class KafkaTelemetry
{
    /// <summary>
    /// The activity source of producers (<c>send orders</c>) and consumers (<c>poll orders</c>). While something listens to it, producers add the W3C trace
    /// context, <c>traceparent</c> and <c>tracestate</c>, to the headers of records that have none.
    /// </summary>
    /// <remarks>
    /// The process's <c>DistributedContextPropagator</c> writes the headers. The attributes <c>server.address</c> and
    /// <c>server.port</c> of a span name the first of <c>bootstrap.servers</c>. Metrics do not have these attributes.
    /// </remarks>
    public const string ActivitySourceName = "Barnabas.Client";

    /// <summary>The meter of <c>messaging.client.sent.messages</c>, <c>messaging.client.consumed.messages</c> and <c>messaging.client.operation.duration</c>.</summary>
    public const string MeterName = "Barnabas.Client";

    /// <summary>
    /// The meter of the producer's own metrics, under Kafka's names: <c>record-send-total</c>, <c>batch-size</c>, <c>buffer-available-bytes</c> and others.
    /// </summary>
    /// <remarks>
    /// A record that fails before it is in a batch, for example for lack of metadata, counts in
    /// <c>record-error-total</c>, but not in <c>messaging.client.sent.messages</c>.
    /// </remarks>
    public const string ProducerMeterName = "Barnabas.Client.Producer";

    /// <summary>
    /// The meter of the consumer's own metrics, under Kafka's names: <c>records-consumed-total</c>, <c>fetch-total</c>, <c>fetch-latency</c>,
    /// <c>fetch-size</c>.
    /// </summary>
    public const string ConsumerMeterName = "Barnabas.Client.Consumer";
}
