namespace Barnabas.Metadata.Balancing;

/// <summary>
/// Decides which moves start, end or are cancelled. Pure: snapshots and the time go in, and rounds come out. It keeps
/// to a plan until that is used up or stuck, or the brokers change. All that a successor needs is in the journal.
/// </summary>
internal sealed class Executor
{
    /// <summary>Twice the default of <c>file.delete.delay.ms</c>, for which a replica that has left still takes room.</summary>
    private const long DeletionMs = 120_000;

    /// <summary>How often to plan if all moves have stalled. A command gives up after 30 seconds of that.</summary>
    private const long StalledPlanMs = 10_000;

    private readonly ForeignMoves _foreign = new();
    private List<PlannedMove> _queue = [];
    private BalancePlan _plan = new([], []);
    private string? _premises;
    private long? _unevenSinceMs;
    private long? _relievedMs;
    private long _plannedMs;
    private bool _wasBusy;

    public MoveWatch Moves { get; } = new();

    public Round Decide(ClusterSnapshot cluster, Goals goals, long nowMs)
    {
        var round = new Round(cluster, goals, nowMs);
        Moves.Follow(round);
        _foreign.Follow(round);
        _relievedMs = round.Ended.Exists(static move => move.Goal == Goal.Room) ? nowMs : _relievedMs;
        var admission = new Admission(round);
        if (!goals.IsCancelling)
        {
            string premises = PremisesOf(cluster, goals);

            // A move that never ends must not keep new work from being planned.
            bool isStuck = round.Behind.Count > 0
                && nowMs - _plannedMs >= (round.IsAdvancing ? MoveTrend.StallMs : StalledPlanMs);
            bool isCurrent = premises == _premises && _wasBusy && !isStuck;
            if (isCurrent)
            {
                Advance(round, admission);
            }

            if (!isCurrent || !round.IsBusy)
            {
                _premises = premises;
                _plannedMs = nowMs;
                Plan(round);
                Advance(round, admission);
            }

            _wasBusy = round.IsBusy;
            round.Refusals.AddRange([.. _plan.Refusals.Except(round.Refusals)]);
            ReportDeferred(round);
            round.Repetitions.AddRange(CompleteMoves(cluster, goals));
            round.Notes = _plan.Notes;
        }

        round.PartitionsLeft = round.Running.Select(static move => move.Partition)
            .Union(goals.IsCancelling ? [] : _queue.Select(static move => move.Partition.Name)).Count();
        Throttles.DecideRates(round, admission.Rate);
        return round;
    }

    private static string PremisesOf(ClusterSnapshot cluster, Goals goals)
    {
        var disks = cluster.Brokers.Values.SelectMany(static broker => broker.Disks)
            .Select(static disk => $"{disk.Broker} {disk.Path} {disk.IsCordoned} {disk.IsOffline}");
        return $"{goals.UpTo} {string.Join(',', goals.Lost)} {string.Join(',', disks.Order(StringComparer.Ordinal))}";
    }

    /// <summary>
    /// A controller checks a move before it elects a leader, not after. So a move whose target was elected uncleanly stays
    /// open until an old replica returns, and salvages its records. A broker that is drained or lost is not waited for.
    /// </summary>
    private static IEnumerable<MoveEntry> CompleteMoves(ClusterSnapshot cluster, Goals goals) =>
        from p in cluster.Partitions.Values
        where p is { Target: not null, Leader: >= 0 } && p.Target.All(p.Isr.Contains)
        where p.Replicas.Except(p.Target!).Any(id =>
            goals.Drains(cluster, p, id) || (goals.GivesUp(cluster, p, id) && !goals.IsExcluded(p.Topic.Name)))
        select new MoveEntry(p.Name, p.Replicas, p.Target!, Goal.Drain);

    private void ReportDeferred(Round round)
    {
        foreach (Remark deferred in _plan.Deferred)
        {
            PartitionName name = deferred.Partition!.Value;
            if (!round.Foreign.TryGetValue(name, out string? error))
            {
                round.Waits.AddRange(round.IsBusy ? [] : [deferred]);
                continue;
            }

            string text = $"waits for somebody else's move {ForeignMoves.RouteOf(round.Cluster.Partitions[name])}";
            if (error is null)
            {
                round.AwaitsOthers = true;
                round.Waits.Add(new Remark(name, text));
            }
            else
            {
                round.Refusals.Add(new Remark(name, $"{text}, which {error}. Cancel that with 'barnabas reassign-partitions --cancel'"));
            }
        }
    }

