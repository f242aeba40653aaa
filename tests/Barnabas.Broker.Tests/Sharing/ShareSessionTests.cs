using Barnabas.Broker.Requests;
using Barnabas.Broker.Sharing;
using Barnabas.Coordination.ShareState;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using static Barnabas.Coordination.Sharing.AcknowledgeType;

namespace Barnabas.Broker.Tests.Sharing;

/// <summary>Sessions, malformed requests, and the lifetime of share partitions.</summary>
public sealed class ShareSessionTests : IDisposable
{
    private readonly SharingBench _bench = new();
    private readonly ShareMember _a;

    public ShareSessionTests()
    {
        _a = _bench.Member("a");
        _bench.Append(4);
    }

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Every_request_takes_the_next_epoch_and_the_last_one_releases_what_it_does_not_acknowledge(short version)
    {
        var member = _bench.Member("m", version: version);
        Assert.Equal(ErrorCode.InvalidShareSessionEpoch, await member.AcknowledgeAsync(0, 0, Accept));
        Assert.Equal(nameof(ErrorCode.ShareSessionNotFound), await member.FetchAsync());
        member.Epoch = 0;
        Assert.Equal("0-3#1", await member.FetchAsync());
        Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(0, 0, Accept));
        member.Epoch = 1;
        Assert.Equal(nameof(ErrorCode.InvalidShareSessionEpoch), await member.FetchAsync());

