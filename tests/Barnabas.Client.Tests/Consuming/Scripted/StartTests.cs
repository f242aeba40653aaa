using Barnabas.Protocol.Apis;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>The round trips from a new consumer to its first record.</summary>
public sealed class StartTests : ScriptedConsumers
{
    [Fact]
    public async Task The_coordinator_is_found_on_the_bootstrap_connection_and_a_looked_up_offset_is_not_validated()
    {
        Write(Partition, "a");
        await using var consumer = Consumer("g");
        consumer.Subscribe(["t"]);

        await ReadAsync(consumer, 1);

        var metadata = Cluster.Requests.First(static request => request.Key == ApiKey.Metadata);
        var lookup = Cluster.Requests.First(static request => request.Key == ApiKey.FindCoordinator);
        Assert.Equal((metadata.BrokerId, metadata.Connection), (lookup.BrokerId, lookup.Connection));
        Assert.Equal(0, Cluster.Count(ApiKey.OffsetForLeaderEpoch));
    }
}
