using System.Collections.Immutable;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Builds the record that moves one partition to other in-sync replicas or other brokers, including the leader, the eligible leader replicas (KIP-966) and the
/// recovery state that follow from it. <see cref="PartitionRules.Change"/> prepares it. Used once, for one decision.
/// </summary>
internal sealed class PartitionChange(Guid topicId, int partitionId, PartitionRegistration partition)
{
    private const int MaxReplicasOnStack = 8;

    private ImmutableArray<int> _elr = partition.EligibleLeaderReplicas;
    private bool _doubtsIsr = partition.IsLastInSyncDoubted;
    private PartitionChangeRecord? _built;

    /// <summary>Whether a broker may lead: it must be alive and not shutting down, and the directory of its replica online.</summary>
    public required Func<int, bool> IsAcceptableLeader { get; set; }

    /// <summary>Whether a broker should become the leader only if no other can.</summary>
    public Func<int, bool> IsSick { get; init; } = static _ => false;

    /// <summary>The directory that a new replica on a broker gets.</summary>
    public required Func<int, Guid> DefaultDirectory { get; init; }

    public required MetadataVersion MetadataVersion { get; init; }

    public required bool ElrEnabled { get; init; }

    /// <summary>The topic's min.insync.replicas, which may exceed the number of replicas.</summary>
    public required int ConfiguredMinInSync { get; init; }

    /// <summary>The <see cref="EffectiveMinimum"/>. While the ISR is smaller than this, replicas that leave it stay eligible.</summary>
    public required int MinInSyncReplicas { get; init; }

    public Election Election { get; set; } = Election.Online;

    /// <summary>A replica that returned after an unclean shutdown, so its log may lack acknowledged records.</summary>
    public int? UncleanShutdownReplica { get; set; }

    /// <summary>The new ISR, unless an election or the end of a reassignment has to shrink it.</summary>
    public ImmutableArray<int> Isr { get; set; } = partition.Isr;

    /// <summary>Whether the only member of <see cref="Isr"/> may lack committed records, and leads without a comparison of the logs.</summary>
    public bool IsIsrForced { get; set; }

    /// <summary>The new recovery state, unless an unclean election changes it.</summary>
    public sbyte LeaderRecoveryState { get; set; } = partition.LeaderRecoveryState;

    /// <summary>The new replica assignment. If the new ISR completes the reassignment, the record ends it.</summary>
    public Reassignment Assignment { get; set; } = Reassignment.Of(partition);

    /// <summary>A replica that is in a different directory than the metadata says, and that directory.</summary>
    public (int Broker, Guid Directory)? Relocation { get; set; }

    /// <summary>Whether the leader epoch must be bumped even if nothing else changes.</summary>
    public bool NeedsLeaderEpoch { get; set; }

    /// <summary>Whether brokers may be in ZooKeeper mode, in which they ignore what a controller tells them unless the leader epoch is new.</summary>
    public bool UsesZooKeeper { get; init; }

    /// <summary>Whether the leader has proposed the ISR, and so learns it from the reply.</summary>
    public bool IsProposal { get; set; }

    /// <summary>Looks up the replicas' logs. It returns null if there is nothing to compare, or nobody to ask.</summary>
    public Func<Candidates?>? FindCandidates { get; init; }

    /// <summary>Called with a leader that is not known to have every acknowledged record, and with the logs if they were compared.</summary>
    public Action<int, Candidates?>? OnUncleanChoice { get; init; }

    /// <inheritdoc cref="ClockEpochs.MinEpoch"/>
    public int MinEpochFromDisk { get; init; }

    /// <summary>The partition with the record that <see cref="Build"/> has returned.</summary>
    public PartitionRegistration Result
    {
        get => _built is null ? partition : field ??= partition.Merge(_built);
        private set;
    }

    /// <summary>The leader of <see cref="Result"/>.</summary>
    public int Leader => _built is null or { Leader: PartitionRegistration.NoLeaderChange } ? partition.Leader : _built.Leader;

    /// <summary>Whether the running replicas have had their time to report.</summary>
    public bool IsOverdue { get; set; }

    /// <summary>Whether there is a choice between running replicas, and one of them has not reported its log.</summary>
    public bool AwaitsReports => Candidates is { } candidates
        && Running.ToArray() is { Length: > 1 } running
        && !Array.TrueForAll(running, candidates.HasReported);

    private IEnumerable<int> Running => Assignment.Replicas.Where(IsAcceptableLeader);

    private Candidates? Candidates => field ??= FindCandidates?.Invoke();

    private bool IsInDoubt => _doubtsIsr && Assignment.Replicas.Length > 1 && Candidates is not null;

