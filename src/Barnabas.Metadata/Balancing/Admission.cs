using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Metadata.Balancing;

/// <summary>Decides which further steps the cluster can bear. Pure, and owned by one round.</summary>
internal sealed class Admission
{
    private const int MaxMoves = 200;
    private const int MaxMovesPerBroker = 20;
    private const int MaxLargeMovesPerBroker = 2;
    private const long LargeBytes = 1 << 30;

    private readonly Round _round;
    private readonly HashSet<PartitionName> _taken;
    private readonly Dictionary<int, (int Slots, long BytesPerSecond)> _loads = [];
    private readonly Remark? _pause;

    public Admission(Round round)
    {
        _round = round;
        _taken = [.. round.Running.Concat(round.Ended).Select(static move => move.Partition)];
        var others = round.Cluster.Partitions.Values.Where(partition => !_taken.Contains(partition.Name));
        PartitionSnapshot? lagging = others.FirstOrDefault(IsLagging);
        Rate = lagging is null ? round.Throttle : Math.Max(1, round.Throttle / 2);
        if ((lagging ?? others.FirstOrDefault(partition => round.IsMovedByOthers(partition.Name))) is { } cause)
        {
            string state = lagging is null ? "is being moved by somebody else" : "has a replica that is out of sync";
            _pause = new Remark(cause.Name, $"{state}, so nothing is evened out for now");
        }

        CountRunning();
    }

    /// <summary>The throttle, halved while replicas that are not moving fall behind.</summary>
    public long Rate { get; }

    public bool IsTaken(PartitionName partition) => _taken.Contains(partition);

    public bool TryAdmit(MoveEntry step, PartitionSnapshot partition, DiskSnapshot[] planned)
    {
        if (step.Goal > Goal.Room && _pause is not null)
        {
            _round.Waits.AddRange(_round.Waits.Contains(_pause) ? [] : [_pause]);
            return false;
        }

        if (_round.Running.Count + _round.Starts.Count >= MaxMoves || BrokersOf(step, partition).Any(IsOccupied))
        {
            return false;
        }

        // The plan's figures are old. Its disks exist, or it would have been made anew.
        DiskSnapshot[] disks = Array.ConvertAll(
            planned, old => _round.Cluster.Brokers[old.Broker].Disks.First(disk => disk.Path == old.Path));
        if (ErrorOf(step, partition, disks) is { } error)
        {
            _round.Refusals.Add(new Remark(step.Partition, error));
            return false;
        }

        if (!step.To.Contains(partition.Leader) && !_round.TryChangeLeader(partition.Topic))
        {
            return false;
        }

        Occupy(step, partition);
        Array.ForEach(disks, disk => _round.Room.Claim(disk, partition));
        return true;

        bool IsOccupied(int broker) => _loads.GetValueOrDefault(broker) is { Slots: > 0 } load
            && (load.Slots + SlotsOf(partition) > MaxMovesPerBroker || load.BytesPerSecond + TrafficOf(step, partition) >= Rate);
    }

    private static int SlotsOf(PartitionSnapshot partition) =>
        partition.Bytes >= LargeBytes ? MaxMovesPerBroker / MaxLargeMovesPerBroker : 1;

    /// <summary>What the leader sends to followers that are in sync is not held back, but counts against its rate.</summary>
    private static long TrafficOf(MoveEntry step, PartitionSnapshot partition) =>
        partition.BytesPerSecond * (step.Disk is null ? partition.Isr.Union(step.Receivers).Count() - 1 : 1);

    private static int[] BrokersOf(MoveEntry step, PartitionSnapshot partition) =>
        step is { Disk: null, Receivers: [_, ..] receivers } ? [partition.Leader, .. receivers] : step.Receivers;

    private bool IsLagging(PartitionSnapshot partition) =>
        partition.Isr.Length < partition.Replicas.Length && partition is { Target: null, Leader: >= 0 }
        && partition.Replicas.Except(partition.Isr).Except(partition.Offline).Any(_round.Cluster.IsUp);

    private string? ErrorOf(MoveEntry step, PartitionSnapshot partition, DiskSnapshot[] disks)
    {
        if (step.To.Length < step.From.Length && (step.To.Except(partition.Isr).Any() || !partition.Topic.Allows(step.To.Length)))
        {
            return "keeps its replicas, because too few of those that would stay are in sync";
        }

        if (step.Receivers.Length > 0 && TrafficOf(step, partition) >= Rate)
        {
            return TooFast(TrafficOf(step, partition));
        }

        DiskSnapshot? full = Array.Find(disks, disk => !_round.Room.Fits(disk, partition, step.Goal));
        return full is null ? null : $"does not fit into {full.Path} of broker {full.Broker} now";
    }

    private string TooFast(long traffic)
    {
        // Rounded up, so that the message stays the same while the rate wavers.
        long needed = 2L << (int)long.Log2(traffic * (_round.Throttle / Rate));
        return $"is written faster than it could be copied. It needs a throttle of {Wording.Size(needed)}/s";
    }

    /// <summary>Writes may have risen since a move was admitted, so one that has stopped gaining is checked again.</summary>
    private void CountRunning()
    {
        List<(MoveEntry Move, PartitionSnapshot Partition)> behind = [];
        foreach (MoveEntry move in _round.Running)
        {
            // Nothing is copied without a leader.
            if (_round.Cluster.Partitions.GetValueOrDefault(move.Partition) is not { Leader: >= 0 } partition)
            {
                continue;
            }

            if (move.Receivers.Length > 0 && _round.Behind.TryGetValue(move.Partition, out long written))
            {
                partition = partition with { BytesPerSecond = written };
                behind.Add((move, partition));
            }

            Occupy(move, partition);
        }

        foreach (var (move, partition) in behind)
        {
            long traffic = BrokersOf(move, partition).Max(broker => _loads[broker].BytesPerSecond);
            if (traffic >= Rate)
            {
                // This replaces the report of a stall, which does not know the cause.
                _round.Refusals.RemoveAll(remark => remark.Partition == move.Partition);
                string text = $"{TooFast(traffic)}, which 'barnabas balance --status --throttle' sets";
                _round.Refusals.Add(new Remark(move.Partition, text));
            }
        }

        // A move that has stalled, or could not end even alone, must not make the others wait for its end.
        foreach (var (move, partition) in behind)
        {
            if (_round.Stalled.Contains(move.Partition) || TrafficOf(move, partition) >= Rate)
            {
                Occupy(move, partition, sign: -1);
            }
        }
    }

    private void Occupy(MoveEntry step, PartitionSnapshot partition, int sign = 1)
    {
        foreach (int broker in BrokersOf(step, partition))
        {
            var (slots, traffic) = _loads.GetValueOrDefault(broker);
            _loads[broker] = (slots + (sign * SlotsOf(partition)), traffic + (sign * TrafficOf(step, partition)));
        }
    }
}
