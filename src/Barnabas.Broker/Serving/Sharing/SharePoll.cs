using System.Runtime.InteropServices;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// The reading part of one ShareFetch: it acquires records from the session's partitions in turn, and waits if there are none. Owned by the request, except
/// for <see cref="Cancel"/>.
/// </summary>
internal sealed class SharePoll(RequestContext request, ShareSession session, SharePollLimits limits, TimeProvider time)
{
    /// <summary>After this many reads that acquired nothing, as in a run of aborted records, the poll reads only on threads that serve no sockets.</summary>
    private const int MaxEmptyReads = 8;

    [ThreadStatic]
    private static List<LogBatch>? _batches;

    private PolledPartition[] _partitions = [];
    private long _records;
    private long _bytes;
    private long _emptyReads;
    private bool _hasLastDelivery;
    private bool _awaitsLoad;
    private WaitingFetch? _wait;

    /// <summary>Ends the poll early once a partition waits for the object store.</summary>
    private ITimer? _remoteTimer;
    private volatile bool _isExpired;
    private volatile bool _isCancelled;

    /// <summary>A record's last delivery is alone in its response, so that it takes no other record with it.</summary>
    private Demand Demand =>
        new(_hasLastDelivery ? 0 : (int)Math.Max(limits.MaxRecords - _records, 0), limits.RoundsUp, _records > 0);

    /// <summary>Joins the session. Call it before the request first waits, so that polls replace each other in the order of their requests.</summary>
    public void Begin()
    {
        _partitions = session.Begin(this);
        var (topicId, refusal) = ((Guid?)null, ErrorCode.None);
        foreach (var partition in _partitions)
        {
            if (partition.Asked.TopicId != topicId)
            {
                (topicId, refusal) = (partition.Asked.TopicId, request.RefusalOfTopic(Right.ReadTopic, null, partition.Asked.TopicId));
            }

            partition.Error = ShareErrors.Of(refusal);
        }
    }

    /// <summary>Returns the partitions with their records, which the caller sends or disposes.</summary>
    public async ValueTask<PolledPartition[]> RunAsync(TimeSpan maxWait)
    {
        ITimer? timer = null;
        using var watch = LongPolls.Watch(request, maxWait, time, this, static poll => poll.Expire());
        _isExpired = maxWait <= TimeSpan.Zero;
        try
        {
            while (!_isCancelled)
            {
                bool isLast = _isExpired;
                if (!TryRead(isLast))
                {
                    await request.RunUnordered(() => Read(isLast, isOffloaded: true)).ConfigureAwait(false);
                }

                EndTurns();
                if (isLast || _records > 0 || HasUrgentError())
                {
                    break;
                }

                timer ??= time.CreateTimer(static poll => ((SharePoll)poll!).Expire(), this, maxWait, Timeout.InfiniteTimeSpan);
                var wait = new WaitingFetch();
                Interlocked.Exchange(ref _wait, wait);
                if (!_isExpired && !_isCancelled && TryEnqueue(wait))
                {
                    await wait.Ended.ConfigureAwait(false);
                }
            }

            foreach (var partition in _partitions)
            {
                if (!partition.Error.IsFailure)
                {
                    partition.Error = ShareErrors.Of(partition.StoreError);
                }

                if (partition.LargeBatches is { } batches)
                {
                    await CutAsync(partition, batches).ConfigureAwait(false);
                }
            }

            return _partitions;
        }
        catch
        {
            Array.ForEach(_partitions, static partition => partition.Records?.Dispose());
            throw;
        }
        finally
        {
            timer?.Dispose();
            _remoteTimer?.Dispose();
            EndTurns();
            session.End(this);
        }
    }

    /// <summary>Ends the poll without acquiring anything more.</summary>
    public void Cancel()
    {
        _isCancelled = true;
        Expire();
    }