    /// <summary>The last leader, if no replica is known to be complete any more.</summary>
    private int? CrashedLeader
    {
        get
        {
            ImmutableArray<int> known = ElrEnabled && Isr.IsEmpty && _elr.IsEmpty ? partition.LastKnownElr : [];
            return (IsInDoubt && !Isr.IsEmpty ? Isr : known) is [var last] && Assignment.Replicas.Contains(last) ? last : null;
        }
    }

    /// <summary>Brokers older than 3.6 only noticed a smaller ISR if the leader epoch changed with it.</summary>
    private bool NeedsLeaderEpochForSmallerIsr => MetadataVersion.Level < 12;

    /// <summary>Makes the last in-sync replica, which may have lost records, wait for a comparison of the logs.</summary>
    public void DoubtLastInSync()
    {
        if (Candidates is not null)
        {
            _doubtsIsr = true;
            LeaderRecoveryState = PartitionRegistration.Recovering;
        }
    }

    /// <summary>Leaves the partition to the best of these running replicas, none of which is in sync.</summary>
    public void ElectAmong(int[] running)
    {
        if (running.Length == 1 || Candidates is null)
        {
            Isr = [running[0]];
            IsIsrForced = true;
        }
        else if (ElrEnabled)
        {
            Isr = [];
        }
        else
        {
            // The ISR cannot be empty.
            Isr = [running[0]];
            DoubtLastInSync();
        }
    }

    /// <summary>The record, or null if nothing changes.</summary>
    public VersionedRecord? Build()
    {
        var record = new PartitionChangeRecord { TopicId = topicId, PartitionId = partitionId };
        CompleteReassignment();
        UpdateEligibleReplicas();
        bool unclean = Elect(record);
        if (partition.Replicas.AsSpan().ContainsAnyExcept(Assignment.Replicas.AsSpan()))
        {
            BumpLeaderEpoch(record);
        }

        if (unclean || !ElrEnabled)
        {
            _elr = [];
        }

        if (!AreEqual(_elr, partition.EligibleLeaderReplicas))
        {
            record.EligibleLeaderReplicas = [.. _elr];
        }

        // Without eligible replicas the ISR keeps its last member, which alone has every acknowledged record.
        if (record.Isr is null && (!Isr.IsEmpty || ElrEnabled) && !AreEqual(Isr, partition.Isr))
        {
            record.Isr = [.. Isr];
        }

        if (NeedsLeaderEpochForSmallerIsr && record.Isr is { } isr && partition.Isr.Except(isr).Any())
        {
            BumpLeaderEpoch(record);
        }

        UpdateLastKnownLeader(record);
        UpdateAssignment(record);
        if (NeedsLeaderEpoch || (UsesZooKeeper && MustNotifyLeader(record)))
        {
            BumpLeaderEpoch(record);
        }

        if (LeaderRecoveryState != partition.LeaderRecoveryState)
        {
            record.LeaderRecoveryState = LeaderRecoveryState;
        }

        if (IsEmpty(record))
        {
            return null;
        }

        _built = record;

        // After a rollback of the metadata, a log may have later epochs than the partition.
        int minEpoch = StartsFromDisk(record.Leader) ? Math.Max(MinEpochFromDisk, Candidates?.LastEpoch + 1 ?? 0) : 0;
        if (minEpoch == 0 || Result.LeaderEpoch >= minEpoch)
        {
            return new VersionedRecord(record, MetadataVersion.PartitionChangeRecordVersion);
        }

        // A change record can only add one to the epoch. The jump must not come before the election, because the ends
        // that replicas have recorded count only in the epoch after their leader's.
        Result = Result with
        {
            LeaderEpoch = minEpoch,
            Unclean = Result.Unclean.Epoch == Result.LeaderEpoch ? Result.Unclean with { Epoch = minEpoch } : Result.Unclean,
        };
        return new VersionedRecord(Result.ToRecord(topicId, partitionId, MetadataVersion), MetadataVersion.PartitionRecordVersion);
    }

    /// <summary>
    /// Whether the partition can do without all other replicas: those that stay have min.insync.replicas copies of what is committed, or as many as there are
    /// now. Otherwise a power failure on one broker could cost acknowledged records (decision 33).
    /// </summary>
    public bool KeepsEnoughCopies(ImmutableArray<int> staying)
    {
        int needed = Math.Min(EffectiveMinimum.Of(ConfiguredMinInSync, staying.Length), partition.Isr.Length + _elr.Length);
        return staying.Count(replica => Isr.Contains(replica) || (ElrEnabled && StaysEligible(replica))) >= needed;
    }

