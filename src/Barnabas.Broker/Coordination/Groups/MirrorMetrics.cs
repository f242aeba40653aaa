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
            "barnabas.mirror.age.seconds", "Time since a copied topic was last complete, or its copy began; -1 if unknown.", () => cache.Latest);
    }

    private static List<TopicImage> CopiesIn(MetadataImage image) =>
    [
        .. from settings in image.Configurations.Resources
           where settings.Key.Type == ConfigResourceType.Topic
           where MirrorSetting.Parse(settings.Value.GetValueOrDefault(MirrorSetting.Key)) is { SourceCluster: not MirrorSetting.Backup }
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
                ages = [.. copies.Select(topic => AgeOf(topic, shard))];
                decision.Reply(reply, this);
            });
            await replied.WaitAsync(PeerQuestions.RequestTimeout, tasks.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return ages;
    }

    private Measurement<long> AgeOf(TopicImage topic, GroupShard shard)
    {
        var metadata = Enumerable.Range(0, topic.Partitions.Length).Select(
            index => shard.Offsets.TryGet(new OffsetKey(MirrorProgress.Group, topic.Name, index), out var commit) ? commit.Metadata : null);
        long? ageMs = MirrorAge.Of(topic.Id, metadata, tasks.Time.GetUtcNow().ToUnixTimeMilliseconds()).Milliseconds;
        return Instruments.Series(ageMs / 1000 ?? -1, "topic", topic.Name);
    }
}
