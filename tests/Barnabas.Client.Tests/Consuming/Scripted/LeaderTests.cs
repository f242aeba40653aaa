using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

public sealed class LeaderTests : ScriptedConsumers
{
    [Fact]
    public async Task Leader_that_the_refusal_names_is_asked_without_metadata()
    {
        Write(Partition, "a");
        await using var consumer = Reader();
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        // Metadata would tell it too: it must not be needed.
        Cluster.On(ApiKey.Metadata, StaleMetadata.Of(Partition));

        Partition.MoveTo(2);
        Write(Partition, "b", "c");

        Assert.Equal(["b", "c"], await ReadAsync(consumer, 2));
        Assert.True(Cluster.Broker(2).Count(ApiKey.Fetch) > 0);
    }

    [Fact]
    public async Task Refusal_that_names_a_newer_leader_costs_no_pause()
    {
        Write(Partition, "a");
        await using var consumer = Reader(static options => options with { RetryBackoffMs = 60_000, RetryBackoffMaxMs = 60_000, FetchMaxWaitMs = 10 });
        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        TimeSpan before = Time.Elapsed;

        Partition.MoveTo(2);
        Write(Partition, "b");

        Assert.Equal(["b"], await ReadAsync(consumer, 1));
        Assert.True(Time.Elapsed - before < TimeSpan.FromSeconds(30), $"It took {Time.Elapsed - before}.");
    }

    [Fact]
    public async Task Leader_that_an_old_broker_does_not_name_is_found_by_metadata()
    {
        foreach (FakeBroker broker in Cluster.Brokers)
        {
            broker.Support(ApiKey.Fetch, 4, 11);
        }

        Write(Partition, "a");
        await using var consumer = Reader();
        Assert.Equal(["a"], await ReadAsync(consumer, 1));

        Partition.MoveTo(2);
        Write(Partition, "b");

        Assert.Equal(["b"], await ReadAsync(consumer, 1));
        Assert.All(Cluster.Broker(2).Received<FetchRequest>(), static request => Assert.Equal(0, request.SessionId));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Preferred_replica_that_refuses_or_disconnects_is_left_for_the_leader(bool disconnects)
    {
        Write(Partition, "a");
        Cluster.Broker(1).Next(ApiKey.Fetch, RedirectTo(2));
        Cluster.Broker(2).On(ApiKey.Fetch, disconnects ? FakeReply.Drop : FakeReply.Default);
        await using var consumer = Reader();

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Assert.Equal(1, Cluster.Broker(2).Count(ApiKey.Fetch));
    }

    [Fact]
    public async Task Preferred_replica_that_the_metadata_lacks_is_looked_up()
    {
        Write(Partition, "a");
        await using var consumer = Reader(static options => options with { MetadataMaxAgeMs = int.MaxValue });
        await ReadAsync(consumer, 1);
        FakeBroker added = Cluster.AddBroker(3);

        Cluster.Broker(1).On(ApiKey.Fetch, RedirectTo(3));
        Write(Partition, "b");

        await Time.RunAsync(added.AskedAsync(ApiKey.Fetch).WaitAsync(Bound, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Lagging_replica_does_not_reset_the_position_when_the_preference_expires_during_the_fetch()
    {
        Write(Partition, "a");
        TaskCompletionSource expired = new();
        var outOfRange = FakeReply.Change<FetchResponse>(static response => response.Responses[0].Partitions[0].ErrorCode = ErrorCode.OffsetOutOfRange);
        Cluster.Broker(1).Next(ApiKey.Fetch, RedirectTo(2));
        Cluster.Broker(2).Next(ApiKey.Fetch, FakeReply.When(expired.Task, outOfRange));
        await using var consumer = Reader(static options => options with { MetadataMaxAgeMs = 5000 });
        consumer.Seek(T0, 0);
        await Time.RunAsync(Cluster.Broker(2).AskedAsync(ApiKey.Fetch));

        Time.AdvanceMs(5000);
        expired.SetResult();

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Assert.Equal(0, Cluster.Count(ApiKey.ListOffsets));
    }

    private static FakeReply RedirectTo(int replica) => FakeReply.Change<FetchResponse>(response =>
    {
        response.Responses[0].Partitions[0].PreferredReadReplica = replica;
        response.Responses[0].Partitions[0].Records = RecordData.Empty;
    });
}
