using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// Enters a <c>_schemas</c> that an earlier release or a restore has filled into the <see cref="SchemaLedger"/>, because its next
/// write may never come. The leader loads the registry for that, once. Thread-safe.
/// </summary>
internal sealed class RegistryAdoption(
    NodeContext node, Func<MetadataImage> image, PartitionTable partitions, NodeTasks tasks, Func<Guid, Task<bool>> adopt)
    : IMetadataPublisher
{
    private static readonly ConfigResource Settings = ConfigResource.Topic(SchemasTopic.Name);

    /// <summary>Owned by the metadata loop.</summary>
    private Task _attempt = Task.CompletedTask;

    public void OnMetadataChange(MetadataChange change)
    {
        bool hasChanged = change.Image.Topics.Find(SchemasTopic.Name) is { } topic
            && (change.Delta.Topics?.ChangedTopics.ContainsKey(topic.Id) == true
                || change.Delta.Configurations?.ChangedResources.Contains(Settings) == true);
        if (hasChanged && _attempt.IsCompleted && Unrecorded(change.Image) is not null)
        {
            _attempt = tasks.RunAsync("recording the ids of the schema registry", RunAsync);
        }
    }

    private async Task RunAsync()
    {
        await node.Threads.Yield().ConfigureAwait(false);
        while (Unrecorded(image()) is { } topic && !(node.IsRunning && await TryAdoptAsync(topic).ConfigureAwait(false)))
        {
            await tasks.DelayAsync(RegistryTimeouts.Refresh).ConfigureAwait(false);
        }
    }

    /// <summary>An empty topic is recorded with its first write.</summary>
    private async Task<bool> TryAdoptAsync(TopicImage topic) =>
        partitions.FindTopic(topic.Name, topic.Id)?.Find(0) is { Log.LogEndOffset: 0 } || await adopt(topic.Id).ConfigureAwait(false);

    /// <summary>Returns the topic if this broker leads it, our registry has created it, and the ledger lacks it.</summary>
    private TopicImage? Unrecorded(MetadataImage current) =>
        current.Topics.Find(SchemasTopic.Name) is { Partitions: [var only] } topic && only.Leader == node.Id
        && SchemaLedger.In(current)?.TopicId != topic.Id && !SchemaLedger.IsHeld(current) && HasOurSettings(current)
            ? topic
            : null;

    /// <summary>Other registries set little more than the cleanup policy. The values do not count, because an operator may change them.</summary>
    private bool HasOurSettings(MetadataImage current)
    {
        var settings = current.Configurations.Of(Settings);
        return settings.GetValueOrDefault(TopicConfigs.CleanupPolicy.Name) == "compact"
            && InternalTopicSettings.OfSchemas(node.Current.Value).Configs
                .TrueForAll(setting => setting.Name == DefaultReplicas.MinInSyncKey || settings.ContainsKey(setting.Name));
    }
}
