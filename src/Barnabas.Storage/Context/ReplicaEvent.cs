using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Context;

/// <summary>An event whose text is a sentence about the replica. The log names the partition as its subject.</summary>
internal abstract record ReplicaEvent(TopicPartition Partition, LogLevel Level) : PartitionEvent(Partition, Level)
{
    public sealed override string Text => $"the replica {Predicate}";

    /// <summary>The sentence without its subject.</summary>
    protected abstract string Predicate { get; }

    protected sealed override string LogSuffix => $" {Predicate}";
}
