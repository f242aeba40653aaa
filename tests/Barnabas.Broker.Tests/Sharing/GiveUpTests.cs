using System.Diagnostics.Metrics;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using static Barnabas.Coordination.Sharing.AcknowledgeType;

namespace Barnabas.Broker.Tests.Sharing;

/// <summary>No job ends without a trace, or because of another one.</summary>
public sealed class GiveUpTests : IDisposable
{
    private readonly SharingBench _bench = new();
    private readonly ShareMember _a;

    public GiveUpTests() => _a = _bench.Member("a");

    private IEnumerable<string> Events => _bench.History.Find(new HistoryQuery(HistoryKind.Group, SharingBench.Group))
        .Select(static happened => happened.Text.Split(". ")[0]);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task Every_kind_of_give_up_is_logged_counted_and_explained()
    {
        _bench.Configure(("share.delivery.count.limit", "2"));
        _bench.Append(8);
        _bench.Partition.DeleteRecordsBefore(3);
        await _a.FetchAsync();
        await _a.AcknowledgeAsync(3, 6, Reject, Reject, Release, Accept);
        await _a.FetchAsync();
        await _a.AcknowledgeAsync(5, 5, Release);
        _bench.NameDeadLetterTopic();
        await _a.AcknowledgeAsync(7, 7, Reject);
        await Wait.UntilAsync(() => Task.FromResult(_bench.Status.DeadLetters == 1));

        Assert.Equal(
            [
                "dropped 3 records at offsets 0 to 2: deleted from the topic before being settled",
                "dropped 2 records at offsets 3 to 4: rejected by a consumer",
                "dropped the record at offset 5: share.delivery.count.limit was reached",
                "dead-lettered the record at offset 7: rejected by a consumer",
            ],
            Events);
        Assert.Equal(4, _bench.Log.Texts.Count(static line => line.Contains("Share group mailers d")));
        Assert.Equal(["expired dropped 3", "rejected dropped 2", "delivery_limit dropped 1", "rejected dead_letter 1"], Counts());
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(10)]
    public async Task A_last_delivery_is_alone_in_its_response(int limit)
    {
        _bench.Configure(("share.delivery.count.limit", $"{limit}"));
        _bench.Initial = _bench.Initial with { Batches = [new(0, 1, 0, (short)(limit - 1))] };
        var other = _bench.Disk.Add("other");
        _bench.Append(4);
        _bench.Append(4, other);
        await _a.FetchAsync();
        await _a.FetchAsync();

        var good = await _a.SendAsync(request => request.Topics = [new() { TopicId = other.TopicId, Partitions = [new()] }]);
        _bench.Append(1);

        Assert.Equal(("2-3#1", $"0-0#{limit}"), (ShareMember.Describe(good), await _a.FetchAsync()));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(0, false)]
    [InlineData(9, true)]
    [InlineData(11, true)]
    public async Task A_recreated_group_does_not_inherit_the_state_in_memory(long start, bool sessionEnds)
    {
        await StickAsync();
        await (sessionEnds ? _a.CloseAsync() : Task.CompletedTask);
        _bench.Append(2);
        _bench.Recreate(start);

        Assert.Equal($"{start}-11#1", await _bench.Member("b").PollAsync());
    }

    [Fact]
    public async Task The_dead_letter_of_a_deleted_group_is_not_retried()
    {
        await StickAsync();
        await _a.CloseAsync();
        _bench.Recreate(0);

        await Wait.UntilAsync(() => Task.FromResult(_bench.Leaders.Describe(null).Count == 0), () => _bench.AdvanceMs(10_000));
        Assert.Single(_bench.DeadLetterAttempts);
    }

    [Fact]
    public async Task A_huge_batch_is_acquired_only_as_far_as_its_state_can_be_stored()
    {
        _bench.Append(SharePartition.MaxRoundedInFlight + 1000, valueBytes: 0);

        Assert.Equal($"0-{SharePartition.MaxRoundedInFlight - 1}#1", await _a.FetchAsync());
    }

    [Fact]
    public async Task A_slow_coordinator_leaves_a_member_the_time_to_renew_its_other_locks()
    {
        _bench.Append(2);
        await _a.FetchAsync();
        var write = _bench.HoldNextWrite();
        var accepting = _a.AcknowledgeAsync(0, 0, Accept);
        _bench.AdvanceMs(10_000);

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, await accepting);
        Assert.Equal(ErrorCode.None, await _a.AcknowledgeAsync(1, 1, Renew));

        accepting = _a.AcknowledgeAsync(1, 1, Accept);
        _bench.AdvanceMs(20_000);
        write.SetResult(ErrorCode.None);
        Assert.Equal((ErrorCode.None, 2L), (await accepting, _bench.Status.StartOffset));
    }

    private async Task StickAsync()
    {
        _bench.NameDeadLetterTopic();
        _bench.DeadLetterProblem = "The topic is missing.";
        _bench.Append(10);
        await _a.FetchAsync();
        await _a.AcknowledgeAsync(0, 8, Accept);
        await _a.AcknowledgeAsync(9, 9, Reject);
        await Wait.UntilAsync(() => Task.FromResult(_bench.Status.DeadLetterProblem is not null));
    }

    private List<string> Counts()
    {
        using var meter = new Meter("test");
        _bench.GiveUps.Declare(new Barnabas.Broker.Metrics.Instruments(meter, 100));
        return [.. MeterReadings.Observe(instrument => instrument.Meter == meter)
            .Select(static one => $"{one.Labels[2]} {one.Labels[3]} {one.Value}")];
    }
}
