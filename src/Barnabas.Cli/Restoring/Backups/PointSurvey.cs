using Barnabas.Broker.Backups;
using Barnabas.Broker.Topics;
using Barnabas.Metadata;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Adds what a restore point has to the facts. Of the packs it reads only the cluster's own topics. Stateless.</summary>
internal static class PointSurvey
{
    /// <summary>A running cluster may sweep its packs during an audit.</summary>
    private const int MaxRepeats = 3;

    public static async Task<RestoreFacts> AddAsync(RestoreFacts facts, ChosenPoint chosen, IObjectStore store, CancellationToken cancellation)
    {
        Dictionary<(Guid, int), LogCopy> copies = [];
        Dictionary<(Guid, int), StateReplay> states = [];
        foreach (SavedTopic topic in facts.Cluster.Topics.Where(static topic => SavedTopics.CanSave(topic.Name)))
        {
            for (int index = 0; index < topic.Partitions.Count; index++)
            {
                if (CopyOf(facts, chosen, topic, index) is not { } copy)
                {
                    continue;
                }

                copies[(topic.Id, index)] = copy;
                if (SavedTopics.HasState(topic.Name) && !facts.IsCopy)
                {
                    states[(topic.Id, index)] = new StateReplay(topic.Name);
                }
            }
        }

        var source = new PackSource(facts.Id, chosen.List.Series, chosen.List.Indexes, Missing: []);
        PackAudit audit = await PackAudit.RunAsync(store, source, copies, chosen.Gaps, facts.Cluster, cancellation).ConfigureAwait(false);
        for (int i = 0; i < MaxRepeats && audit.Source.Missing.Count > 0; i++)
        {
            if (await source.AfterSweepAsync(store, cancellation).ConfigureAwait(false) is not { } moved)
            {
                break;
            }

            source = moved;
            audit = await PackAudit.RunAsync(store, source, copies, chosen.Gaps, facts.Cluster, cancellation).ConfigureAwait(false);
        }

        var own = audit.Copies.Where(one => states.ContainsKey(one.Key)).ToDictionary();
        await foreach (var (range, batches) in new PackReader(store, audit.Source, cancellation).ReadAsync(own).ConfigureAwait(false))
        {
            states[range.Key].Add(range, batches);
        }

        return facts with
        {
            Packs = audit,
            Offsets = Replayed(IdOf(TopicName.ConsumerOffsets), facts.Offsets),
            Queues = Replayed(IdOf(TopicName.ShareGroupState), facts.Queues),
            Schemas = states.GetValueOrDefault((IdOf(InternalTopicSettings.Schemas), 0))?.ToSchemas() ?? facts.Schemas,
        };

        Guid IdOf(string name) => facts.Cluster.Topics.FirstOrDefault(topic => topic.Name == name)?.Id ?? Guid.Empty;

        OffsetsBackup?[] Replayed(Guid id, IReadOnlyList<OffsetsBackup?> shards) =>
        [
            .. shards.Select((shard, index) =>
                states.GetValueOrDefault((id, index))?.ToOffsets(own[(id, index)].Commits ?? [], chosen.Point.Cluster.Topics) ?? shard),
        ];
    }

    /// <summary>Reads only the offsets of all consumer groups and share groups.</summary>
    public static Task<RestoreFacts> ReadOffsetsAsync(Guid backup, ChosenPoint chosen, IObjectStore store, CancellationToken cancellation)
    {
        SavedTopic[] topics = [.. chosen.Point.Cluster.Topics.Where(static topic => SavedTopics.HasPositions(topic.Name))];
        var facts = new RestoreFacts(chosen.Point.Cluster with { Topics = topics })
        {
            Id = backup,
            Offsets = ShardsOf(TopicName.ConsumerOffsets),
            Queues = ShardsOf(TopicName.ShareGroupState),
        };
        return AddAsync(facts, chosen, store, cancellation);

        OffsetsBackup?[] ShardsOf(string name) => new OffsetsBackup?[Array.Find(topics, topic => topic.Name == name)?.Partitions.Count ?? 0];
    }

    private static LogCopy? CopyOf(RestoreFacts facts, ChosenPoint chosen, SavedTopic topic, int index)
    {
        var key = (topic.Id, index);
        return topic.Name switch
        {
            TopicName.ConsumerOffsets => chosen.CopyOf(key, facts.Offsets[index]?.Last),
            TopicName.ShareGroupState => chosen.CopyOf(key, facts.Queues[index]?.Last),
            InternalTopicSettings.Schemas => chosen.CopyOf(key, facts.Schemas?.Last),
            _ => chosen.CopyBeside(key, facts.Stored.GetValueOrDefault(key)?.Last),
        };
    }
}
