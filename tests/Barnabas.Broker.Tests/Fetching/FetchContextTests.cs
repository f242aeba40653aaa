using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Memory;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Tests.Fetching;

public sealed class FetchContextTests
{
    private readonly FetchSessionCache _cache = new(slots: 1, MemoryBudget.Unlimited(), TimeProvider.System, new Random(1));
    private readonly FetchKey _key = FetchKey.ById(Guid.NewGuid(), 0);
    private readonly int _id;

    public FetchContextTests() => _id = _cache.TryCreate([new(_key) { CurrentLeaderEpoch = 1 }], usesTopicIds: true, isFromFollower: false)!.Id;

    [Fact]
    public void Session_remembers_the_latest_leader_epoch()
    {
        Continue(1, [new(_key) { CurrentLeaderEpoch = 2 }]);
        Assert.Equal(2, Assert.Single(Continue(2, [])).CurrentLeaderEpoch);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void High_watermark_is_sent_again_in_a_new_leader_epoch(int leaderEpoch, bool isSent)
    {
        var result = FetchPartitionResult.Failed(ErrorCode.None) with { HighWatermark = 7 };
        Assert.True(Assert.Single(Continue(1, [])).HasNews(result, remember: true));

        Assert.Equal(isSent, Assert.Single(Continue(2, [new(_key) { CurrentLeaderEpoch = leaderEpoch }])).HasNews(result, remember: true));
    }

    [Fact]
    public void Topic_that_was_created_again_replaces_its_predecessor_in_the_session()
    {
        var successor = FetchKey.ById(Guid.NewGuid(), 0);
        Assert.Equal(successor, Assert.Single(Continue(1, [new(successor)], _key)).Key);
    }

    [Theory]
    [InlineData(1, 10_000, true)]
    [InlineData(1, 10_001, false)]
    [InlineData(FetchSession.InitialEpoch, 10_000, true)]
    [InlineData(FetchSession.InitialEpoch, 10_001, false)]
    public void Session_keeps_only_so_many_partitions_that_do_not_exist(int epoch, int unknown, bool isKept)
    {
        FetchedPartition[] partitions = [.. Enumerable.Range(1, unknown).Select(index => new FetchedPartition(_key with { Partition = index }))];
        FetchContext.Resolve(_cache, new(_id, epoch, UsesTopicIds: true, IsFromFollower: false, partitions, []), out var context);

        int id = context!.Conclude([.. partitions.Select(static partition => (partition, FetchPartitionResult.Failed(ErrorCode.UnknownTopicOrPartition)))]);

        Assert.Equal((isKept, isKept ? 1 : 0), (id != FetchSession.InvalidId, _cache.Count));
    }

    private IReadOnlyList<FetchedPartition> Continue(int epoch, FetchedPartition[] partitions, params FetchKey[] forgotten)
    {
        var request = new FetchSessionRequest(_id, epoch, UsesTopicIds: true, IsFromFollower: false, partitions, forgotten);
        Assert.Equal(ErrorCode.None, FetchContext.Resolve(_cache, request, out _));
        return [.. _cache.Find(_id)!.Partitions];
    }
}
