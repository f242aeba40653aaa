using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.ShareState;

/// <summary>A share coordinator whose catalog has the topics jobs and mail, with 100 partitions each.</summary>
internal sealed class ShareStateBench : ShardBench<ShareStateShard>
{
    public const int IntervalMs = 300_000;

    public ShareStateBench(ShareStateSettings? settings = null)
        : this(settings ?? new(), [])
    {
    }

    private ShareStateBench(ShareStateSettings settings, List<long> pruned)
        : base(() => new(settings, (_, offset) => pruned.Add(offset)), ShareStateRecords.Codec)
    {
        Pruned = pruned;
        ChangeTopics(static topics => topics.With("jobs", 100).With("mail", 100));
    }

    /// <summary>The offsets below which the shard has asked to delete its log.</summary>
    public List<long> Pruned { get; }

    public static SharePartitionKey KeyOf(string topic = "jobs", int partition = 0) => new("workers", FakeTopicCatalog.IdOf(topic), partition);

    public ShareStateResult Do(ShareStateOperation operation) => Ask<ShareStateResult>((shard, decision, reply) => shard.Run(decision, operation, reply));

    public ErrorCode Initialize(SharePartitionKey key, int stateEpoch = 1, long startOffset = 0) =>
        Do(new ShareStateOperation.Initialize(key, stateEpoch, startOffset)).Error;

    public ShareStateResult Read(SharePartitionKey key, int leaderEpoch = 0) => Do(new ShareStateOperation.Read(key, leaderEpoch));

    public ErrorCode Write(SharePartitionKey key, long startOffset, int stateEpoch = 1, int leaderEpoch = 0) =>
        Do(new ShareStateOperation.Write(key, new(stateEpoch, leaderEpoch, startOffset, 1, [new(startOffset + 1, startOffset + 1, 2, 1)]))).Error;

    public ShareStateResult Summarize(SharePartitionKey key) => Do(new ShareStateOperation.Summarize(key));
}
