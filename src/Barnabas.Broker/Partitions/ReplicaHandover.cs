using System.Collections.Immutable;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Takes replicas that cannot do their work out of the way of those that can: replicas on a full disk, and those of tiered topics. A replica is withdrawn only
/// while another one is in sync, and it is offered again as soon as the reason is gone. <see cref="OnRefused"/> is thread-safe; the rest belongs to the storage loop.
/// </summary>
/// <param name="brokerId">This broker.</param>
/// <param name="table">The replicas.</param>
/// <param name="withdrawn">Receives the decision.</param>
/// <param name="report">Makes the broker tell the controller again how these replicas are.</param>
/// <param name="time">Tells how long a disk has been full.</param>
/// <param name="logger">For each handover.</param>
internal sealed partial class ReplicaHandover(
    int brokerId, PartitionTable table, WithdrawnReplicas withdrawn, Action<IEnumerable<(Guid TopicId, TopicPartition Id)>> report, TimeProvider time, ILogger logger)
{
    /// <summary>Spares a healthy broker the look at all its partitions.</summary>
    private volatile bool _hasRefusals;

    /// <summary>Called when a log has refused an append.</summary>
    public void OnRefused() => _hasRefusals = true;

    /// <summary>Called once a second.</summary>
    /// <param name="topics">The current metadata.</param>
    /// <param name="tiered">The ids of the topics that this broker refuses to host.</param>
    /// <param name="waiting">The replicas whose log could not be created.</param>
    public void Check(TopicsImage topics, IEnumerable<Guid> tiered, IEnumerable<(Guid TopicId, int Partition)> waiting)
    {
        var before = withdrawn.All;
        var refused = tiered.Select(topics.Find).OfType<TopicImage>().SelectMany(static topic => topic.Partitions.Select((_, index) => new TopicPartition(topic.Name, index)));

        // Only as leaders, and so one after the other: if all replicas without a log counted as lost, none would dare to begin with an empty one.
        var withoutLog = from replica in waiting
                         where topics.Partition(replica.TopicId, replica.Partition)?.Leader == brokerId
                         select new TopicPartition(topics.Find(replica.TopicId)!.Name, replica.Partition);
        var unfit = OnFullDisks().Concat(refused).Concat(withoutLog);
        withdrawn.All = [.. unfit.Where(id => StateOf(id) is { } state && state.Replicas.Contains(brokerId) && state.Isr.Any(member => member != brokerId))];

        // Apache Kafka's controller lets a withdrawn replica back into the ISR while it is caught up, so it has to be told again.
        TopicPartition[] news = [.. withdrawn.All.Where(id => !before.Contains(id) || StateOf(id)!.Isr.Contains(brokerId)).Concat(before.Except(withdrawn.All))];
        if (withdrawn.All.Except(before) is { Count: > 0 } added)
        {
            LogWithdrawn(added.Count, InOrder(added).First());
        }

        if (news.Length > 0)
        {
            report(from id in InOrder(news) let topic = topics.Find(id.Topic) where topic is not null select (topic.Id, id));
        }

        PartitionRegistration? StateOf(TopicPartition id) => topics.Partition(id.Topic, id.Partition);
    }

    private static IEnumerable<TopicPartition> InOrder(IEnumerable<TopicPartition> ids) =>
        ids.OrderBy(static id => id.Topic, StringComparer.Ordinal).ThenBy(static id => id.Partition);

    private static string? DiskOf(Partition partition) => Path.GetDirectoryName(partition.Log.DirectoryPath);

    /// <summary>The replicas whose appends keep being refused, and all leaders on the same disks, whose next write would fail too.</summary>
    private ImmutableArray<TopicPartition> OnFullDisks()
    {
        if (!Interlocked.Exchange(ref _hasRefusals, false))
        {
            return [];
        }

        long now = time.MonotonicMs;
        Partition[] hosted = [.. table.Topics.SelectMany(static topic => topic.Hosted).Where(static partition => !partition.Log.IsFailed)];
        HashSet<Partition> refusing = [.. hosted.Where(partition => partition.Refused?.IsRecent(now) == true)];
        if (refusing.Count > 0)
        {
            _hasRefusals = true;
        }

        HashSet<string?> full = [.. refusing.Where(static partition => partition.Refused?.IsLasting == true).Select(DiskOf)];
        return [.. hosted.Where(partition => (partition.Role.IsLeader || refusing.Contains(partition)) && full.Contains(DiskOf(partition))).Select(static partition => partition.Id)];
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This broker cannot write to {Count} of its replicas, such as {Example}, and leaves them to the other in-sync replicas until it can. Earlier messages say why")]
    private partial void LogWithdrawn(int count, TopicPartition example);
}
