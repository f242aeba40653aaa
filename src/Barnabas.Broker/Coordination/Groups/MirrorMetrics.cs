using System.Diagnostics.Metrics;
using Barnabas.Broker.Background;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Peers;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;

namespace Barnabas.Broker.Groups;

/// <summary>
/// The age of the topics that are copies, from the progress that <c>barnabas mirror</c> commits. The coordinator of its group reports
/// it, so the age keeps rising when the command or its source is gone. Thread-safe.
/// </summary>
internal sealed class MirrorMetrics(GroupCoordinator groups, Func<MetadataImage> image, NodeTasks tasks)
{
    public void Declare(Instruments instruments)
    {
        var cache = new SampleCache<Measurement<long>[]>([], TakeAsync, tasks);
        instruments.BeforeCollecting(cache.RefreshAsync);
        instruments.Gauges(
            "barnabas.mirror.age.seconds",
            "Age of a mirror topic's records and group offsets; -1 if unknown, or if the topic is missing or differs from the source.",
            () => cache.Latest);
    }

    public static List<TopicImage> CopiesIn(MetadataImage image) =>
    [
        .. from settings in image.Configurations.Resources
           where settings.Key.Type == ConfigResourceType.Topic
           where MirrorSetting.Of(settings.Value) is { SourceCluster: not MirrorSetting.Backup }
           let topic = image.Topics.Find(settings.Key.Name)
           where topic is not null
           select topic,
    ];

    private async Task<Measurement<long>[]> TakeAsync()
    {
        Measurement<long>[] ages = [];
        if (CopiesIn(image()) is [_, ..] copies)
        {
            // As with other samples, the reply would wait until the shard's last write is replicated.
            Task replied = groups.AskAsync<object>(MirrorProgress.Group, (shard, decision, reply) =>
            {
                ages = AgesOf(copies, shard);
                decision.Reply(reply, this);
            });
            await replied.WaitAsync(PeerQuestions.RequestTimeout, tasks.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return ages;
    }

    private Measurement<long>[] AgesOf(List<TopicImage> topics, GroupShard shard)
    {
        long nowMs = tasks.Time.GetUtcNow().ToUnixTimeMilliseconds();
        Dictionary<string, long> ages = [];
        foreach (TopicImage topic in topics)
        {
            var partitions = MirrorProgress.OfTopic(topic.Id, Enumerable.Range(0, topic.Partitions.Length).Select(
                index => shard.Offsets.TryGet(new OffsetKey(MirrorProgress.Group, topic.Name, index), out var commit) ? commit.Metadata : null));
            ages.TryAdd(topic.Name, MirrorAge.Of(partitions, nowMs).Milliseconds / 1000 ?? -1);

            // A held topic keeps its age, which rises and tells how much a failover would lose.
            foreach (MirrorDifference difference in MirrorVerdict.Of(topic.Name, partitions, nowMs, maxAgeSeconds: null)
                .Where(static difference => difference is { IsAccepted: false, Kind: not DifferenceKind.Held }))
            {
                ages[difference.Topic is "" ? topic.Name : difference.Topic] = -1;
            }
        }

        return [.. ages.Select(static age => Instruments.Series(age.Value, "topic", age.Key))];
    }
}
