using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Balancing;

/// <summary>Follows the moves in the journal to their end, whoever has started them. Pure, and owned by an executor.</summary>
internal sealed class MoveWatch
{
    /// <summary>How long an entry may match nothing: its request may be on the way, or the metadata behind.</summary>
    private const long GraceMs = 10_000;
    private const long BackoffMs = 600_000;
    private const long RestMs = 6 * 3_600_000;

    private readonly SortedDictionary<string, Watched> _moves = new(StringComparer.Ordinal);
    private readonly Dictionary<PartitionName, (long AtMs, string? Error)> _lastEnds = [];
    private HashSet<int> _openBrokers = [];

    /// <summary>Cancelling drops the new replicas, and may elect uncleanly if no old one is in sync.</summary>
    public static bool CanMoveBack(PartitionSnapshot partition, IReadOnlyCollection<int> oldReplicas)
    {
        int minimum = EffectiveMinimum.Of(partition.Topic.MinIsr, oldReplicas.Count);
        return partition.Leader >= 0 && partition.Isr.Intersect(oldReplicas).Count() >= Math.Min(partition.Isr.Length, minimum);
    }

    public bool IsResting(PartitionName partition) => _lastEnds.ContainsKey(partition);

    /// <summary>Why the partition's last move has failed, if that was too recent to try again.</summary>
    public string? ErrorOf(PartitionName partition, long nowMs) =>
        _lastEnds.TryGetValue(partition, out var end) && nowMs - end.AtMs < BackoffMs ? end.Error : null;

    public void OnStarting(MoveEntry move, long nowMs) => _moves[move.Key] = new Watched(move, nowMs) { IsOwn = true };

    /// <summary>Without an error, the partition may be planned again at once.</summary>
    public void OnNotStarted(MoveEntry move, string? error, long nowMs)
    {
        _moves[move.Key].IsWithdrawn = true;
        if (error is not null)
        {
            _lastEnds[move.Partition] = (nowMs, error);
        }
    }

    public void OnCleanedUp(MoveEntry move) => _moves.Remove(move.Key);

    public void Follow(Round round)
    {
        // Its own moves count even if the journal lacks them: another balancer may have cleaned up too early.
        var journal = round.Cluster.Journal.OfType<MoveEntry>().ToDictionary(static move => move.Key);
        foreach (var (key, _) in _moves.Where(pair => !pair.Value.IsOwn && !journal.ContainsKey(pair.Key)).ToArray())
        {
            _moves.Remove(key);
        }

        foreach (var (key, move) in journal)
        {
            _moves.TryAdd(key, new Watched(move, round.NowMs));
        }

        EndRests(round);
        foreach (Watched watched in _moves.Values)
        {
            (HasEnded(round, watched) ? round.Ended : round.Running).Add(watched.Move);
        }
    }

    /// <summary>A broker that is new, or no longer cordoned, would stay empty for hours if the partitions kept resting.</summary>
    private void EndRests(Round round)
    {
        var open = round.Cluster.Brokers.Values
            .Where(static broker => broker.Disks is [] || broker.Disks.Any(static disk => !disk.IsCordoned))
            .Select(static broker => broker.Id)
            .ToHashSet();
        bool hasGrown = !open.IsSubsetOf(_openBrokers);
        _openBrokers = open;
        foreach (var (name, end) in _lastEnds.ToArray())
        {
            if (round.NowMs - end.AtMs >= RestMs || (hasGrown && end.Error is null))
            {
                _lastEnds.Remove(name);
            }
        }
    }

    private bool HasEnded(Round round, Watched watched)
    {
        MoveEntry move = watched.Move;
        bool isOverdue = round.NowMs - watched.SeenMs >= GraceMs;
        if (!round.Cluster.Partitions.TryGetValue(move.Partition, out var partition))
        {
            return isOverdue;
        }

        if (move.IsRunningIn(partition))
        {
            Supervise(round, watched, partition);
            return false;
        }

        if (move.IsDoneIn(partition))
        {
            return TryComplete(round, move, partition);
        }

        if (move.Disk is { } disk && round.Cluster.Brokers.GetValueOrDefault(disk.Broker) is { IsUp: true, Disks: [] })
        {
            return false;
        }

        if (watched.IsWithdrawn)
        {
            return isOverdue || partition.Replicas.Length == move.From.Length;
        }

        if (isOverdue && watched.Copied >= 0)
        {
            string error = $"stays for now, because its move {move.Route} was cancelled or replaced";
            _lastEnds[move.Partition] = (round.NowMs, error);
            round.Events.Add(new Remark(move.Partition, error));
        }

        return isOverdue;
    }