    private void Expire()
    {
        _isExpired = true;
        Interlocked.Exchange(ref _wait, null)?.Wake();
    }

    /// <summary>An error that the member knows already waits for the other partitions, or the member would fetch in a tight loop.</summary>
    private bool HasUrgentError() =>
        Array.TrueForAll(_partitions, static partition => partition.Error.IsFailure)
        || Array.Exists(_partitions, static partition => partition.Error.IsFailure && partition.Error.Code != partition.Asked.LastError);

    private bool TryEnqueue(WaitingFetch wait)
    {
        foreach (var partition in _partitions)
        {
            if (!partition.Error.IsFailure && (partition.Place = partition.Leader!.Enqueue(wait, partition.SeenVersion)) is null)
            {
                return false;
            }
        }

        return true;
    }

    private void EndTurns()
    {
        foreach (var partition in _partitions)
        {
            if (partition.Place is not null || partition.HasTurn)
            {
                var place = partition.Place;
                (partition.Place, partition.HasTurn) = (null, false);
                partition.Leader!.EndTurn(place);
            }
        }
    }

    /// <summary>Returns false if it would have to wait for the disk, or takes too long for this thread. What has been acquired until then is kept.</summary>
    private bool TryRead(bool isLast)
    {
        using (DiskWaits.Refuse())
        {
            try
            {
                return Read(isLast, isOffloaded: false);
            }
            catch (DiskWaitException)
            {
                return false;
            }
        }
    }

    private bool Read(bool isLast, bool isOffloaded)
    {
        if (!isLast && _records == 0 && limits.MinBytes > 1 && !HasMinBytes())
        {
            return true;
        }

        _awaitsLoad = false;
        foreach (var partition in _partitions)
        {
            bool again = partition.Deliveries is null;
            while (again && !_isCancelled)
            {
                if (_emptyReads >= MaxEmptyReads && !isOffloaded)
                {
                    return false;
                }

                again = Plan(partition) is { Delivery: not null } plan && TryAcquire(partition, plan);
                _emptyReads += again ? 1 : 0;
            }
        }

        return true;
    }

    private bool HasMinBytes()
    {
        long bytes = 0;
        foreach (var partition in _partitions)
        {
            bytes += Plan(partition) is { Delivery: not null } plan ? ShareLogReader.Measure(partition.Leader!.Partition.Log, plan, limits.MinBytes) : 0;
        }

        return bytes >= limits.MinBytes;
    }

    /// <summary>Returns null if the partition has an error.</summary>
    private ReadPlan? Plan(PolledPartition partition)
    {
        // Attaching and planning may start a load or a write, which must not be interrupted half way.
        using var waits = DiskWaits.Allow();
        if (!TryAttach(partition))
        {
            return null;
        }

        var plan = partition.Leader!.Plan(Demand);
        if (plan.Error.IsFailure && partition.Leader.IsStale)
        {
            // Planning has just found that out, and this broker may still lead the partition.
            if (!TryAttach(partition))
            {
                return null;
            }

            plan = partition.Leader.Plan(Demand);
        }

        (partition.Error, partition.SeenVersion) = (plan.Error, plan.Version);
        if (plan.Error.IsFailure)
        {
            session.OnClosed(partition.Asked, partition.Leader);
        }

        return plan;
    }

    private bool TryAttach(PolledPartition partition)
    {
        if (!partition.Error.IsFailure && partition.Leader is not { IsStale: false })
        {
            partition.Error = session.Attach(partition.Asked, out var leader);
            (partition.Leader, partition.Place, partition.HasTurn) = (leader, null, false);
            if (partition.Asked.LastError is null)
            {
                leader?.OnMemberJoined();
            }
        }

        return !partition.Error.IsFailure;
    }

