using System.Diagnostics.Metrics;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Wire;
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

    [Fact]
    public async Task By_default_a_job_returns_after_a_growing_back_off_and_is_never_given_up()
    {
        _bench.ConfigureOnly();
        _bench.Append(1);
        await _a.FetchAsync();
        foreach (var (i, seconds) in new[] { 2, 4, 8, 16, 32, 60, 60, 60 }.Index())
        {
            await _a.AcknowledgeAsync(0, 0, Release);
            _bench.AdvanceMs((seconds * 1000) - 10);
            Assert.Equal("", await _a.FetchAsync());
            var polling = _a.PollAsync();
            _bench.AdvanceMs(20 + (seconds * 1000 / 16));
            Assert.Equal($"0-0#{i + 2}", await polling);
        }

        Assert.Empty(Events);
        Assert.Equal((false, 1L), (_bench.Status.GivesUp, _bench.Status.Failing));
        Assert.InRange(_bench.Status.FailingMs, 242_000, 260_000);
    }

    [Theory]
    [InlineData("share.delivery.count.limit", "5")]
    [InlineData("group.share.delivery.count.limit", "5")]
    [InlineData("errors.deadletterqueue.topic.name", "dlq.mail")]
    public async Task A_limit_or_a_dead_letter_topic_that_the_user_has_set_ends_a_job(string key, string value)
    {
        bool isOfBroker = key.StartsWith("group.", StringComparison.Ordinal);
        using var bench = new SharingBench(isOfBroker ? [(key, value)] : []);
        bench.Configure(isOfBroker ? [] : [(key, value)]);
        bench.Append(1);
        var member = bench.Member("a");
        for (int count = 1; count <= 5; count++)
        {
            Assert.Equal($"0-0#{count}", await member.FetchAsync());
            await member.AcknowledgeAsync(0, 0, Release);
        }

        await Wait.UntilAsync(() => Task.FromResult(bench.Status.StartOffset == 1));
    }

    [Fact]
    public async Task A_member_that_says_it_writes_its_own_dead_letters_is_promised_nothing()
    {
        var response = await _a.SendAsync(static request =>
            request.UnknownTaggedFields = [new RawTaggedField(ExtensionTags.SharePause, new byte[] { 0, 1 })]);

        Assert.Equal([0], Assert.Single(response.UnknownTaggedFields!).Data.ToArray());
    }

    [Fact]
    public async Task The_status_names_the_record_that_holds_the_queue_up_and_not_one_that_waits()
    {
        _bench.ConfigureOnly(("share.partition.max.record.locks", "100"));
        _bench.Append(200);
        await _a.FetchAsync(100);
        await _a.AcknowledgeAsync(0, 49, Release);

        Assert.Equal("100-149#1", await _a.FetchAsync(100));
        Assert.Equal((true, 50L, QueueHead.Acquired, 50L), (_bench.Status.IsFull, _bench.Status.StartOffset, _bench.Status.Head, _bench.Status.Released));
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

        Assert.Equal(("2-3#1 2-3#1", $"0-0#{limit}"), (ShareMember.Describe(good), await _a.FetchAsync()));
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