    private bool TryComplete(Round round, MoveEntry move, PartitionSnapshot partition)
    {
        int preferred = partition.Replicas[0];
        if (move.Disk is null && partition.Leader != preferred && partition.Leader >= 0 && partition.Isr.Contains(preferred))
        {
            if (!round.TryChangeLeader(partition.Topic))
            {
                return false;
            }

            round.Elections.Add(move.Partition);
        }

        // A broker that is behind shows an entry once more after it has been erased.
        bool isNews = _moves[move.Key] is { IsOwn: true } or { Copied: >= 0 } || !IsResting(move.Partition);
        _lastEnds[move.Partition] = (round.NowMs, null);
        if (isNews)
        {
            round.Completed++;
            round.Events.Add(new Remark(move.Partition, $"has moved {move.Route}"));
        }

        return true;
    }

    private static void Supervise(Round round, Watched watched, PartitionSnapshot partition)
    {
        MoveEntry move = watched.Move;
        long copied = move.CopiedIn(partition);
        watched.SeenMs = round.NowMs;
        if (copied != watched.Copied)
        {
            watched.Copied = copied;
            watched.CopiedMs = round.NowMs;
        }

        long left = Math.Max(0, (move.Receivers.Length * partition.Bytes) - copied);
        round.BytesLeft += left;
        watched.Trend.Add(round.NowMs, left, partition.BytesPerSecond);
        if (ReasonToCancel(round, move, partition, isIdle: round.NowMs - watched.CopiedMs >= GraceMs) is { } reason)
        {
            if (move.Disk is not null || CanMoveBack(partition, move.From))
            {
                watched.IsWithdrawn = true;
                round.Cancellations.Add(move);
                round.Events.Add(new Remark(move.Partition, $"no longer moves {move.Route}, because {reason}"));
                return;
            }

            round.Waits.Add(new Remark(move.Partition, BalanceText.NoWayBack));
        }

        if (watched.Trend.IsBehind)
        {
            round.Behind[move.Partition] = watched.Trend.BytesPerSecond;
        }

        if (watched.Trend.IsStalled)
        {
            round.Stalled.Add(move.Partition);
        }

        if (partition.Leader < 0)
        {
            round.Refusals.Add(new Remark(move.Partition, BalanceText.NoLeader(round.Cluster, partition)));
        }
        else if (watched.Trend.IsStalled)
        {
            string cause = $"broker {string.Join(',', move.To.Except(partition.Isr).Union(move.Receivers))} is not catching up";
            round.Refusals.Add(new Remark(move.Partition, $"has made no progress {move.Route} for ten minutes: {cause}"));
        }
    }

    private static string? ReasonToCancel(Round round, MoveEntry move, PartitionSnapshot partition, bool isIdle)
    {
        if (round.Goals.IsCancelling)
        {
            return "the work was cancelled";
        }

        foreach (int broker in move.Receivers)
        {
            if (!IsOnline(broker) || (isIdle && partition.LogOn(broker) is null && round.Cluster.Brokers[broker].HasFailedDisk))
            {
                return $"broker {broker} or its disk is down";
            }

            if (partition.LogOn(broker, move.Disk is not null)?.Disk is { } disk && round.Room.IsRunningOut(disk))
            {
                return $"{disk.Path} of broker {broker} would fill up";
            }
        }

        bool isBack = move.Goal == Goal.Heal && move.From.Except(move.To).ToArray() is [int lost]
            && IsOnline(lost) && partition.LogOn(lost)?.Bytes > move.CopiedIn(partition)
            && Array.TrueForAll(move.From, IsOnline);
        return isBack && move.CopiedIn(partition) < partition.Bytes / 2 ? "the lost replica is back" : null;

        bool IsOnline(int broker) => round.Cluster.IsUp(broker) && !partition.Offline.Contains(broker);
    }

    private sealed class Watched(MoveEntry move, long nowMs)
    {
        public MoveEntry Move => move;

        public bool IsOwn { get; init; }

        public bool IsWithdrawn { get; set; }

        public long SeenMs { get; set; } = nowMs;

        public long CopiedMs { get; set; } = nowMs;

        public MoveTrend Trend { get; } = new();

        /// <summary>-1 until the move has been seen running.</summary>
        public long Copied { get; set; } = -1;
    }
}
