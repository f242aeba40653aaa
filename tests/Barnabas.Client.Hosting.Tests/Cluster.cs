using Barnabas.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

[assembly: AssemblyFixture(typeof(Barnabas.Client.Hosting.Tests.Cluster))]

namespace Barnabas.Client.Hosting.Tests;

/// <summary>One broker for all tests here, which keep out of each other's way by names of their own.</summary>
public sealed class Cluster : IAsyncLifetime
{
    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private int _names;

    public KafkaCluster Kafka { get; private set; } = null!;

    public string NewName(string what) => $"{what}-{Interlocked.Increment(ref _names)}";

    /// <summary>A topic with one partition, unless more are asked for.</summary>
    public async Task<string> NewTopicAsync(int partitions = 1)
    {
        string topic = NewName("topic");
        await Kafka.CreateTopicAsync(topic, partitions);
        return topic;
    }

    /// <summary>A host whose configuration is this and nothing else; by default it knows where the cluster is.</summary>
    public HostApplicationBuilder NewHost(params (string Key, string? Value)[] configuration)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection([new("Kafka:bootstrap.servers", Kafka.BootstrapServers), .. configuration.Select(static pair => KeyValuePair.Create(pair.Key, pair.Value))]);
        return builder;
    }

    public async ValueTask InitializeAsync() =>
        Kafka = OtherBrokers.Address is { } address ? KafkaCluster.Attach(address) : await KafkaCluster.StartAsync();

    public ValueTask DisposeAsync() => Kafka.DisposeAsync();
}
