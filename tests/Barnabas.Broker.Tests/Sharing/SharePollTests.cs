using System.Collections.Concurrent;
using Barnabas.Broker.Sharing;
using Barnabas.Protocol.Errors;
using static Barnabas.Coordination.Sharing.AcknowledgeType;

namespace Barnabas.Broker.Tests.Sharing;

/// <summary>What ends a long poll. The clock stands still, so a missed wake-up fails the test.</summary>
public sealed class SharePollTests : IDisposable
{
    private readonly SharingBench _bench = new();
    private readonly ShareMember _a;
    private readonly ShareMember _b;

    public SharePollTests() => (_a, _b) = (_bench.Member("a"), _bench.Member("b"));

    public void Dispose() => _bench.Dispose();

    [Fact]
    [Slow]
    public async Task A_batch_goes_to_as_many_of_the_oldest_polls_as_it_has_records_for()
    {
        var polls = Enumerable.Range(0, 1500).Select(i => _bench.Member($"m{i}").PollAsync(1)).ToList();
        _bench.Append(1400);
        Assert.Equal(Enumerable.Range(0, 1400).Select(static i => $"{i}-{i}#1"), await Task.WhenAll(polls[..1400]));
        Assert.DoesNotContain(polls[1400..], static poll => poll.IsCompleted);

        _bench.Disk.Partitions.Remove(_bench.Partition.TopicId, [0]);
        _bench.Partition.OnRemoved(isDeleted: true);
        Assert.All(await Task.WhenAll(polls[1400..]), static error => Assert.Equal(nameof(ErrorCode.UnknownTopicId), error));
        Assert.Empty(_bench.Leaders.Describe(null));
    }

    [Fact]
    public void One_fetch_is_woken_at_a_time_and_none_for_what_it_has_seen()
    {
        var queue = new FetchQueue { Version = 2 };
        WaitingFetch informed = new(), first = new(), second = new();
        queue.Add(informed, 2);
        var place = queue.Add(first, 1);
        queue.Add(second, 1);
        Assert.Same(first, queue.TakeNext());
        Assert.False(queue.CanWake);
        queue.Remove(place);
        Assert.Same(second, queue.TakeNext());
    }

    [Theory]
    [InlineData("release", "0-0#2")]
    [InlineData("accept", "100-100#1")]
    [InlineData("close", "0-0#2")]
    [InlineData("expire", "0-0#2")]
    [InlineData("retention", "100-149#1")]
    public async Task A_poll_of_a_full_partition_ends_when_records_become_free(string cause, string acquired)
    {
        _bench.Configure(("share.partition.max.record.locks", "100"));
        _bench.Append(200);
        await _a.FetchAsync(1);
        _bench.AdvanceMs(1);
        await _b.FetchAsync(500);
        var polling = _bench.Member("c").PollAsync(500);
        Assert.True(_bench.Status.IsFull);
        await (cause switch
        {
            "release" => _a.AcknowledgeAsync(0, 0, Release),
            "accept" => _a.AcknowledgeAsync(0, 0, Accept),
            "close" => _a.CloseAsync(),
            "expire" => Task.Run(() => _bench.AdvanceMs(29_999)),
            _ => Task.Run(() => _bench.Partition.DeleteRecordsBefore(50)),
        });
        Assert.Equal(acquired, await polling);
    }

    [Fact]
    public async Task A_poll_waits_for_its_minimum_of_bytes_until_its_time_is_up_and_does_not_hold_up_others()
    {
        var patient = _a.SendAsync(static request => (request.MinBytes, request.MaxWaitMs) = (1000, 500));
        var eager = _b.PollAsync();
        _bench.Append(1);
        Assert.Equal("0-0#1", await eager);
        _bench.Append(1);
        Assert.False(patient.IsCompleted);
        _bench.Append(1, valueBytes: 1000);
        Assert.Equal("1-2#1", ShareMember.Describe(await patient));

        patient = _a.SendAsync(static request => (request.MinBytes, request.MaxWaitMs) = (1000, 500));
        _bench.Append(1);
        _bench.AdvanceMs(500);
        Assert.Equal("3-3#1", ShareMember.Describe(await patient));
    }

    [Fact]
    public async Task A_poll_does_not_wait_for_its_minimum_of_bytes_at_the_end_of_a_closed_segment()
    {
        _bench.Append(1);
        _bench.Partition.Log.Roll();

        Assert.Equal("0-0#1", ShareMember.Describe(await _a.SendAsync(static request => (request.MinBytes, request.MaxWaitMs) = (1000, 500))));
    }

    [Fact]
    public async Task The_next_request_of_a_session_ends_its_poll()
    {
        _bench.Append(1);
        await _a.FetchAsync();
        var polling = _a.PollAsync();
        Assert.Equal(ErrorCode.None, await _a.AcknowledgeAsync(0, 0, Release));
        Assert.Equal("", await polling);
    }

    [Fact]
    public async Task An_error_of_one_partition_ends_only_the_first_poll()
    {
        var first = await _a.SendAsync(static request =>
        {
            request.Topics[0].Partitions.Add(new() { PartitionIndex = 7 });
            request.MaxWaitMs = ShareMember.LongPollMs;
        });
        Assert.Equal(nameof(ErrorCode.UnknownTopicOrPartition), ShareMember.Describe(first));
        var polling = _a.PollAsync();
        _bench.Append(1);
        Assert.Equal("UnknownTopicOrPartition 0-0#1", await polling);
    }

    [Fact]
    [Slow]
    public async Task Concurrent_members_get_every_record_once_and_miss_no_wake_up()
    {
        const int Records = 20_000;
        _bench.OnWrite = static () => Random.Shared.Next(2) == 0 ? Task.FromResult(ErrorCode.None) : Task.Run(static () => ErrorCode.None);
        _bench.Configure(("share.partition.max.record.locks", "100"));
        ConcurrentDictionary<long, int> accepted = [];
        var members = Enumerable.Range(0, 16).Select(i => Task.Run(async () =>
        {
            var member = _bench.Member($"m{i}");
            for (string got; !(got = await member.PollAsync(1 + i)).Contains("Leader");)
            {
                foreach (long[] range in got.Split(' ').Select(static range => Array.ConvertAll(range.Split('-', '#'), long.Parse)))
                {
                    bool releases = range[2] == 1 && range[0] % 7 == 0;
                    Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(range[0], range[1], releases ? Release : Accept));
                    for (long offset = range[0]; offset <= range[1] && !releases; offset++)
                    {
                        Assert.True(accepted.TryAdd(offset, i));
                    }
                }
            }
        })).ToList();
        for (int i = 0; i < Records / 10; i++)
        {
            _bench.Append(10);
        }

        await Wait.UntilAsync(() => Task.FromResult(accepted.Count == Records || members.Exists(static member => member.IsCompleted)));
        _bench.Leaders.Stop();
        await Task.WhenAll(members);
        Assert.Equal(Records, accepted.Count);
    }
}
