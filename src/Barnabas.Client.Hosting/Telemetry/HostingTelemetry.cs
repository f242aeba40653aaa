namespace Barnabas.Client.Hosting.Telemetry;

/// <summary>
/// Names of the activity source and the meter of hosted consumers. Those of the clients are in <see cref="Client.Telemetry.KafkaTelemetry"/>.
/// </summary>
public static class HostingTelemetry
{
    /// <summary>
    /// The activity source of spans such as <c>process orders</c>: one for each batch that a handler processes, linked to the spans that sent its records.
    /// </summary>
    public const string ActivitySourceName = "Barnabas.Client.Hosting";

    /// <summary>The meter of <c>messaging.process.duration</c>, and of the counters of retried, dead-lettered and skipped records.</summary>
    public const string MeterName = "Barnabas.Client.Hosting";
}