        var refused = await member.SendAsync(request => request.Topics = Acknowledging(3, 4));
        Assert.Equal((ErrorCode.None, ErrorCode.InvalidRecordState), ErrorsOf(refused));
        var last = await member.SendAsync(request => (request.ShareSessionEpoch, request.Topics) = (-1, Acknowledging(0, 1)));
        Assert.Equal((ErrorCode.None, ErrorCode.None), ErrorsOf(last));
        Assert.Equal(nameof(ErrorCode.ShareSessionNotFound), await member.FetchAsync());
        Assert.Equal("2-3#2", await _a.PollAsync());
    }

    [Fact]
    public async Task A_member_that_starts_over_keeps_its_records_only_on_the_same_connection()
    {
        await _a.FetchAsync();
        _a.Epoch = 0;
        Assert.Equal("", await _a.FetchAsync());
        Assert.Equal(ErrorCode.None, await _a.AcknowledgeAsync(0, 0, Accept));
        Assert.Equal("1-3#2", await _bench.Member("a").PollAsync());
        Assert.Equal(1, _bench.Sessions.Count);
    }

    [Fact]
    public async Task Records_are_released_if_their_acknowledgement_fails_after_the_session_has_ended()
    {
        await _a.FetchAsync();
        var write = _bench.HoldNextWrite();
        var closing = _a.SendAsync(0, 3, [(sbyte)Accept], static request => request.ShareSessionEpoch = -1);
        var polling = _bench.Member("b").PollAsync();
        write.SetResult(ErrorCode.CoordinatorNotAvailable);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, ShareMember.ErrorOf(await closing));
        _bench.AdvanceMs(1000);
        Assert.Equal("0-3#2", await polling);
    }

    [Fact]
    public async Task At_the_limit_a_new_session_is_refused_after_its_wait_and_none_is_evicted()
    {
        using var bench = new SharingBench(("group.share.max.share.sessions", "1"), ("group.share.max.size", "1"));
        var first = bench.Member("a");
        await first.FetchAsync();
        var refused = bench.Member("b").FetchAsync(waitMs: 500);
        bench.AdvanceMs(499);
        Assert.False(refused.IsCompleted);
        bench.AdvanceMs(1);
        Assert.Equal(nameof(ErrorCode.ShareSessionLimitReached), await refused);
        await first.CloseAsync();
        Assert.Equal("", await bench.Member("b").FetchAsync());
    }

    [Theory]
    [InlineData(1, ShareSessions.MaxPerConnection, ShareSessions.MaxPerConnection)]
    [InlineData(1000, 10, 60)]
    public async Task A_connection_gets_only_so_many_sessions_and_so_much_memory(int partitions, int min, int max)
    {
        using MemoryLease others = _bench.Memory.Open("others", MemoryUse.Registry);
        others.ForceGrow(_bench.Memory.MaxShare(MemoryUse.Registry));
        var connection = new ClientConnection("PLAINTEXT", null);
        List<ShareMember> members = [];
        ErrorCode error;
        do
        {
            members.Add(_bench.Member("m", $"g{members.Count}", connection: connection));
            error = await OpenAsync(members[^1]);
        }
        while (error == ErrorCode.None);

        Assert.Equal(ErrorCode.ShareSessionLimitReached, error);
        Assert.InRange(_bench.Sessions.Count, min, max);
        await members[0].CloseAsync();
        await members[1].CloseAsync();
        Assert.Equal(ErrorCode.None, await OpenAsync(_bench.Member("m", connection: connection)));

        async Task<ErrorCode> OpenAsync(ShareMember member) => (await member.SendAsync(request => request.Topics[0].Partitions =
            [.. Enumerable.Range(0, partitions).Select(static i => new ShareFetchRequest.FetchPartition { PartitionIndex = i })])).ErrorCode;
    }

    [Fact]
    public async Task Malformed_fetches_are_refused_without_a_session()
    {
        Action<ShareFetchRequest>[] faults =
        [
            static request => request.GroupId = null,
            static request => request.MemberId = "",
            static request => request.MemberId = new('m', 37),
            static request => request.IsRenewAck = true,
            static request => request.ShareAcquireMode = 2,
            request => request.Topics = Acknowledging(0, 0),
            static request => request.Topics[0].Partitions =
                [.. Enumerable.Range(0, 1002).Select(static i => new ShareFetchRequest.FetchPartition { PartitionIndex = i })],
        ];
        foreach (var fault in faults)
        {
            Assert.Equal(ErrorCode.InvalidRequest, (await _bench.Member("m").SendAsync(fault)).ErrorCode);
        }

        _bench.Image = MetadataImage.Empty;
        Assert.Equal(nameof(ErrorCode.UnsupportedVersion), await _a.FetchAsync());
        Assert.Equal(ErrorCode.UnsupportedVersion, await _a.AcknowledgeAsync(0, 0, Accept));
        Assert.Equal(0, _bench.Sessions.Count);
    }

    [Fact]
    public async Task Malformed_acknowledgements_change_nothing()
    {
        await _a.FetchAsync();
        ShareAcknowledgeResponse[] responses =
        [
            await _a.SendAsync(1, 0, [1]),
            await _a.SendAsync(0, 3, []),
            await _a.SendAsync(0, 3, [1, 1]),
            await _a.SendAsync(0, 1, [1, 5]),
            await _a.SendAsync(0, 0, [-1]),
            await _a.SendAsync(0, 0, [4], static request => request.IsRenewAck = false),
            await _a.SendAsync(2, 3, [1], static request => request.Topics[0].Partitions[0].AcknowledgementBatches.Add(new() { AcknowledgeTypes = [1] })),
        ];
        Assert.All(responses, static response => Assert.Equal(ErrorCode.InvalidRequest, ShareMember.ErrorOf(response)));
        Assert.Empty(_bench.Writes);
    }

    [Fact]
    public async Task A_renewing_fetch_reads_nothing()
    {
        await _a.FetchAsync(1);
        _bench.AdvanceMs(20_000);
        var response = await _a.SendAsync(request =>
            (request.IsRenewAck, request.MaxBytes, request.MinBytes, request.MaxRecords, request.Topics) = (true, 0, 0, 0, Acknowledging(0, 0, (sbyte)Renew)));
        Assert.Equal(((ErrorCode.None, ErrorCode.None), ""), (ErrorsOf(response), ShareMember.Describe(response)));
        Assert.Equal(30_000, _bench.Status.RemainingMs);
    }

    [Fact]
    public async Task A_new_leader_epoch_fails_what_waits_and_continues_from_the_stored_state()
    {
        await _a.FetchAsync();
        var write = _bench.HoldNextWrite();
        var (written, queued) = (_a.AcknowledgeAsync(1, 1, Accept), _a.AcknowledgeAsync(2, 2, Accept));
        _bench.Partition.LeadAlone(1);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await queued);
        write.SetResult(ErrorCode.None);
        Assert.Equal(ErrorCode.None, await written);
        Assert.Equal("0-0#1 2-3#1", await _a.FetchAsync());
    }

    [Fact]
    public async Task Offsets_that_were_reset_are_noticed_at_the_next_write_or_when_the_group_comes_back()
    {
        _bench.Configure(("share.release.backoff.mode", "fixed"));
        await _a.FetchAsync();
        _bench.Reset(2);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await _a.AcknowledgeAsync(0, 3, Accept));
        Assert.Equal(nameof(ErrorCode.NotLeaderOrFollower), await _a.FetchAsync());
        Assert.Equal("2-3#1", await _a.FetchAsync());

        // The back-off keeps the share partition in memory.
        await _a.CloseAsync();
        Assert.Equal(2, _bench.Status.Released);
        _bench.Reset(1);
        Assert.Equal("1-3#1", await _bench.Member("b").FetchAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_reset_is_noticed_although_a_session_has_outlived_its_member(bool sameMemberReturns)
    {
        await _a.FetchAsync();
        await _a.AcknowledgeAsync(0, 3, Accept);
        await _a.SendAsync(request => request.ForgottenTopicsData = [new() { TopicId = _bench.Partition.TopicId, Partitions = [0] }]);
        _bench.Reset(1);
        var member = sameMemberReturns ? _a : _bench.Member("b");
        var response = await member.SendAsync(request => request.Topics = [new() { TopicId = _bench.Partition.TopicId, Partitions = [new()] }]);
        Assert.Equal("1-3#1", ShareMember.Describe(response));
    }

    [Fact]
    public async Task Members_keep_their_records_and_get_more_while_the_state_is_checked_for_a_new_one()
    {
        await _a.FetchAsync(1);
        TaskCompletionSource<ShareStateResult> read = new();
        _bench.ForcedRead = read.Task;
        Assert.Equal("1-1#1", await _bench.Member("b").FetchAsync(1));
        read.SetResult(new(ErrorCode.CoordinatorNotAvailable));
        Assert.Equal(ErrorCode.None, await _a.AcknowledgeAsync(0, 0, Accept));
    }

    [Fact]
    public async Task An_acknowledgement_that_waits_during_a_reset_fails()
    {
        await _a.FetchAsync();
        var write = _bench.HoldNextWrite();
        var written = _a.AcknowledgeAsync(0, 0, Accept);
        var queued = _a.SendAsync(1, 3, [(sbyte)Accept], static request => request.ShareSessionEpoch = -1);
        _bench.Reset(0);
        var returning = _bench.Member("b");
        Assert.Equal("0-3#1", await returning.FetchAsync());
        write.SetResult(ErrorCode.None);
        Assert.Equal(ErrorCode.None, await returning.AcknowledgeAsync(0, 0, Accept));
        Assert.Equal((ErrorCode.NotLeaderOrFollower, ErrorCode.NotLeaderOrFollower), (await written, ShareMember.ErrorOf(await queued)));
    }

    [Fact]
    public async Task A_failed_read_does_not_bring_back_records_whose_acceptance_is_being_written()
    {
        await _a.FetchAsync();
        var write = _bench.HoldNextWrite();
        var closing = _a.SendAsync(0, 3, [(sbyte)Accept], static request => request.ShareSessionEpoch = -1);
        _bench.ForcedRead = Task.FromResult(new ShareStateResult(ErrorCode.CoordinatorNotAvailable));
        var next = _bench.Member("b");
        await next.FetchAsync(1);
        _bench.ForcedRead = null;
        await next.FetchAsync(1);
        write.SetResult(ErrorCode.None);
        Assert.Equal(ErrorCode.None, ShareMember.ErrorOf(await closing));
        Assert.Equal("", await next.FetchAsync());
    }

    [Fact]
    public async Task A_partition_that_is_named_twice_has_both_its_acknowledgements_applied()
    {
        await _a.FetchAsync();
        var fetched = await _a.SendAsync(request => request.Topics = [.. Acknowledging(0, 0), .. Acknowledging(1, 1)]);
        var acknowledged = await _a.SendAsync(2, 2, [1], static request =>
            request.Topics[0].Partitions.Add(new() { AcknowledgementBatches = [new() { FirstOffset = 3, LastOffset = 3, AcknowledgeTypes = [1] }] }));
        Assert.Equal(((ErrorCode.None, ErrorCode.None), ErrorCode.None), (ErrorsOf(fetched), ShareMember.ErrorOf(acknowledged)));
        Assert.Equal(4, _bench.Status.StartOffset);
    }

    [Theory]
    [InlineData(0, 500)]
    [InlineData(1000, 0)]
    public async Task A_fetch_for_no_bytes_or_no_records_acquires_nothing_and_does_not_wait(int maxBytes, int maxRecords)
    {
        var response =
            await _a.SendAsync(request => (request.MaxBytes, request.MaxRecords, request.MaxWaitMs) = (maxBytes, maxRecords, ShareMember.LongPollMs));
        Assert.Equal("", ShareMember.Describe(response));
    }

    [Theory]
    [InlineData(ErrorCode.InvalidRequest, ErrorCode.UnknownServerError)]
    [InlineData(ErrorCode.FencedLeaderEpoch, ErrorCode.NotLeaderOrFollower)]
    [InlineData(ErrorCode.CoordinatorNotAvailable, ErrorCode.NotLeaderOrFollower)]
    public async Task A_failed_load_is_reported_and_the_next_fetch_loads_again(ErrorCode stored, ErrorCode reported)
    {
        var initial = _bench.Initial;
        _bench.Initial = new(stored);
        Assert.Equal(reported.ToString(), await _a.PollAsync());
        _bench.Initial = initial;
        Assert.Equal("0-3#1", await _a.PollAsync());
    }

    [Fact]
    public async Task A_thousand_groups_take_little_memory_and_leave_nothing_behind()
    {
        await _a.FetchAsync();
        await _a.CloseAsync();
        _bench.Append(1996);
        var members = Enumerable.Range(0, 1000).Select(i => _bench.Member("m", $"g{i}")).ToList();
        long before = GC.GetAllocatedBytesForCurrentThread();
        var fetches = members.ConvertAll(static member => member.FetchAsync(2000));
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.All(await Task.WhenAll(fetches), static acquired => Assert.Equal("0-1999#1", acquired));
        Assert.InRange(allocated / members.Count, 0, 12_000);

        await Task.WhenAll(members.Select(static member => member.CloseAsync()));
        _bench.AdvanceMs(2000);
        await Wait.UntilAsync(() => Task.FromResult(_bench.Leaders.Describe(null).Count == 0));
        Assert.Equal(0, _bench.Sessions.Count);
    }

    private static (ErrorCode, ErrorCode) ErrorsOf(ShareFetchResponse response) =>
        (response.Responses.Single().Partitions.Single().ErrorCode, response.Responses[0].Partitions[0].AcknowledgeErrorCode);

    private List<ShareFetchRequest.FetchTopic> Acknowledging(long first, long last, sbyte type = (sbyte)Accept) =>
    [
        new()
        {
            TopicId = _bench.Partition.TopicId,
            Partitions = [new() { AcknowledgementBatches = [new() { FirstOffset = first, LastOffset = last, AcknowledgeTypes = [type] }] }],
        },
    ];
}