    private static bool IsEmpty(PartitionChangeRecord record) =>
        record.Leader == PartitionRegistration.NoLeaderChange && record.Isr is null && record.EligibleLeaderReplicas is null
        && record.LastKnownElr is null && record.LeaderRecoveryState < 0 && record.Replicas is null && record.AddingReplicas is null
        && record.RemovingReplicas is null && record.Directories is null;

    /// <summary>A restart takes a broker out of the ISR or leaves no leader, so any other new leader has kept running.</summary>
    private bool StartsFromDisk(int leader) =>
        leader >= 0 && (partition.Leader == PartitionRegistration.NoLeader || !partition.Isr.Contains(leader));

    private bool MustNotifyLeader(PartitionChangeRecord record) =>
        (record.Isr is not null && !IsProposal) || (record.Replicas ?? record.AddingReplicas ?? record.RemovingReplicas) is not null;

    private void CompleteReassignment()
    {
        if (Assignment.IsUnderWay && Assignment.IsComplete(Isr) && KeepsEnoughCopies(Assignment.Target) && !WouldStopWrites(Assignment.Target))
        {
            Isr = Isr.RemoveRange(Assignment.Removing);
            Assignment = new(Assignment.Target, [], []);
        }
    }

    /// <summary>Whether a higher replication factor would raise the minimum above the replicas that are in sync.</summary>
    private bool WouldStopWrites(ImmutableArray<int> target)
    {
        int minimum = EffectiveMinimum.Of(ConfiguredMinInSync, target.Length);
        return minimum > MinInSyncReplicas && target.Count(Isr.Contains) < minimum;
    }

    private void UpdateEligibleReplicas()
    {
        if (!ElrEnabled)
        {
            return;
        }

        _elr = Isr.Length >= MinInSyncReplicas ? [] : EligibleReplicas();
    }

    private ImmutableArray<int> EligibleReplicas()
    {
        Span<int> eligible = Assignment.Replicas.Length <= MaxReplicasOnStack ? stackalloc int[MaxReplicasOnStack] : new int[Assignment.Replicas.Length];
        int count = 0;
        foreach (int replica in Assignment.Replicas)
        {
            if (StaysEligible(replica) && !Isr.Contains(replica))
            {
                eligible[count++] = replica;
            }
        }

        eligible = eligible[..count];
        eligible.Sort();
        return eligible.SequenceEqual(_elr.AsSpan()) ? _elr : [.. eligible];
    }

    private bool StaysEligible(int replica) => (_elr.Contains(replica) || partition.Isr.Contains(replica)) && replica != UncleanShutdownReplica;

    /// <returns>Whether the leader was chosen uncleanly.</returns>
    private bool Elect(PartitionChangeRecord record)
    {
        (int leader, bool unclean) = ChooseLeader();
        if (IsIsrForced && leader != PartitionRegistration.NoLeader)
        {
            record.UnknownTaggedFields = partition.UncleanAfter(leader).ToFields(others: null);
        }

        if (leader == partition.Leader)
        {
            return false;
        }

        record.Leader = leader;
        if (_elr.Contains(leader))
        {
            // A leader that may commit alone immediately gets ahead of the other eligible replicas.
            _elr = MinInSyncReplicas > 1 ? _elr.Remove(leader) : [];
            Isr = [leader];
        }

        if (unclean)
        {
            // Records that other replicas have beyond this leader's log no longer count.
            record.Isr = [leader];
            record.UnknownTaggedFields = UsesZooKeeper ? null : Candidates?.MissedBy(leader)?.ToFields();
            if (IsKnownComplete(leader))
            {
                record.UnknownTaggedFields = partition.Unclean.ToFields(record.UnknownTaggedFields);
            }

            if (partition.LeaderRecoveryState != PartitionRegistration.Recovering)
            {
                record.LeaderRecoveryState = PartitionRegistration.Recovering;
            }
        }

        return unclean;
    }

    private (int Leader, bool Unclean) ChooseLeader()
    {
        if (Election == Election.Preferred && MayLead(Assignment.Replicas[0]) && !IsSick(Assignment.Replicas[0]))
        {
            return (Assignment.Replicas[0], false);
        }

        if (MayLead(partition.Leader))
        {
            return (partition.Leader, false);
        }

        int? firstSick = null;
        foreach (int replica in Assignment.Replicas)
        {
            if (!MayLead(replica))
            {
                continue;
            }

            if (!IsSick(replica))
            {
                return (replica, false);
            }

            firstSick ??= replica;
        }

        if (firstSick is { } sick)
        {
            return (sick, false);
        }

        if (Assignment.Replicas.Any(IsAcceptableLeader) && (Candidates is { } candidates ? ChooseByLogs(candidates) : Guess()) is { } chosen)
        {
            OnUncleanChoice?.Invoke(chosen, Candidates);
            return (chosen, true);
        }

        return (PartitionRegistration.NoLeader, false);
    }

