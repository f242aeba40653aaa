using Barnabas.Client.Telemetry;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>How far a consumer is behind, as a metric.</summary>
public sealed class LagTests : ScriptedConsumers
{
    [Fact]
    public async Task Lag_and_lead_are_measured_by_partition_and_for_the_consumer()
    {
        Cluster.AddTopic("u");
        Write(Partition, "a", "b", "c", "d", "e");
        Partition.DeleteTo(1);
        await using var consumer = Consumer(change: static options => options with { MaxPollRecords = 1, ClientId = "lagging" });
        Assert.Empty(Measure());
        consumer.Assign([T0, new("u", 0)]);
        await ReadAsync(consumer, 1);
        await PollUntilEmptyFetchAsync();

        Assert.Equal(
            [
                "records-lag t-0 3", "records-lag u-0 0", "records-lag-max 3", "records-lead t-0 1", "records-lead u-0 0", "records-lead-min 0",
            ],
            Measure());

        async Task PollUntilEmptyFetchAsync()
        {
            while (Measure().Count < 6)
            {
                await Time.PassAsync(TimeSpan.Zero, TimeSpan.FromSeconds(60));
            }
        }
    }

    private static List<string> Measure()
    {
        var measured = MeterReadings
            .Observe(static instrument => instrument is { Meter.Name: KafkaTelemetry.ConsumerMeterName, IsObservable: true }
                && instrument.Meter.Tags!.Contains(new("client-id", "lagging")))
            .Select(static one => $"{one.Instrument} {(one.Labels is [var topic, var index] ? $"{topic}-{index} " : "")}{one.Value}");
        return [.. measured.Order(StringComparer.Ordinal)];
    }
}
