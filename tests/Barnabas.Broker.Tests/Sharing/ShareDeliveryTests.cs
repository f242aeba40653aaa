using System.Diagnostics.Metrics;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using static Barnabas.Coordination.Sharing.AcknowledgeType;

namespace Barnabas.Broker.Tests.Sharing;

/// <summary>Which records members get, and what becomes of them.</summary>
public sealed class ShareDeliveryTests : IDisposable
{
    private readonly SharingBench _bench = new();
    private readonly ShareMember _a;
    private readonly ShareMember _b;

    public ShareDeliveryTests() => (_a, _b) = (_bench.Member("a"), _bench.Member("b"));

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(0, 15, int.MaxValue, "0-19#1", 0L, 10L)]
    [InlineData(1, 15, int.MaxValue, "0-14#1", 0L, 10L)]
    [InlineData(1, 1, int.MaxValue, "0-0#1", 0L)]
    [InlineData(0, 500, 1, "0-9#1", 0L)]
    [InlineData(0, 500, 500, "0-19#1", 0L, 10L)]
    public async Task Only_whole_batches_with_acquired_records_are_sent_from_the_file(
        sbyte mode, int maxRecords, int maxBytes, string acquired, params long[] batches)
    {
        _bench.Append(10);
        _bench.Append(10);
        _bench.Append(10);
        var response = await _a.SendAsync(request => (request.ShareAcquireMode, request.MaxRecords, request.MaxBytes) = (mode, maxRecords, maxBytes));
        Assert.Equal((acquired, 30_000), (ShareMember.Describe(response), response.AcquisitionLockTimeoutMs));
        using var records = Assert.IsAssignableFrom<FileRegionSource>(response.Responses[0].Partitions[0].Records.Source);
        Assert.Equal(batches, ShareMember.BatchesIn(new(records)));
    }

    [Fact]
    public async Task Batches_of_any_size_are_stepped_over()
    {
        for (int i = 0; i < 400; i++)
        {
            _bench.Append(1, valueBytes: i % 100 < 3 ? 9000 : i);
        }

        var response = await _a.SendAsync(static request => request.MaxRecords = 399);
        Assert.Equal(Enumerable.Range(0, 399).Select(static i => (long)i), ShareMember.BatchesIn(response.Responses[0].Partitions[0].Records));
    }

    [Fact]
    public async Task An_acknowledgement_is_answered_after_its_write_and_rolled_back_if_that_fails()
    {
        _bench.Append(3);
        await _a.FetchAsync();
        var write = _bench.HoldNextWrite();
        var acknowledging = _a.AcknowledgeAsync(0, 2, Accept, Release, Reject);
        Assert.Equal("", await _b.FetchAsync());
        Assert.False(acknowledging.IsCompleted);
        Assert.Equal([new(0, 0, 2, 1), new(1, 1, 0, 1), new(2, 2, 4, 1)], _bench.Writes.Single().Batches);

        write.SetResult(ErrorCode.NotCoordinator);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, await acknowledging);
        Assert.Equal("", await _b.FetchAsync());
        Assert.Equal(ErrorCode.InvalidRecordState, await _b.AcknowledgeAsync(0, 2, Accept));
        Assert.Equal(ErrorCode.None, await _a.AcknowledgeAsync(0, 2, Accept, Release, Reject));
        Assert.Equal("1-1#2", await _b.FetchAsync());
    }

    [Fact]
    public async Task Acknowledgements_that_arrive_during_a_write_share_the_next_one()
    {
        _bench.Append(20);
        var members = Enumerable.Range(0, 20).Select(i => _bench.Member($"m{i}")).ToList();
        foreach (var member in members)
        {
            await member.FetchAsync(1);
        }

        var write = _bench.HoldNextWrite();
        var acknowledging = members.Select(static (member, i) => member.AcknowledgeAsync(i, i, Accept)).ToList();
        write.SetResult(ErrorCode.None);
        Assert.All(await Task.WhenAll(acknowledging), static error => Assert.Equal(ErrorCode.None, error));
        Assert.Equal([(0L, 1), (1L, 19)], _bench.Writes.Select(static one => (one.StartOffset, one.DeliveryCompleteCount)));
    }

    [Fact]
    public async Task A_lock_expires_unless_it_is_renewed_and_a_failed_expiry_is_written_again()
    {
        _bench.Append(2);
        await _a.FetchAsync();
        var polling = _b.PollAsync();
        _bench.AdvanceMs(29_999);
        Assert.Equal(ErrorCode.None, await _a.AcknowledgeAsync(0, 0, Renew));
        Assert.Empty(_bench.Writes);

        _bench.HoldNextWrite().SetResult(ErrorCode.CoordinatorNotAvailable);
        _bench.AdvanceMs(1);
        await Wait.UntilEndAsync(polling, () => _bench.AdvanceMs(_bench.Writes.Count < 2 ? 100 : 0));
        Assert.Equal("1-1#2", await polling);
        Assert.Equal(ErrorCode.InvalidRecordState, await _a.AcknowledgeAsync(1, 1, Accept));
        Assert.Equal((QueueHead.Acquired, "a", 2L), (_bench.Status.Head, _bench.Status.Holder, _bench.Status.Acquired));
    }

    [Fact]
    public async Task The_settings_of_a_group_apply_at_once_within_the_bounds_of_the_broker()
    {
        _bench.Append(300);
        await _a.FetchAsync(1);
        _bench.Configure(
            ("share.record.lock.duration.ms", "1000"), ("share.delivery.count.limit", "2"), ("share.partition.max.record.locks", "100"),
            ("share.renew.acknowledge.enable", "false"));
        Assert.Equal("1-99#1", await _b.FetchAsync(500));
        var refused = await _a.SendAsync(0, 0, [(sbyte)Renew]);
        Assert.Equal((ErrorCode.InvalidRecordState, 15_000), (ShareMember.ErrorOf(refused), refused.AcquisitionLockTimeoutMs));

        await _a.AcknowledgeAsync(0, 0, Release);
        Assert.Equal("0-0#2", await _a.FetchAsync(500));
        await _a.AcknowledgeAsync(0, 0, Release);
        Assert.Equal("100-100#1", await _a.FetchAsync(500));
    }

    [Theory]
    [InlineData("fixed", 1000, 1000, 1000)]
    [InlineData("exponential", 1000, 2000, 3000)]
    public async Task A_released_record_waits_for_its_back_off_even_if_all_members_leave(string mode, params int[] delays)
    {
        _bench.Configure(("share.release.backoff.mode", mode), ("share.release.backoff.ms", "1000"), ("share.release.backoff.max.ms", "3000"));
        _bench.Append(1);
        var member = _a;
        await member.FetchAsync();
        foreach (var (i, delayMs) in delays.Index())
        {
            await member.AcknowledgeAsync(0, 0, Release);
            await member.CloseAsync();
            member = _bench.Member($"m{i}");
            _bench.AdvanceMs(delayMs - 1);
            Assert.Equal("", await member.FetchAsync());
            var polling = member.PollAsync();
            _bench.AdvanceMs(1);
            Assert.Equal($"0-0#{i + 2}", await polling);
        }
    }

    [Theory]
    [InlineData("latest", 6)]
    [InlineData("earliest", 1)]
    [InlineData("by_duration:PT90M", 2)]
    [InlineData("by_duration:+pt2h-1800,0s", 2)]
    [InlineData("by_duration:PT1M", 6)]
    [InlineData("by_duration:P99999999999D", 1)]
    [InlineData("by_duration:P36500D", 1)]
    public async Task The_start_offset_is_chosen_by_the_group_and_stored_before_anything_is_delivered(string reset, long start)
    {
        for (int i = 0; i < 3; i++)
        {
            _bench.Append(2);
            _bench.AdvanceMs(i == 2 ? 600_000 : 3_600_000);
        }

        _bench.Partition.DeleteRecordsBefore(1);
        _bench.Reset(-1);
        _bench.Configure(("share.auto.offset.reset", reset));
        var write = _bench.HoldNextWrite();
        var polling = _a.PollAsync();
        _bench.Append(1);
        await Wait.UntilAsync(() => Task.FromResult(!_bench.Writes.IsEmpty));
        Assert.Equal((start, false), (_bench.Writes.Single().StartOffset, polling.IsCompleted));
        write.SetResult(ErrorCode.None);
        Assert.Equal($"{start}-6#1", await polling);
    }

    [Fact]
    public async Task A_dead_letter_is_tried_until_it_is_written_even_without_members()
    {
        _bench.NameDeadLetterTopic();
        _bench.DeadLetterProblem = "The topic is missing.";
        _bench.Append(3);
        await _a.FetchAsync();
        Assert.Equal(ErrorCode.None, await _a.AcknowledgeAsync(0, 2, Reject, Reject, Accept));
        Assert.Equal([new(0, 1, 3, 1), new(2, 2, 2, 1)], _bench.Writes.Single().Batches);
        await _a.CloseAsync();
        await Wait.UntilAsync(() => Task.FromResult(_bench.DeadLetterAttempts.Count > 8), () => _bench.AdvanceMs(10_000));
        Assert.Equal((QueueHead.Archiving, 2L, "The topic is missing."), (_bench.Status.Head, _bench.Status.Archiving, _bench.Status.DeadLetterProblem));

        _bench.DeadLetterProblem = null;
        await Wait.UntilAsync(() => Task.FromResult(_bench.Leaders.Describe(null).Count == 0), () => _bench.AdvanceMs(10_000));
        Assert.All(
            _bench.DeadLetterAttempts, static range => Assert.Equal((0L, 1L, DeadLetterReason.Rejected), (range.FirstOffset, range.LastOffset, range.Reason)));
        Assert.Equal([new(0, 1, 4, 1)], _bench.Writes.Last().Batches);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public async Task A_long_run_of_aborted_records_is_skipped_off_the_thread_of_the_request(int recordsPerBatch)
    {
        const int Batches = 300;
        _bench.Configure(("share.isolation.level", "read_committed"), ("share.partition.max.record.locks", "100"));
        for (int i = 0; i < Batches; i++)
        {
            using var batch = new RecordBatchBuilder(new() { ProducerId = 7, ProducerEpoch = 0, BaseSequence = i * recordsPerBatch, IsTransactional = true });
            for (int j = 0; j < recordsPerBatch; j++)
            {
                batch.Append(1, null, new byte[1]);
            }

            Append(batch.ToArray());
        }

        Append(ControlRecords.EndTransactionBatch(new(ControlRecordType.Abort, 0), 7, 0, timestamp: 1));
        TaskCompletionSource resume = new();
        _bench.HoldDiskThreadsUntil(resume.Task);

        var polling = _a.PollAsync(recordsPerBatch);
        long skippedHere = _bench.Status.StartOffset;
        resume.SetResult();

        // The marker is the first offset that is not aborted.
        Assert.Equal($"{Batches * recordsPerBatch}-{Batches * recordsPerBatch}#1", await polling);
        Assert.InRange(skippedHere, 0, 10 * recordsPerBatch);

        void Append(byte[] batch) => Assert.Equal(ErrorCode.None, _bench.Partition.AppendAsCoordinator(batch, _bench.Partition.LeaderEpoch).ErrorCode);
    }

    [Fact]
    public async Task A_new_leader_writes_the_dead_letters_that_were_left_and_delivers_what_was_in_flight()
    {
        _bench.NameDeadLetterTopic();
        _bench.Initial = _bench.Initial with { Batches = [new(0, 0, 3, 5), new(2, 2, 2, 1)] };
        _bench.Append(4);
        Assert.Equal("1-1#1 3-3#1", await _a.FetchAsync());
        await Wait.UntilAsync(() => Task.FromResult(_bench.Status is { StartOffset: 1, DeadLetters: 1 }));
        Assert.Equal(DeadLetterReason.DeliveryLimitReached, _bench.DeadLetterAttempts.Single().Reason);
    }

    [Fact]
    public async Task A_large_hole_in_the_log_is_archived_and_a_small_one_is_acquired_like_records()
    {
        _bench.Partition.Log.Follow(1);
        foreach (long offset in (long[])[0, 5, 1_000_000])
        {
            using var batch = new RecordBatchBuilder(new() { BaseOffset = offset, PartitionLeaderEpoch = 1 });
            batch.Append(1, null, new byte[5]);
            Assert.Equal(ErrorCode.None, _bench.Partition.Log.AppendAsFollower(batch.ToArray(), 1).ErrorCode);
        }

        _bench.Partition.LeadAlone(2);
        Assert.Equal("0-5#1", await _a.PollAsync());
        await _a.AcknowledgeAsync(0, 5, Accept, Gap, Gap, Gap, Gap, Accept);
        Assert.Equal("1000000-1000000#1", await _a.PollAsync());
        Assert.Equal([new(6, 999_999, 4, 0)], _bench.Writes.Last().Batches);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Messages_of_the_old_formats_are_sent_as_they_are_and_a_hole_before_one_is_not_acquired(sbyte magic)
    {
        byte[][] sets = [Old(0, 1, CompressionCodec.None), Old(1, 4, CompressionCodec.Gzip), Old(1_000_000, 1, CompressionCodec.None)];
        _bench.Partition.Log.Follow(1);
        Assert.All(sets, set => Assert.Equal(ErrorCode.None, _bench.Partition.Log.AppendAsFollower(set, 1).ErrorCode));
        _bench.Partition.LeadAlone(2);

        Assert.Equal(("0-2#1", sets[0].Length + sets[1].Length), await FetchAsync(3, mode: 1));
        Assert.Equal(("3-4#1", sets[1].Length), await FetchAsync(500, mode: 0));
        await _a.AcknowledgeAsync(0, 4, Accept);
        Assert.Equal(("1000000-1000000#1", sets[2].Length), await FetchAsync(500, mode: 0));

        async Task<(string, int)> FetchAsync(int maxRecords, sbyte mode)
        {
            var response = await _a.SendAsync(request => (request.MaxRecords, request.ShareAcquireMode, request.MaxWaitMs) = (maxRecords, mode, 60_000));
            return (ShareMember.Describe(response), response.Responses[0].Partitions[0].Records.Length);
        }

        byte[] Old(long offset, int count, CompressionCodec codec)
        {
            using var batch = new RecordBatchBuilder(new() { BaseOffset = offset, Codec = codec });
            for (int i = 0; i < count; i++)
            {
                batch.Append(1, null, new byte[5]);
            }

            return LegacyConverter.DownConvert(batch.ToArray(), magic, offset, maxBytes: 1000);
        }
    }

    [Fact]
    public async Task Metrics_count_records()
    {
        using var meter = new Meter("test");
        _bench.Metrics.Declare(new(meter, 100), _bench.Sessions, _bench.Leaders);
        _bench.Append(10);
        await _a.FetchAsync();
        await _a.AcknowledgeAsync(0, 2, Accept, Accept, Reject);
        _bench.AdvanceMs(30_000);
        await _b.PollAsync(4);

        var series = MeterReadings.Observe(instrument => instrument.Meter == meter)
            .Select(static one => $"{one.Instrument.Split('.')[^1]}[{string.Join(',', one.Labels)}] {one.Value}");
        Assert.Equal(
            [
                "acquired[mailers,mail,0] 4", "acquisitionlocktimeout[] 7", "full[mailers,mail,0] 0", "recordacknowledgements[Accept] 2",
                "recordacknowledgements[Reject] 1", "sharesessionscount[] 2", "stuck[mailers,mail,0] 0",
            ],
            series.Order());
    }

    [Fact]
    public async Task Partitions_take_turns_and_share_the_limit()
    {
        var other = _bench.Disk.Add("other");
        _bench.Append(3);
        _bench.Append(10, other);
        await _a.SendAsync(request =>
        {
            request.Topics.Add(new ShareFetchRequest.FetchTopic { TopicId = other.TopicId, Partitions = [new()] });
            (request.MaxRecords, request.ShareAcquireMode) = (2, 1);
        });
        Assert.Equal("0-3#1", await _a.FetchAsync(4));
        Assert.Equal("2-2#1 4-6#1", await _a.FetchAsync(4));
        var forgetting = await _a.SendAsync(request => request.ForgottenTopicsData = [new() { TopicId = other.TopicId, Partitions = [0] }]);
        Assert.Empty(forgetting.Responses);
        Assert.Equal(ErrorCode.None, ShareMember.ErrorOf(await _a.SendAsync(0, 6, [1], request => request.Topics[0].TopicId = other.TopicId)));
    }

    [Fact]
    public async Task Records_that_have_left_the_memory_are_read_on_another_thread()
    {
        _bench.Append(5);
        _bench.Disk.Disk.DropCaches();
        _bench.Disk.Disk.Stall();
        var fetching = await Task.Factory.StartNew(() => _a.FetchAsync(), CancellationToken.None, TaskCreationOptions.None, TaskScheduler.Default)
            .WaitAsync(ShareMember.Bound);
        Assert.Equal((false, 0L), (fetching.IsCompleted, _bench.Status.Acquired));
        _bench.Disk.Disk.Resume();
        Assert.Equal("0-4#1", await fetching);
    }
}
