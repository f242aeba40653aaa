using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Context;

/// <summary>The events of a partition's log.</summary>
internal static class LogEvent
{
    public sealed record EndBeforeStart(TopicPartition Partition, long LogEndOffset, long LogStartOffset) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate => $"ends at offset {LogEndOffset}, before its log start offset {LogStartOffset}: all its segments are deleted";
    }

    public sealed record Missing(TopicPartition Partition, long Reached) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"had reached offset {Reached}, but its files are gone. It starts empty, and copies the records again if another replica has them";
    }

    public sealed record StartsLater(TopicPartition Partition, long Expected, long Start) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"starts at offset {Start} instead of {Expected}, because its oldest segments are gone. Other replicas keep those "
            + "records, but consumers cannot read them while this broker leads. If nobody deleted the files, check the disk";
    }

    public sealed record DroppedUncommitted(TopicPartition Partition, long From, long End) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"deletes the offsets {From} to {End - 1} without waiting for their commit, because retention or DeleteRecords "
            + "covers them and the disk is full";
    }

    public sealed record AdoptedDeletion(TopicPartition Partition, long Start) : ReplicaEvent(Partition, LogLevel.Information)
    {
        protected override string Predicate => $"deletes the records below offset {Start}, because an earlier leader has deleted them";
    }

    public sealed record DiskFull(TopicPartition Partition, string Message) : PartitionEvent(Partition, LogLevel.Error)
    {
        public override string Text => $"the disk is full: {Message}. Appends fail until there is space; reads go on";
    }

    public sealed record OutOfFiles(TopicPartition Partition, string Message) : PartitionEvent(Partition, LogLevel.Error)
    {
        public override string Text => Message;
    }

    public sealed record DeletedSegments(TopicPartition Partition, int Segments, string Reason, long LogStartOffset)
        : PartitionEvent(Partition, LogLevel.Information)
    {
        public override string Text => $"deleted {Segments} segments ({Reason}); the log starts at {LogStartOffset}";
    }

    public sealed record SkippedExpired(TopicPartition Partition, long LogStartOffset) : PartitionEvent(Partition, LogLevel.Debug)
    {
        public override string Text => $"deleted expired records (retention.ms); the log starts at {LogStartOffset}";
    }

    public sealed record FutureTimestamp(TopicPartition Partition, long BaseOffset, long Timestamp) : PartitionEvent(Partition, LogLevel.Warning)
    {
        public override string Text => $"retention.ms deletes nothing from offset {BaseOffset} on, because that segment has the future "
            + $"timestamp {Timestamp}. Once the segment is closed, `barnabas delete-records` up to its end lets retention continue";
    }

    public sealed record DeletedLocalSegments(TopicPartition Partition, int Segments, string Reason, long LocalStart)
        : PartitionEvent(Partition, LogLevel.Information)
    {
        public override string Text => $"deleted the local copies of {Segments} uploaded segments ({Reason}); the local log starts at {LocalStart}";
    }

    public sealed record ContinuesAfterRemote(TopicPartition Partition, long LocalStart, long LogStartOffset) : PartitionEvent(Partition, LogLevel.Information)
    {
        public override string Text => $"starts over at offset {LocalStart}; the records from offset {LogStartOffset} up to there are in the remote store";
    }

    public sealed record RegainedEpochs(TopicPartition Partition, long From, long To) : PartitionEvent(Partition, LogLevel.Warning)
    {
        public override string Text => $"had lost the leader epochs of the offsets {From} to {To - 1}, and took them from the metadata of its remote segments";
    }

    public sealed record TruncatedTo(TopicPartition Partition, long Offset) : PartitionEvent(Partition, LogLevel.Information)
    {
        public override string Text => $"truncated to offset {Offset}";
    }

    public sealed record FaultyBatchKept(TopicPartition Partition, long Offset, string Fault) : PartitionEvent(Partition, LogLevel.Warning)
    {
        public override string Text => $"compaction keeps the faulty batch that ends at offset {Offset} as it is, and goes on. Check its producer: {Fault}";
    }

    public sealed record Damaged(TopicPartition Partition, long Offset, string Fault, string? KeptIn) : ReplicaEvent(Partition, LogLevel.Error)
    {
        /// <summary>Where the intact records continue, or null if the log ends at the damage.</summary>
        public long? ResumesAt { get; init; }

        protected override string Predicate =>
            $"has lost flushed records from offset {Offset} on: {Fault}. "
            + (ResumesAt is null
                ? "It now ends there, and copies the rest again if another replica has it. "
                : $"It has a hole up to offset {ResumesAt}. It copies the log again from there when another replica leads. ")
            + (KeptIn is null ? "Check the disk" : $"What was cut off is kept in {KeptIn}. Check the disk");
    }

    public sealed record Compacted(TopicPartition Partition, long Offset, long Before, long After, double Milliseconds)
        : PartitionEvent(Partition, LogLevel.Information)
    {
        public override string Text => $"compacted up to offset {Offset}, {Before} bytes to {After}, in {Milliseconds:F0} ms";
    }

    public sealed record Unreadable(TopicPartition Partition, string Fault) : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate => $"has records that cannot be read: {Fault} Consumers stop there until they seek past them";
    }

    public sealed record NoSpaceToCompact(TopicPartition Partition, long Needed, long Usable) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate => $"is not compacted until there is space: it needs {Needed} bytes temporarily, and {Usable} are available";
    }

    public sealed record NotCompacted(TopicPartition Partition, string Reason) : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate => $"is not compacted until it is repaired, or the next start: {Reason}";
    }

    public sealed record UnflushedKept(TopicPartition Partition, long Offset, string KeptIn) : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"was incomplete at offset {Offset} after a crash, and now ends there. It copies the rest again if another replica has it. What was cut off "
            + $"is kept in {KeptIn}. Keep that directory until the replica is in sync";
    }

    /// <summary>The records from <paramref name="From"/> up to <paramref name="End"/> are in a stray or about to move there, and will be cut off.</summary>
    public sealed record Salvaged(TopicPartition Partition, long From, long End, SalvageReason Reason, string KeptIn)
        : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"gives up the offsets {From} to {End - 1}, {Explanation}. A copy is kept in {KeptIn} {Duration}. "
            + "barnabas dump-log --print-data-log reads its files";

        private string Duration =>
            Reason == SalvageReason.Unconfirmed
                ? "for the topic's retention.ms, and at least a week unless the disk is full"
                : "until you delete it";

        private string Explanation => Reason switch
        {
            SalvageReason.Committed => "which its leader lacks, although they include committed records",
            SalvageReason.Unclean => "which its leader lacks or has deleted after an unclean election. They may have been committed",
            SalvageReason.Unconfirmed => "which its leader lacks. They were not committed, unless an election was unclean",
            _ => "which include damaged records, and fetches them again",
        };
    }

    public sealed record NotSalvaged(TopicPartition Partition, long From, long End, bool HasExpired)
        : ReplicaEvent(Partition, LogLevel.Warning)
    {
        protected override string Predicate =>
            $"gives up the offsets {From} to {End - 1} without a copy, because {Cause}. Some of those records may have been "
            + "committed, and may never have reached the present leader or the consumers";

        private string Cause => HasExpired ? "the records have expired" : "the leader has deleted those offsets and this disk has no room";
    }

    public sealed record NoSpaceToSalvage(TopicPartition Partition, long From, long Bytes)
        : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate =>
            $"stays out of sync until its disk has room to set aside the records from offset {From} on, which it has to give up. "
            + $"Up to {Bytes} bytes have to be copied. Make room, or stop the broker and move the partition's directory out of log.dirs";
    }

    public sealed record BadBatch(TopicPartition Partition, string File, long Position, string Fault)
        : ReplicaEvent(Partition, LogLevel.Error)
    {
        protected override string Predicate =>
            $"is damaged at position {Position} of {File}: {Fault}. No follower can copy beyond that. If another replica "
            + "in sync has these records intact, it takes over, and this one copies them again. If this replica is a follower, "
            + "restart the broker to begin that. Check the disk";
    }
}
