using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Telemetry;
using Barnabas.Client.Telemetry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Telemetry;

public sealed class MetricsTests(Cluster cluster)
{
    [Fact]
    public async Task Messages_and_durations_are_counted_by_the_conventions_names()
    {
        string topic = await cluster.NewTopicAsync();
        using var seen = new MeterReadings(
            static instrument => instrument.Meter.Name is KafkaTelemetry.MeterName or HostingTelemetry.MeterName);

        await using (var producer = cluster.Kafka.CreateProducer<int, int>())
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(i => producer.SendAsync(new(topic, i, i))));
        }

        var script = new Counting(10);
        var builder = cluster.NewHost();
        builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
        builder.Services.AddSingleton(script);
        builder.Services.AddKafkaConsumerService<int, int>(new() { Topics = [topic] }, options => options with { GroupId = topic, AutoOffsetReset = AutoOffsetReset.Earliest })
            .HandleBatches<Handler>();
        using (IHost host = builder.Build())
        {
            await host.StartAsync().WaitAsync(Cluster.Bound);
            await script.Done.WaitAsync(Cluster.Bound);
            await host.StopAsync().WaitAsync(Cluster.Bound);
        }

        var ours = seen.All.Where(measured => Equals(measured.Tags.GetValueOrDefault("messaging.destination.name"), topic)).ToList();
        Assert.All(ours, static measured => Assert.Equal("kafka", measured.Tags["messaging.system"]));
        Assert.Equal(10, ours.Where(static measured => measured.Instrument == "messaging.client.sent.messages").Sum(static measured => measured.Value));
        Assert.Equal(10, ours.Where(static measured => measured.Instrument == "messaging.client.consumed.messages").Sum(static measured => measured.Value));
        Assert.All(ours.Where(static measured => measured.Instrument == "messaging.client.consumed.messages"), measured => Assert.Equal(topic, measured.Tags["messaging.consumer.group.name"]));
        string[] operations = [.. ours.Where(static measured => measured.Instrument == "messaging.client.operation.duration").Select(static measured => (string)measured.Tags["messaging.operation.name"]!).Distinct().Order()];
        Assert.Equal(["poll", "send"], operations);
        Assert.Contains(ours, static measured => measured.Instrument == "messaging.process.duration" && measured.Value >= 0);
    }

    private sealed class Counting(int expected)
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _count;

        public Task Done => _done.Task;

        public void Add(int count)
        {
            if (Interlocked.Add(ref _count, count) == expected)
            {
                _done.SetResult();
            }
        }
    }

    private sealed class Handler(Counting counting) : IBatchHandler<int, int>
    {
        public Task HandleAsync(ConsumerRecords<int, int> records, CancellationToken cancellation)
        {
            counting.Add(records.Count);
            return Task.CompletedTask;
        }
    }
}
