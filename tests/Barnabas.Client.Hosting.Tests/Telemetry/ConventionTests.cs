using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Barnabas.Client.Hosting.Tests.Consuming;

namespace Barnabas.Client.Hosting.Tests.Telemetry;

/// <summary>The attributes and boundaries that dashboards expect of consumers and handlers.</summary>
[Collection<Alone>]
public sealed class ConventionTests(Cluster cluster)
{
    [Fact]
    public async Task Spans_name_the_server_and_the_place_of_a_single_record()
    {
        string topic = await cluster.NewTopicAsync();
        using var spans = new Spans();
        await cluster.Kafka.FillAsync(topic, 1);
        await using var service = new Instance(cluster.Kafka, topic);
        await service.StartAsync(Instance.Reading(topic), static (_, _) => Task.CompletedTask);

        Activity poll = await spans.NamedAsync("poll " + topic);
        Activity process = await spans.NamedAsync("process " + topic);
        Assert.All([poll, process], span => Assert.Equal(
            cluster.Kafka.BootstrapServers.Split(',')[0], $"{span.GetTagItem("server.address")}:{(int)span.GetTagItem("server.port")!}"));
        Assert.Equal("0", process.GetTagItem("messaging.destination.partition.id"));
        Assert.Equal(0L, process.GetTagItem("messaging.kafka.offset"));
    }

    [Fact]
    public async Task Histograms_advise_boundaries_and_keep_their_labels()
    {
        string topic = await cluster.NewTopicAsync();
        var instruments = new ConcurrentQueue<Instrument>();
        using var seen = new MeterReadings(instrument =>
        {
            instruments.Enqueue(instrument);
            return instrument.Name == "messaging.process.duration";
        });
        using var spans = new Spans();
        await cluster.Kafka.FillAsync(topic, 1);
        await using var service = new Instance(cluster.Kafka, topic);
        await service.StartAsync(Instance.Reading(topic), static (_, _) => Task.CompletedTask);
        await spans.NamedAsync("process " + topic);

        double[] conventions = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10];
        double[] defaults = [0, 5, 10, 25, 50, 75, 100, 250, 500, 750, 1000, 2500, 5000, 7500, 10_000];
        double[] both = [.. conventions.Union(defaults).Order()];
        Assert.Equal(both, BoundariesOf<double>(static one => one.Name == "messaging.process.duration"));
        Assert.Equal(both, BoundariesOf<double>(static one => one.Description == "Duration of polls that returned records."));
        Assert.Equal(64 << 20, BoundariesOf<long>(static one => one.Name == "fetch-size")?[^1]);
        Assert.Equal(
            ["messaging.system", "messaging.operation.name", "messaging.consumer.group.name", "messaging.destination.name"],
            seen.All.First(one => one.Labels.Contains(topic)).Tags.Keys);

        IReadOnlyList<T>? BoundariesOf<T>(Func<Instrument, bool> isWanted)
            where T : struct => ((Histogram<T>)instruments.First(isWanted)).Advice?.HistogramBucketBoundaries;
    }
}
