using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Protocol.Apis;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 offers only the versions of an API that an earlier Apache Kafka has.</summary>
[Slow]
public sealed class OlderPeerTests
{
    private const string Topic = "orders";

    [Fact]
    public async Task Leader_of_kafka_3_4_is_followed()
    {
        await using var site = await QuorumSite.StartAsync();
        var old = await site.StartBrokerAsync(1, adjust: UpTo(ApiKey.Fetch, 13), settings: "min.insync.replicas=2");
        var follower = await site.StartBrokerAsync(2);
        await QuorumSite.CreateTopicAsync(old, Topic, 1, 2);

        await QuorumSite.UntilWrittenAsync(old, Topic);

        follower.Partitions.FindReplica(Topic, 0, out var replica);
        Assert.Equal(1, replica!.Log.LogEndOffset);
    }

    [Fact]
    public async Task Transaction_of_a_coordinator_of_kafka_3_5_is_taken_without_verification()
    {
        await using var site = await QuorumSite.StartAsync();
        var old = await site.StartBrokerAsync(
            1, null, UpTo(ApiKey.AddPartitionsToTxn, 3), "transaction.state.log.num.partitions=1", "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1");
        await using (var admin = ZooKeeperSite.AdminOf(old))
        {
            (await admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["transaction.version"] = new(0, FeatureUpgradeType.SafeDowngrade) })).EnsureSuccess();
        }

        await using var producer = new KafkaProducer<int, int>(new() { BootstrapServers = $"127.0.0.1:{old.Listeners[0].Port}", TransactionalId = "payments", DeliveryTimeoutMs = 40_000 });
        await producer.InitTransactionsAsync();
        var leader = await site.StartBrokerAsync(2);
        await QuorumSite.CreateTopicAsync(leader, Topic, 2);

        producer.BeginTransaction();
        await producer.SendAsync(new ProducerRecord<int, int>(Topic, 0, null, 0, 0));
        await producer.CommitTransactionAsync();

        await QuorumSite.UntilAsync(() => leader.Partitions.Find(Topic, 0, out var partition) == default && partition!.Log.LastStableOffset == 2);
    }

    private static Func<BrokerOptions, BrokerOptions> UpTo(ApiKey key, short version) =>
        Interceptor.Of(key, static (real, context, body) => real.HandleAsync(context, body), version);
}
