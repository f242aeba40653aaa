using Barnabas.Client.Clusters;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>The events of replicas that are assigned, copied or moved.</summary>
internal static class ReplicationEvent
{
    public sealed record Stray(TopicPartition Partition, string TopicId, string Directory, bool Expires)
        : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"is on disk with topic id {TopicId}, but is not assigned to this broker: its files are kept in {Directory}. "
            + (Expires
                ? "The topic was deleted or the partition was moved, so the broker deletes them after a week, or when the disk is full"
                : "Unless the topic was deleted or the partition was moved, they may be the only copy");
    }

    public sealed record Doubled(TopicPartition Partition, string Directory) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"was in several log directories: one of its logs is set aside in {Directory}. Keep that until the partition is online and complete";
    }

    public sealed record DoubledHasMore(TopicPartition Partition, long First, long Last) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"has gone on without records that its other log has among the offsets {First} to {Last}. They were not committed, unless an "
            + "election was unclean since. In that case, recover them from the stray as docs/operate/salvage.md describes";
    }

    public sealed record AwaitsComparison(TopicPartition Partition, string DirectoryId, string Found) : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate =>
            $"is offline: its log belongs in the log directory with id {DirectoryId}, which is not available, and the log in {Found} may be "
            + "outdated. Check that every disk is mounted, and restart with all log directories. If that disk is lost, start the other replicas. "
            + "If they are lost too, unregister their brokers, and go on with the log that was found: "
            + Candidates.ForcedElection(Partition.Topic, Partition.Partition);
    }

    public sealed record FoundElsewhere(TopicPartition Partition, string DirectoryId, string Found) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"was in the log directory with id {DirectoryId}, which is gone. The broker now uses the log in {Found}. Unless you have moved "
            + "the log there, the log may lack records: check that every disk is mounted";
    }

    public sealed record DirectoryMissing(TopicPartition Partition, string DirectoryId) : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate =>
            $"is offline: its log is in the log directory with id {DirectoryId}, which is not available. Restart with that directory, or remove it from "
            + "log.dirs to copy the partition from another replica";
    }

    public sealed record RepairSource(TopicPartition Partition, long From, int Broker) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"is intact on broker {Broker} from offset {From} on, and is repaired as soon as that broker is in sync. "
            + "Until then, reads of the missing records fail";
    }

    public sealed record NoRepairSource(TopicPartition Partition, long From, string Faults) : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate =>
            $"stays damaged, because no running replica has it intact from offset {From} on: {Faults}. Readers skip a hole, and "
            + "stop at a bad batch. If the bad batches differ, add a replica and let the damaged ones lead in turn, so that it copies "
            + "from each. Otherwise save the records with barnabas dump-log, then skip the damage with barnabas delete-records";
    }

    public sealed record OnlyReplicaMissing(TopicPartition Partition, string DirectoryId) : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate =>
            $"is offline: its log is in the log directory with id {DirectoryId}, which is not available, and it has no other replica. Restart with that "
            + $"directory, or give up the records and start it empty: {Candidates.ForcedElection(Partition.Topic, Partition.Partition)}";
    }

    public sealed record OnlyReplicaReplaced(TopicPartition Partition, string DirectoryId) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"starts empty: its only replica was in the log directory with id {DirectoryId}, which was replaced. Its records on that disk are lost";
    }

    public sealed record AwaitsLeader(TopicPartition Partition, string DirectoryId) : ReplicaEvent(Partition, LogLevel.Information)
    {
        protected override string Predicate =>
            $"was in the log directory with id {DirectoryId}, which is gone. This broker copies it again as soon as another replica leads";
    }

    public sealed record FetchRefused(TopicPartition Partition, BrokerNode Leader, ErrorCode Error) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate => $"has not been copied from {Leader} for a while: {Error}";
    }

    public sealed record Diverged(TopicPartition Partition, long End, BrokerNode Leader, long Shared) : ReplicaEvent(Partition, LogLevel.Information)
    {
        protected override string Predicate => $"ends at {End}, but its leader {Leader} has other records from {Shared} on: the log is truncated there";
    }

    public sealed record LeaderStartsLater(TopicPartition Partition, long End, BrokerNode Leader, long Start) : ReplicaEvent(Partition, LogLevel.Information)
    {
        protected override string Predicate => $"ends at {End}, but the log of its leader {Leader} begins at {Start}: the replica starts over there";
    }

    public sealed record TombstonesHeld(TopicPartition Partition, string Reason) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate => $"keeps tombstones and transaction markers beyond delete.retention.ms, because {Reason}";
    }

    public sealed record CopiedAnew(TopicPartition Partition, string? KeptIn)
        : ReplicaEvent(Partition, KeptIn is null ? LogLevel.Information : LogLevel.Warning)
    {
        protected override string Predicate =>
            "is being added to this broker, and the compacted log that is here already may have missed tombstones: it is copied again from the leader"
            + (KeptIn is null ? "" : $". That leader may lack some of its records, so the old log is kept in {KeptIn}");
    }

    public sealed record MoveStarted(TopicPartition Partition, string From, string To) : ReplicaEvent(Partition, LogLevel.Information)
    {
        protected override string Predicate => $"moves from {From} to {To}";
    }

    public sealed record Moved(TopicPartition Partition, string Directory) : ReplicaEvent(Partition, LogLevel.Information)
    {
        protected override string Predicate => $"has moved to {Directory}";
    }

    public sealed record MoveCancelled(TopicPartition Partition, string Directory) : ReplicaEvent(Partition, LogLevel.Information)
    {
        protected override string Predicate => $"does not move to {Directory} any more";
    }

    public sealed record MoveNotStarted(TopicPartition Partition, string Directory, Exception Cause) : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate => $"cannot be moved to {Directory}";

        protected override Exception? Failure => Cause;
    }

    public sealed record MoveNotResumed(TopicPartition Partition, Exception Cause) : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate => "stays where it is until the next change of the metadata, because its move has failed";

        protected override Exception? Failure => Cause;
    }

    public sealed record AwaitsStore(TopicPartition Partition, TimeSpan? Limit) : PartitionEvent(Partition, LogLevel.Warning)
    {
        public override string Text =>
            "this leader may lack uploaded records, so it serves nobody until it has read __remote_log_metadata and the store. "
            + (Limit is { } limit
                ? $"It waits at most {limit.TotalSeconds} seconds"
                : "To give those records up, set remote.storage.enable=false and remote.log.delete.on.disable=true");
    }

    public sealed record CaughtUpWithStore(TopicPartition Partition, long OwnEnd, long End) : PartitionEvent(Partition, LogLevel.Warning)
    {
        public override string Text =>
            $"this leader's log ended at offset {OwnEnd}, and now continues after the uploaded records, at {End}. "
            + "Any that were not uploaded are lost, and their offsets are used again";
    }

    public sealed record MarkerLost(TopicPartition Partition, long ProducerId, long First) : PartitionEvent(Partition, LogLevel.Warning)
    {
        public override string Text =>
            $"aborted the transaction of producer {ProducerId} from offset {First}, because its end was not uploaded. "
            + "It may have committed in other partitions";
    }
}
