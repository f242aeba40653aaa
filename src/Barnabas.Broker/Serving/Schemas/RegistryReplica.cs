using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Schemas;

/// <summary>Answers the queries about this broker's replica of <c>_schemas</c>. It only moves bytes, so it works without loading the registry. Thread-safe.</summary>
internal sealed class RegistryReplica(int nodeId, PartitionTable partitions, Func<MetadataImage> image, LeadershipProof proof, DiskThreads disk)
{
    public const int PageBytes = 1024 * 1024;

    private volatile Floor? _floor;

    public RegistryReply NotLeader => new(ErrorCode.NotLeaderOrFollower, $"the leader of {SchemasTopic.Name} is changing, and broker {nodeId} does not lead it");

    /// <summary>Waits until the records below an offset are committed. Returns false if they are not in time, or the leader epoch has ended.</summary>
    public static async Task<bool> CommitAsync(Partition partition, int leaderEpoch, long end, TimeSpan limit)
    {
        await partition.WhenCommittedAsync(new AppendResult { LastOffset = end - 1, LeaderEpoch = leaderEpoch }, limit).ConfigureAwait(false);
        return partition.HighWatermark >= end && Leads(partition, leaderEpoch);
    }

    /// <summary>Returns the partition if this broker leads it in that epoch.</summary>
    public Partition? Led(Guid topicId, int leaderEpoch) =>
        partitions.Find(topicId, 0, out var partition) == ErrorCode.None && partition!.Id.Topic == SchemasTopic.Name && Leads(partition, leaderEpoch) ? partition : null;

    /// <summary>Whether this broker has the only replica, and that has nothing at or above an offset. Nobody has to be asked then.</summary>
    public bool EndsAt(TopicImage topic, long end) =>
        Led(topic.Id, topic.Partitions[0].LeaderEpoch) is { IsReplicated: false } partition && partition.Log.LogEndOffset == end;

    public RegistryReply Probe(RegistryQuery query) =>
        partitions.FindReplica(query.TopicId, 0, out var partition) == ErrorCode.None && partition!.Id.Topic == SchemasTopic.Name ? new() { Number = partition.LeaderEpoch }
        : image().Topics.Find(SchemasTopic.Name) is not null || partitions.FindTopic(SchemasTopic.Name, Guid.Empty) is not null ? new() { Number = -1 }
        : new(ErrorCode.UnknownTopicOrPartition, $"broker {nodeId} does not know the topic");

    public async Task<RegistryReply> ReadAsync(RegistryQuery query)
    {
        if (Led(query.TopicId, query.LeaderEpoch) is not { } partition)
        {
            return NotLeader;
        }

        string? reason = query.NeedsProof ? await FindErrorAsync(partition, query).ConfigureAwait(false) : null;
        long end = partition.HighWatermark;
        var reply = IsTruncated(partition.Log, query) ? new(ErrorCode.OffsetOutOfRange, $"{SchemasTopic.Name} has been truncated")
            : query.Offset >= end ? new RegistryReply()
            : await disk.Run(() => Read(partition.Log, query.Offset, end)).ConfigureAwait(false);
        return !Leads(partition, query.LeaderEpoch) ? NotLeader : reply with { Number = end, Message = reply.Message ?? reason };
    }

    private static bool Leads(Partition partition, int leaderEpoch) => partition.Role is { IsLeader: true } role && role.LeaderEpoch == leaderEpoch;

    private static bool IsTruncated(PartitionLog log, RegistryQuery query) => query.Offset > log.LogEndOffset
        || (query.LastEpoch >= 0 && log.OffsetForLeaderEpoch(query.LastEpoch) is { Epoch: >= 0 } last && (last.Epoch < query.LastEpoch || last.EndOffset < query.Offset));

    private RegistryReply Read(PartitionLog log, long offset, long end)
    {
        var (error, memory, length) = log.ReadToMemory(Math.Max(offset, log.LogStartOffset), PageBytes, minOneMessage: true, end);
        using (memory)
        {
            return error == ErrorCode.None
                ? new() { Data = memory?.Memory[..length].ToArray() }
                : new(ErrorCode.KafkaStorageError, $"broker {nodeId} cannot read {SchemasTopic.Name} at offset {offset}: {error}");
        }
    }

    private async Task<string?> FindErrorAsync(Partition partition, RegistryQuery query)
    {
        // A new or restarted leader has all committed records, but does not know yet which they are.
        var role = partition.Role;
        if (_floor is not { } floor || !ReferenceEquals(floor.Role, role))
        {
            _floor = floor = new(role, partition.Log.LogEndOffset);
        }

        if (partition.HighWatermark < floor.End && !await CommitAsync(partition, query.LeaderEpoch, floor.End, RegistryTimeouts.HighWatermark).ConfigureAwait(false))
        {
            return $"the leader of {SchemasTopic.Name} waits for its followers";
        }

        return partition.PossibleSuccessors() is var (followers, needed)
            ? await proof.FindErrorAsync(query.TopicId, query.LeaderEpoch, followers, needed).ConfigureAwait(false)
            : NotLeader.Message;
    }

    /// <summary>An offset at or above everything that was committed before this broker took a role.</summary>
    private sealed record Floor(PartitionRole Role, long End);
}