    /// <summary>ZooKeeper cannot tell a crash from a clean restart or an expired session, which must not wait for absent brokers.</summary>
    private int? TrustedLeader(Candidates candidates) =>
        UsesZooKeeper && CrashedLeader is { } last && IsAcceptableLeader(last) && !candidates.HasAdmittedLoss(last)
            ? last
            : null;

    /// <summary>Whether a replica that is not known to be in sync has every committed record all the same.</summary>
    private bool IsKnownComplete(int replica)
    {
        if (Candidates is not { } candidates)
        {
            return false;
        }

        if (TrustedLeader(candidates) is not { } last || candidates.MayHaveLostRecords(last))
        {
            return candidates.IsProvenBest(replica);
        }

        return replica == last || (candidates.HasLog(last) && candidates.Best([last, replica]).Contains(replica));
    }

    private int? ChooseByLogs(Candidates candidates)
    {
        if (Election == Election.Unclean || TrustedLeader(candidates) is not null)
        {
            if (AwaitsReports && !IsOverdue)
            {
                return null;
            }

            bool mayChoose = Election == Election.Unclean || candidates.HasLog(CrashedLeader!.Value);
            return (mayChoose ? FirstRunning(candidates.Best(Running)) : null) ?? Guess();
        }

        bool waits = CrashedLeader is not { } crashed
            || !(candidates.HasLog(crashed) || candidates.IsLastLeaderReplaced)
            || candidates.IsAnyMissing;
        if (waits)
        {
            return null;
        }

        return FirstRunning(AreEqual(Assignment.Replicas, partition.Replicas) ? candidates.BestReplicas : candidates.Best(Assignment.Replicas));
    }

    private int? FirstRunning(IEnumerable<int> replicas) => replicas.Where(IsAcceptableLeader).Select(static id => (int?)id).FirstOrDefault();

    /// <summary>Kafka's rule, which looks at no log: the last leader has lost only what it had not flushed (KIP-966).</summary>
    private int? Guess()
    {
        if (CrashedLeader is { } last && IsAcceptableLeader(last))
        {
            return last;
        }

        return Election == Election.Unclean ? Running.First() : null;
    }

    private bool MayLead(int replica) =>
        (Isr.Contains(replica) || (Isr.IsEmpty && _elr.Contains(replica))) && IsAcceptableLeader(replica) && !IsInDoubt;

    /// <summary>Bumps the leader epoch, even if the leader stays, because that is how brokers notice some changes.</summary>
    private void BumpLeaderEpoch(PartitionChangeRecord record)
    {
        if (record.Leader == PartitionRegistration.NoLeaderChange)
        {
            record.Leader = partition.Leader;
        }
    }

    /// <summary>While a partition has no leader, its last known ELR holds the previous one.</summary>
    private void UpdateLastKnownLeader(PartitionChangeRecord record)
    {
        if (!ElrEnabled)
        {
            return;
        }

        if (record.Leader == PartitionRegistration.NoLeader && partition.Leader >= 0 && partition.LastKnownElr.IsEmpty)
        {
            record.LastKnownElr = [partition.Leader];
        }
        else if (record.Leader >= 0 && !partition.LastKnownElr.IsEmpty)
        {
            record.LastKnownElr = [];
        }
    }

    private void UpdateAssignment(PartitionChangeRecord record)
    {
        if (MetadataVersion.SupportsDirectoryAssignment && (Relocation is not null || !AreEqual(Assignment.Replicas, partition.Replicas)))
        {
            Guid[] directories = [.. Assignment.Replicas.Select(DirectoryOf)];
            if (!directories.AsSpan().SequenceEqual(partition.Directories.AsSpan()))
            {
                record.Directories = [.. directories];
            }
        }

        record.Replicas = IfChanged(partition.Replicas, Assignment.Replicas);
        record.AddingReplicas = IfChanged(partition.AddingReplicas, Assignment.Adding);
        record.RemovingReplicas = IfChanged(partition.RemovingReplicas, Assignment.Removing);
    }

    private Guid DirectoryOf(int replica) =>
        Relocation is { } relocation && relocation.Broker == replica ? relocation.Directory
        : partition.Replicas.IndexOf(replica) is var index and >= 0 ? partition.Directories[index]
        : DefaultDirectory(replica);

    private static List<int>? IfChanged(ImmutableArray<int> from, ImmutableArray<int> to) => AreEqual(from, to) ? null : [.. to];

    private static bool AreEqual(ImmutableArray<int> one, ImmutableArray<int> other) => one.AsSpan().SequenceEqual(other.AsSpan());
}