    /// <summary>Returns whether to plan again, because the records have gone to another member, have been archived, or are put off.</summary>
    private bool TryAcquire(PolledPartition partition, in ReadPlan plan)
    {
        var batches = _batches ??= [];
        var source = partition.Leader!.Partition;
        int maxBytes = (int)Math.Max(limits.MaxBytes - _bytes, 0);
        var bounds = new ReadBounds(plan.Delivery!.Value.First, plan.ReadableEnd, maxBytes, _bytes == 0, plan.SkipsAborted)
        {
            MemoryOwner = request.Memory?.Owner,
            AwaitsOtherLoad = _awaitsLoad,
        };
        var read = ShareLogReader.Read(source, plan, bounds, batches);
        _awaitsLoad |= read is { AwaitsStore: true, Error: ErrorCode.None };
        if ((read.AwaitsStore || read.Error != ErrorCode.None) && partition.Leader.PutOffRetry())
        {
            // A record that has waited for long may be in the object store, or on a damaged part of the disk.
            return true;
        }

        partition.StoreError = read.AwaitsStore ? read.Error : ErrorCode.None;
        if (read.AwaitsStore)
        {
            // Records are acquired only after they have been read, so a store that fails costs no lock and no delivery.
            var limit = TimeSpan.FromMilliseconds(source.RemoteReads?.MaxWaitMs ?? int.MaxValue);
            _remoteTimer ??= time.CreateTimer(static poll => ((SharePoll)poll!).Expire(), this, limit, Timeout.InfiniteTimeSpan);
            return false;
        }

        partition.Error = ShareErrors.Of(read.Error);
        using (var records = read.Records)
        {
            if (records is null)
            {
                return false;
            }

            partition.HasTurn = true;
            var deliveries = partition.Leader.Acquire(session, plan, CollectionsMarshal.AsSpan(batches), Demand, out _hasLastDelivery);
            if (deliveries is not [_, ..])
            {
                return deliveries is not null;
            }

            int start = 0, end = 0;
            long offsets = 0;
            foreach (var batch in batches)
            {
                bool isSent = batch.Last >= deliveries[0].First && batch.First <= deliveries[^1].Last;
                offsets += isSent ? batch.Last - batch.First + 1 : 0;
                start = batch.Last < deliveries[0].First ? batch.EndPosition : start;
                end = batch.First <= deliveries[^1].Last ? batch.EndPosition : end;
            }

            // Other members may have left only offsets that compaction has removed.
            partition.Deliveries = deliveries;
            partition.Records = end > start ? RecordReader.Narrow(records, start, end - start) : null;
            RecordReader.OnServed(source, partition.Records);
            _bytes += end - start;
            long acquired = deliveries.Sum(static delivery => delivery.Last - delivery.First + 1);
            _records += acquired;
            if (BatchExcerpts.IsWorthwhile(acquired, offsets, end - start))
            {
                partition.LargeBatches = Between(batches, start, end);
            }

            return false;
        }
    }

    private static List<LogBatch> Between(List<LogBatch> batches, int start, int end) =>
    [
        .. batches.Where(batch => batch.EndPosition > start && batch.EndPosition <= end)
            .Select(batch => batch with { EndPosition = batch.EndPosition - start }),
    ];

    private async ValueTask CutAsync(PolledPartition partition, List<LogBatch> batches)
    {
        var excerpts = partition.Leader!.Excerpts;
        var deliveries = partition.Deliveries!;
        var file = partition.Records!;
        ReadOnlyMemory<byte>? excerpt = excerpts.CutFromMemory(batches, deliveries) is { } quick
            ? new ReadOnlyMemory<byte>(quick)
            : await request.RunUnordered(() => excerpts.Cut(file, batches, deliveries)).ConfigureAwait(false);

        // The excerpt is copied into the response, whose buffer grows by doubling.
        if (excerpt is { IsEmpty: false } bytes && request.Memory?.TryReserve(3L * bytes.Length) != false)
        {
            file.Dispose();
            partition.Records = null;
            partition.Excerpt = bytes;
        }
    }
}
