using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>
/// The share session with one broker: decides on the next request, and applies its response. One request is in flight at a time. The locks belong to the
/// session, so if a request fails as a whole, all of them are lost, and no acknowledgement is ever sent twice. Pure logic, guarded by the loop's lock.
/// </summary>
internal sealed class ShareSession(int broker, ShareContext context)
{
    /// <summary>How long a settlement that nobody awaits may wait for others, or for a fetch to travel with. Each request costs the broker a write.</summary>
    public const int LingerMs = 5;

    /// <summary>The longest wait of a fetch that acknowledgements may have to queue behind.</summary>
    public const int BriefWaitMs = 100;

    /// <summary>How often a session that holds locks and has nothing to say checks that it still exists.</summary>
    public const int ProbeMs = 3000;

    private const int OpenEpoch = 0;
    private const int CloseEpoch = -1;

    /// <summary>If a response is this late, its broker may hang, and the other brokers get its share of the records.</summary>
    private const int OverdueMs = 1000;

    private readonly Dictionary<PartitionId, SessionPartition> _partitions = [];
    private ShareCall? _call;
    private Outage? _outage;
    private int _epoch = OpenEpoch;
    private short _version;
    private int _failures;
    private long _notBeforeMs = long.MinValue;
    private long _lastReplyMs;
    private long _settlementsDueMs = long.MaxValue;
    private bool _isAwaited;
    private bool? _sentIsPaused;

    public int Broker => broker;

    public SessionLocks Locks { get; } = new(context);

    public IEnumerable<SessionPartition> Partitions => _partitions.Values;

    /// <summary>Whether the last fetch acquired anything.</summary>
    public bool HadRecords { get; private set; }

    /// <inheritdoc cref="ShareMachine.IsPaused"/>
    public bool? IsPaused { get; set; }

    /// <summary>Whether the broker has said that it does not count the deliveries to a paused member.</summary>
    public bool KnowsPauses { get; private set; }

    /// <summary>Is replaced when the session ends, so that what is known about the broker does not outlive its process.</summary>
    public object Identity { get; private set; } = new();

    public long LastFetchMs { get; private set; } = long.MinValue;

    /// <summary>Whether the session is closed and has no reason to open again.</summary>
    public bool IsFinished => _call is null && _epoch == OpenEpoch && !Partitions.Any(static partition => partition.IsWanted);

    private bool HoldsLocks => Partitions.Any(static partition => partition.Locks.Count > 0);

    public bool CanFetch(long nowMs) => _notBeforeMs <= nowMs && Partitions.Any(partition => partition.IsFetchable(nowMs));

    /// <summary>Whether a share of the records would be wasted here, because a fetch is in flight or an acknowledgement is overdue.</summary>
    public bool IsBusy(long nowMs) => _call is { } call && (call.Grant is not null || nowMs >= call.SentMs + OverdueMs);

    /// <summary>How many records the fetch in flight may still bring.</summary>
    public int AskedFor(long nowMs) => _call is { Grant: { } grant } call && nowMs < call.SentMs + grant.WaitMs + OverdueMs ? grant.Records : 0;

    /// <summary>Says why this broker has not been usable for some time; null if it is.</summary>
    public string? FindStall(long nowMs)
    {
        if (_call is { } call && nowMs - call.SentMs - (call.Grant?.WaitMs ?? 0) >= Outage.MaxQuietMs)
        {
            string what = call.Acknowledgements.Count > 0 ? "and its share coordinator to store acknowledgements" : "to respond";
            return $"has waited {(nowMs - call.SentMs) / 1000} s for broker {broker} {what}";
        }

        return Partitions.Where(static partition => partition.IsWanted)
            .Select(static partition => partition.Outage)
            .Prepend(_outage)
            .Select(outage => outage?.IsRecent(nowMs) == true ? outage.ReasonAt(outage.LastMs) : null)
            .FirstOrDefault(static reason => reason is not null);
    }

    public void Want(PartitionId id, TopicPartition name)
    {
        if (!_partitions.TryGetValue(id, out SessionPartition? partition))
        {
            _partitions[id] = partition = new(this, id, name);
        }

        partition.IsWanted = true;
    }

    /// <summary>Queues the settlement of a record. Returns whether that makes a request due sooner.</summary>
    public bool Queue(RecordLock settled, bool isAwaited, long nowMs)
    {
        bool isSooner = _settlementsDueMs == long.MaxValue || (isAwaited && !_isAwaited);
        settled.Partition.Queue(settled);
        _settlementsDueMs = Math.Min(_settlementsDueMs, nowMs + LingerMs);
        _isAwaited |= isAwaited;
        return isSooner && _call is null;
    }

    /// <summary>Sends the queued settlements as if they were awaited.</summary>
    public void Hurry() => _isAwaited = _settlementsDueMs != long.MaxValue;

