using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 2 is in sync with a leader that lets it fetch ahead. A flush runs only when the test says so.</summary>
public sealed class FetchRunTests : IDisposable
{
    private const int Epoch = 4;

    private readonly Queue<Action> _flushes = [];
    private readonly FetchPlan _plan = new(new FetchPlanOptions { BrokerId = 2, BrokerEpoch = static () => 1 });
    private readonly FetchRuns _runs = new();
    private readonly Partition _partition;
    private readonly FollowedPartition _followed;
    private long _nowMs;

    public FetchRunTests()
    {
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Config = new() { FlushMessages = 1 },
            Context = new(TimeProvider.System, new Random(1))
            {
                Disk = new MemoryDisk(TimeProvider.System),
                Background = static work => work(),
                NewSyncThreads = _ => new SyncThreads(new DiskThreads(new OneThread(_flushes.Enqueue), "flush", static () => 1), static _ => { }),
            },
        });
        _partition = new Partition(log.TopicPartition, Guid.NewGuid(), log, 0, StandaloneReplication.Of(2, TimeProvider.System, Threads.System));
        _partition.Follow(new() { Replicas = [1, 2], Directories = [Guid.Empty, Guid.Empty], Isr = [1, 2], Leader = 1, LeaderEpoch = Epoch, PartitionEpoch = 1 });
        _followed = FollowerLog.Begin(_partition, Epoch);
        _plan.Add(_followed);
        Assert.True(FetchAheadOffer.IsIn(NextRequest()!.UnknownTaggedFields));
        _plan.OnAnswer(new FetchResponse { SessionId = 9, UnknownTaggedFields = FetchAheadOffer.ToFields() });
    }

    public void Dispose() => _partition.Log.CloseHandles();

    [Fact]
    public async Task A_fetch_says_what_is_stored_until_the_flush_has_ended()
    {
        CopyAhead(from: 0);
        Assert.Equal((3, new StoredEnd(1, 0)), NextFetch());
        Assert.Null(NextConfirmation());

        await FlushAsync();

        Assert.Equal([new StoredEnd(1, 3)], NextConfirmation());
        Assert.Null(NextConfirmation());
        _plan.OnFlushed([_followed]);
        Assert.Equal((3, null), NextFetch());
    }

    [Fact]
    public async Task A_truncation_ends_the_run()
    {
        CopyAhead(from: 0);
        CopyAhead(from: 3);
        Assert.Equal((6, new StoredEnd(1, 0)), NextFetch());

        Assert.Equal(ErrorCode.None, _partition.AsFollower.Truncate(3, Epoch));
        FollowerLog.Proceed(_plan, _partition, _followed);
        Assert.False(FollowerFlush.TryStartAhead(_partition, _followed, _runs));
        Assert.Null(NextRequest());
        await FlushAsync();
        Assert.Null(NextConfirmation());

        CopyAhead(from: 3);
        Assert.Equal((6, new StoredEnd(2, 3)), NextFetch());
    }

    [Fact]
    public async Task A_new_session_waits_for_the_flush_because_its_leader_may_be_other_software()
    {
        CopyAhead(from: 0);
        Assert.Equal((3, new StoredEnd(1, 0)), NextFetch());

        _plan.OnFailure();

        Assert.Null(NextRequest());
        await FlushAsync();
        Assert.Null(NextConfirmation());
        Assert.Equal((3, null), NextFetch());
        _plan.OnAnswer(new FetchResponse { SessionId = 10 });
        Assert.False(_plan.MayFetchAhead);
    }

    private void CopyAhead(long from)
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = from, PartitionLeaderEpoch = Epoch });
        for (int i = 0; i < 3; i++)
        {
            batch.Append(1, null, new byte[5]);
        }

        Assert.Equal(ErrorCode.None, FollowerLog.Take(_partition, _followed, new() { Records = new RecordData(batch.ToArray()) }));
        FollowerLog.Proceed(_plan, _partition, _followed);
        Assert.True(FollowerFlush.TryStartAhead(_partition, _followed, _runs));
    }

    private Task FlushAsync()
    {
        while (_flushes.TryDequeue(out Action? flush))
        {
            flush();
        }

        return _followed.Flush;
    }

    private FetchRequest? NextRequest()
    {
        _nowMs += 1000;
        return _plan.Next(_nowMs, isFlushing: followed => FollowerFlush.HoldsBack(_partition, followed));
    }

    private (long Offset, StoredEnd? Stored) NextFetch()
    {
        FetchRequest.FetchPartition asked = NextRequest()!.Topics[0].Partitions[0];
        return (asked.FetchOffset, StoredEnd.In(asked.UnknownTaggedFields));
    }

    private List<StoredEnd>? NextConfirmation() => ExtensionField
        .Find<FlushConfirmation>(ExtensionTags.FlushConfirmation, _plan.NextConfirmation([_followed], delay: null, _nowMs)?.UnknownTaggedFields)
        ?.Partitions.ConvertAll(static confirmed => new StoredEnd(confirmed.Run, confirmed.StoredEnd));
}