    private void Plan(Round round)
    {
        if (!round.IsBusy)
        {
            // With nothing running, these are all about the old plan.
            round.Refusals.Clear();
            round.Waits.Clear();
            round.BytesLeft = 0;
        }

        Goals goals = round.Goals with { IsResting = Moves.IsResting, Throttle = round.Throttle };
        _plan = Planner.Plan(round.Cluster, goals);
        _unevenSinceMs = _plan.Moves.Any(static move => move.Goal > Goal.Room) ? _unevenSinceMs ?? round.NowMs : null;
        if (round.NowMs - _unevenSinceMs < goals.DelayMs)
        {
            _plan = Planner.Plan(round.Cluster, goals with { UpTo = Goal.Room });
            round.Waits.Add(new Remark(null, "The cluster is uneven, and is evened out if that lasts"));
        }

        if (round.NowMs - _relievedMs < DeletionMs && _plan.Moves.Any(static move => move.Goal == Goal.Room))
        {
            _plan = Planner.Plan(round.Cluster, goals with { UpTo = Goal.Factor });
            round.Waits.Add(new Remark(null, "A full disk gets time to delete the replicas that have left it"));
        }

        // The metadata may still show both the old and the new replicas of a move that has just ended.
        var unsettled = round.Running.Concat(round.Ended).Select(static move => move.Partition).ToHashSet();
        _queue = [.. _plan.Moves.Where(move => !unsettled.Contains(move.Partition.Name))];
    }

    private void Advance(Round round, Admission admission) =>
        _queue = [.. _queue.Select(move => Advance(round, admission, move)).OfType<PlannedMove>()];

    /// <summary>Starts the move's next step if it may. Returns what remains, with the replicas to expect then.</summary>
    private PlannedMove? Advance(Round round, Admission admission, PlannedMove move)
    {
        PartitionName name = move.Partition.Name;
        if (!round.Cluster.Partitions.TryGetValue(name, out var partition))
        {
            return null;
        }

        if (admission.IsTaken(name))
        {
            round.BytesLeft += move.Bytes;
            return move;
        }

        if (partition.IsMoving || partition.Leader < 0 || !partition.Replicas.SequenceEqual(move.Partition.Replicas)
            || (move.Goal is not (Goal.Drain or Goal.Factor) && round.Goals.IsExcluded(name.Topic))
            || NextStep(round.Cluster, move, partition) is not { } step
            || (step.IsGrowth && !round.Goals.Growth.ContainsKey(name.Topic)))
        {
            return null;
        }

        round.BytesLeft += move.Bytes;
        if (Moves.ErrorOf(name, round.NowMs) is { } error)
        {
            round.Refusals.Add(new Remark(name, error));
            return move;
        }

        int[] receivers = step.Receivers;
        DiskSnapshot[] disks = Array.FindAll(move.Copies, disk => receivers.Contains(disk.Broker));
        if (!admission.TryAdmit(step, partition, disks))
        {
            return move;
        }

        step = Throttles.Claim(step, partition.Topic);
        round.Starts.Add(step);
        round.Directories.AddRange(
            disks.Where(disk => step.Disk is null && round.Cluster.Brokers[disk.Broker].Disks.Count > 1).Select(disk => (name, disk)));
        Moves.OnStarting(step, round.NowMs);
        return move with
        {
            Partition = partition with { Replicas = step.To, Leader = step.To[0] },
            Copies = [.. move.Copies.Except(disks)],
        };
    }

    /// <summary>
    /// Replaces one replica at a time, those that are out of sync first. Offline ones go together: a controller refuses a
    /// target with an unregistered broker, and on ZooKeeper it waits for all of the target to be in sync.
    /// </summary>
    private static MoveEntry? NextStep(ClusterSnapshot cluster, PlannedMove move, PartitionSnapshot partition)
    {
        int[] present = partition.Replicas;
        var step = new MoveEntry(partition.Name, present, move.Target, move.Goal);
        int[] next = present;
        int atOnce = Math.Max(1, present.Except(move.Target).Intersect(partition.Offline).Count());
        for (int count = 0; count < atOnce; count++)
        {
            next = ReplaceOne(cluster, partition, next, move.Target);
        }

        if (!next.SequenceEqual(present) && !next.Order().SequenceEqual(move.Target.Order()))
        {
            return step with { To = next };
        }

        if (!present.SequenceEqual(move.Target))
        {
            return step;
        }

        if (move.Copies is [var disk, ..])
        {
            return step with { Disk = (disk.Broker, disk.Path) };
        }

        return move.Partition.Leader == present[0] ? null : step;
    }

    /// <summary>Chooses the pair that is best for the racks, because the work may stop after any step.</summary>
    private static int[] ReplaceOne(ClusterSnapshot cluster, PartitionSnapshot partition, int[] replicas, int[] target)
    {
        var pairs =
            from old in replicas.Except(target)
            from successor in target.Except(replicas)
            orderby partition.Isr.Contains(old), !partition.Offline.Contains(old), InRackOf(successor, old) - InRackOf(old, old)
            select Array.ConvertAll(replicas, id => id == old ? successor : id);
        return pairs.FirstOrDefault(replicas);

        int InRackOf(int broker, int except) => replicas.Count(id => id != except && RackOf(id) == RackOf(broker));

        string? RackOf(int broker) => cluster.Brokers.GetValueOrDefault(broker)?.Rack;
    }
}