    /// <summary>Returns the request to send now, if any.</summary>
    /// <param name="grant">What a fetch may ask for; null if there is to be none.</param>
    /// <param name="isClosing">Whether the consumer closes.</param>
    /// <param name="nowMs">The time.</param>
    public ShareCall? Next(FetchGrant? grant, bool isClosing, long nowMs)
    {
        if (_call is not null)
        {
            return null;
        }

        _call = Choose(grant, isClosing, nowMs);
        if (_call is not null && IsPaused is not null)
        {
            _call = _call with { IsPaused = _call.IsPaused ?? IsPaused };
            _sentIsPaused = IsPaused;
        }

        context.Metrics.Acknowledgements.Add(_call?.Acknowledgements.Sum(static one => one.Locks.Count) ?? 0);
        return _call;
    }

    /// <summary>When <see cref="Next"/> may have something new to do, unless an event comes first.</summary>
    public long NextEventMs(long nowMs)
    {
        long next = Locks.NextCheckMs;
        if (_call is not null)
        {
            return next;
        }

        next = Math.Min(next, Math.Min(_settlementsDueMs, HoldsLocks ? _lastReplyMs + ProbeMs : long.MaxValue));
        return Partitions.Select(static partition => partition.BackoffUntilMs).Append(_notBeforeMs).Where(ms => ms > nowMs).Append(next).Min();
    }

    /// <summary>Applies the response to the request in flight, and adds the newly acquired records to <paramref name="acquired"/>.</summary>
    /// <returns>Whether the broker may still hold locks that the consumer has given up. Closing the connection releases them.</returns>
    public bool OnReply(ShareReply reply, List<RecordLock> acquired, long nowMs)
    {
        ShareCall call = _call!;
        (_call, _lastReplyMs) = (null, nowMs);
        if (reply.Failure is { } failure)
        {
            return OnFailure(call, failure, nowMs);
        }

        _version = reply.Version;
        _failures = 0;
        _outage = null;
        _epoch = call.Epoch == CloseEpoch ? OpenEpoch : call.Epoch == int.MaxValue ? 1 : call.Epoch + 1;
        Locks.DurationMs = reply.LockDurationMs > 0 ? reply.LockDurationMs : Locks.DurationMs;
        // These come first, because a record that the request has released may be back in its response.
        foreach (PartitionAcknowledgements sent in call.Acknowledgements)
        {
            Locks.OnAcknowledged(sent, call, reply.ResultOf(sent.Partition));
        }

        if (call.Epoch == CloseEpoch)
        {
            Reset(new(ErrorCode.InvalidRecordState, "The consumer was closed before the record was settled, which released it."));
        }
        else if (call.Grant is not null)
        {
            OnFetched(call, reply, acquired, nowMs);
        }

        return false;
    }

    /// <summary>Ends all locks, also those whose settlement is in flight. Returns their number.</summary>
    public int Reset(KafkaException reason)
    {
        int lost = 0;
        foreach (SessionPartition partition in Partitions)
        {
            partition.IsInSession = false;
            partition.Abandon();
            lost += Locks.End([.. partition.Locks], reason);
        }

        (_epoch, _settlementsDueMs, _isAwaited, HadRecords) = (OpenEpoch, long.MaxValue, false, false);
        Identity = new object();
        return lost;
    }

    private ShareCall? Choose(FetchGrant? grant, bool isClosing, long nowMs)
    {
        DropUnused();
        if (_epoch == OpenEpoch)
        {
            return grant is { } first && !isClosing ? Fetch(first, nowMs) : null;
        }

        if (isClosing || Partitions.All(static partition => !partition.IsWanted && partition.Locks.Count == 0))
        {
            return Close(nowMs);
        }

        // Renewals travel alone: if the group forbids them, they would fail the settlements of their partition too.
        if (TakeRenewals() is { Count: > 0 } renewals)
        {
            return new(this, _epoch, nowMs, renewals) { IsRenewal = true };
        }

        // The response to a fetch can be late, and a partition that a fetch acknowledges is fetched too.
        bool cannotJoinFetch = _isAwaited || Partitions.Any(partition => partition.HasSettlements && !partition.IsFetchable(nowMs));
        if ((grant is null ? _isAwaited || _settlementsDueMs <= nowMs : cannotJoinFetch) && TakeSettlements() is { Count: > 0 } settlements)
        {
            return new(this, _epoch, nowMs, settlements);
        }

        bool isProbeDue = _lastReplyMs + ProbeMs <= nowMs || (KnowsPauses && _sentIsPaused != IsPaused);
        return grant is { } granted ? Fetch(granted, nowMs) : HoldsLocks && isProbeDue ? new(this, _epoch, nowMs, []) : null;
    }

