using System.Collections.Immutable;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Errors;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Replication;

public sealed class MinInSyncTests
{
    [Fact]
    public async Task Partition_with_too_few_replicas_in_sync_refuses_only_acks_all()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, InMemoryConnections = true });
        var configs = ImmutableDictionary<string, string>.Empty.Add("min.insync.replicas", "2");
        (await kafka.Admin.CreateTopicsAsync([new("orders") { Assignments = [[1, 2]], Configs = configs }])).EnsureSuccess();
        await kafka.Node(2).StopAsync();
        // Metadata is applied in order, so a broker that takes records of this topic knows that the other has left.
        (await kafka.Admin.CreateTopicsAsync([new("later") { Assignments = [[1]] }])).EnsureSuccess();
        await using var careful = kafka.CreateProducer<int, int>(new() { Acks = Acks.All, EnableIdempotence = false, Retries = 0 });
        await using var hasty = kafka.CreateProducer<int, int>(new() { Acks = Acks.Leader, EnableIdempotence = false });
        await hasty.SendAsync(new("later", 0, 0));

        var refusal = await Assert.ThrowsAnyAsync<KafkaException>(() => careful.SendAsync(new("orders", 0, 0)));

        Assert.Equal(ErrorCode.NotEnoughReplicas, refusal.Code);
        Assert.Equal(0, (await hasty.SendAsync(new("orders", 0, 1))).Offset);
    }
}
