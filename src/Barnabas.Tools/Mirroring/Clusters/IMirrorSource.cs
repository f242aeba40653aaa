using Barnabas.Client;
using Barnabas.Client.Administration;

namespace Barnabas.Tools.Mirroring.Clusters;

/// <summary>
/// A cluster that the mirror reads. Nothing here can change it. A call that fails throws a <c>KafkaException</c> whose
/// message names the cluster. Thread-safe.
/// </summary>
internal interface IMirrorSource : IAsyncDisposable
{
    /// <summary>The cluster as a sentence names it, such as "the source (old:9092)".</summary>
    string Name { get; }

    /// <summary>Returns all topics, without their settings.</summary>
    Task<ClusterFacts> DescribeAsync();

    /// <summary>Returns the effective settings of topics, or only those that are set for the topics themselves.</summary>
    Task<Outcomes<string, IReadOnlyDictionary<string, string>>> SettingsAsync(IReadOnlyCollection<string> topics, bool onlyOwn = false);

    Task<Outcomes<TopicPartition, long>> OffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, LogBound bound);

    /// <summary>Opens the connection over which a broker is followed, and returns a number that changes with each new one.</summary>
    Task<long> ConnectAsync(int broker);

    Task<FetchReply> FetchAsync(FetchCall call, CancellationToken cancellation);

    /// <summary>Returns the groups that <paramref name="isWanted"/> picks by their ids, with all their offsets.</summary>
    Task<IReadOnlyList<GroupFacts>> GroupsAsync(Predicate<string> isWanted);
}

internal enum LogBound
{
    Start,

    /// <summary>The last stable offset: the end, or the start of the oldest open transaction.</summary>
    StableEnd,

    /// <summary>The high watermark.</summary>
    End,
}