    private ShareCall Fetch(FetchGrant grant, long nowMs)
    {
        LastFetchMs = nowMs;
        var call = new ShareCall(this, _epoch, nowMs, TakeSettlements())
        {
            Grant = HoldsLocks ? grant with { WaitMs = Math.Min(grant.WaitMs, BriefWaitMs) } : grant,
        };
        foreach (SessionPartition partition in Partitions)
        {
            bool isFetched = partition.IsFetchable(nowMs);
            if (isFetched)
            {
                call.Fetched[partition.Id] = partition;
            }

            if (isFetched != partition.IsInSession)
            {
                (isFetched ? call.Added : call.Forgotten).Add(partition.Id);
                partition.IsInSession = isFetched;
            }
        }

        return call;
    }

    /// <summary>
    /// Ends the session. Records that the application has never seen should not lose a delivery, so the consumer then closes as
    /// a paused member, and releases the other records itself, which counts.
    /// </summary>
    /// <remarks>
    /// Apache Kafka releases what is left only in the partitions that are still in the session. A broker that knows pauses
    /// releases everything.
    /// </remarks>
    private ShareCall Close(long nowMs)
    {
        bool sparesUnseen = IsPaused != true
            && Partitions.Any(static partition => partition.Locks.Any(static held => held is { IsOpen: true, IsDelivered: false }));
        foreach (SessionPartition partition in Partitions)
        {
            bool releasesAll = !partition.IsInSession && !KnowsPauses;
            partition.Queue([.. partition.Locks.Where(held => held.IsOpen && (releasesAll || (sparesUnseen && held.IsDelivered)))
                .Select(static held => new AcknowledgedRange(held.Record.Offset, held.Record.Offset, AcknowledgeType.Release))]);
        }

        return new(this, CloseEpoch, nowMs, TakeSettlements()) { IsPaused = sparesUnseen ? true : null };
    }

    private List<PartitionAcknowledgements> TakeSettlements()
    {
        (_settlementsDueMs, _isAwaited) = (long.MaxValue, false);
        return [.. Partitions.Where(static one => one.HasSettlements).Select(static one => one.TakeSettlements()).OfType<PartitionAcknowledgements>()];
    }

    private List<PartitionAcknowledgements> TakeRenewals()
    {
        List<PartitionAcknowledgements> renewals =
            [.. Partitions.Where(static one => one.HasRenewals).Select(static one => one.TakeRenewals()).OfType<PartitionAcknowledgements>()];
        if (_version >= ShareCall.FirstWithRenewals)
        {
            return renewals;
        }

        renewals.ForEach(one => Locks.OnNotRenewed(one.Locks, new(ErrorCode.UnsupportedVersion, $"Broker {broker} cannot renew locks: that needs Kafka 4.2.")));
        return [];
    }

    private void DropUnused()
    {
        foreach (SessionPartition partition in Partitions)
        {
            if (partition is { IsWanted: false, IsInSession: false, HasSettlements: false, Locks.Count: 0 })
            {
                _partitions.Remove(partition.Id);
            }
        }
    }

    private void OnFetched(ShareCall call, ShareReply reply, List<RecordLock> acquired, long nowMs)
    {
        HadRecords = reply.Acquired.Count > 0;
        KnowsPauses = reply.KnowsPauses;
        foreach (SessionPartition partition in call.Fetched.Values)
        {
            if (reply.FetchFailures.TryGetValue(partition, out KafkaException? failure))
            {
                ShareLog.FetchRefused(context.Logger, partition.Name, broker, failure.Code);
                partition.BackoffUntilMs = nowMs + context.Backoff.After(++partition.Failures);
                Outage? earlier = partition.Outage?.IsRecent(nowMs) == true ? partition.Outage : null;
                partition.Outage = Outage.Continue(earlier, $"cannot fetch {failure.Message}", nowMs);
                Locks.LoseIfLeaderIsGone(partition, failure);
                continue;
            }

            partition.Failures = 0;
            if (reply.Acquired.TryGetValue(partition, out AcquiredRecords? records))
            {
                Locks.Acquire(partition, records.Records, acquired, nowMs);
                partition.Queue(records.Others);
                partition.Outage = null;
                _settlementsDueMs = records.Others.Count > 0 ? Math.Min(_settlementsDueMs, nowMs + LingerMs) : _settlementsDueMs;
            }
        }
    }

    private bool OnFailure(ShareCall call, KafkaException failure, long nowMs)
    {
        context.Metrics.AcknowledgementErrors.Add(call.Acknowledgements.Sum(static one => one.Locks.Count));
        int lost = Reset(failure.Told($"The share session with broker {broker} has ended, and its locks with it. {failure.Message}"));
        _outage = Outage.Continue(_outage, $"cannot fetch from broker {broker}: {failure.Message}", nowMs);
        _notBeforeMs = nowMs + context.Backoff.After(++_failures);
        LogLevel level = lost > 0 || (failure.Code == ErrorCode.ShareSessionLimitReached && _failures == 1) ? LogLevel.Warning : LogLevel.Information;
        ShareLog.SessionLost(context.Logger, level, broker, lost, failure.Message);
        return lost > 0;
    }
}
