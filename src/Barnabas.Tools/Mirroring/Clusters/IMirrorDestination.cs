using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Tools.Mirroring.Clusters;

/// <summary>The cluster that has the copies.</summary>
internal interface IMirrorDestination : IMirrorSource
{
    /// <exception cref="Running.ToolException">A broker cannot take copies.</exception>
    Task RequireSupportAsync();

    Task<CreatedTopic> CreateTopicAsync(NewTopic topic, bool onlyValidates);

    /// <summary>Deletes the topic that meets the condition, and creates its successor, in one step.</summary>
    Task ReplaceTopicAsync(NewTopic topic, TopicCondition replaced);

    Task AddPartitionsAsync(string topic, int total);

    Task ConfigureTopicAsync(string topic, IReadOnlyDictionary<string, string> settings);

    Task DeleteTopicAsync(TopicFacts topic);

    Task<Outcomes<TopicPartition, long>> DeleteRecordsAsync(IReadOnlyDictionary<TopicPartition, long> before);

    /// <inheritdoc cref="CopyWriter.AppendAsync"/>
    Task<CopyResult[]> AppendAsync(IReadOnlyList<CopyAppend> appends, CancellationToken cancellation);

    /// <summary>Writes the offsets and the settings that <paramref name="changes"/> has.</summary>
    Task ChangeGroupAsync(GroupFacts changes);

    /// <summary>A share group loses its offsets in the whole topics.</summary>
    Task DeleteOffsetsAsync(GroupFacts group, IReadOnlyCollection<TopicPartition> partitions);

    Task<Dictionary<TopicPartition, MirrorProgress>> ReadProgressAsync();

    /// <summary>Leaves out partitions that have been deleted.</summary>
    Task WriteProgressAsync(IReadOnlyDictionary<TopicPartition, MirrorProgress> progress);
}
