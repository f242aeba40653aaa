using Barnabas.Client.Hosting.Telemetry;

namespace Barnabas.Client.Hosting.Tests.Telemetry;

/// <summary>Adds up the counters of one group's services. Thread-safe.</summary>
internal sealed class Counts(string group) : IDisposable
{
    private readonly MeterReadings _readings = new(static instrument => instrument.Meter.Name == HostingTelemetry.MeterName);

    /// <summary>How many seconds the oldest record of a group has waited.</summary>
    public static double AgeOf(string group) => MeterReadings
        .Observe(static instrument => instrument.Name == "barnabas.service.oldest_waiting.age")
        .LastOrDefault(one => one.Labels[0] == group)?.Value ?? double.NaN;

    public long Of(string outcome, string reason) => _readings.All
        .Where(one => one.Instrument == $"barnabas.service.{outcome}.messages")
        .Where(one => group.Equals(one.Tags["messaging.consumer.group.name"]) && reason.Equals(one.Tags["barnabas.reason"]))
        .Sum(static one => (long)one.Value);

    public void Dispose() => _readings.Dispose();
}
