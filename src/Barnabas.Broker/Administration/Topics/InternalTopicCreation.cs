using Barnabas.Broker.Configuration;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Prepares the creation of an internal topic. Unless its replication factor is set, the topic fits the present brokers. The
/// first client may need it before the other brokers have started, so it is marked for <see cref="TopicGrowth"/>. Thread-safe.
/// </summary>
internal sealed partial class InternalTopicCreation(NodeContext node, MetadataPart metadata)
{
    private const int MarkTimeoutMs = 5_000;

    private readonly ILogger _logger = node.Logging.CreateLogger<InternalTopicCreation>();

    /// <summary>Returns null for a topic that is not internal.</summary>
    public async Task<CreateTopicsRequest.CreatableTopic?> PrepareAsync(string topic)
    {
        BrokerConfiguration configuration = node.Current.Value;
        if (InternalTopicSettings.Find(topic, configuration) is not { } usual)
        {
            return null;
        }

        // Whoever has set a higher default.replication.factor expects more brokers, and the topic waits for them.
        int expected = configuration.ExpectsOtherNodes ? configuration.DefaultReplicationFactor : 1;
        int factor = Math.Clamp(expected, DefaultReplicas.FactorIn(metadata.Image()), DefaultReplicas.MaxFactor);
        CreateTopicsRequest.CreatableTopic fitting = InternalTopicSettings.Find(topic, configuration, (short)factor)!;
        if (fitting.ReplicationFactor == usual.ReplicationFactor)
        {
            return usual;
        }

        if (TopicGrowth.MarkOf(topic, metadata.Image()) == fitting.ReplicationFactor)
        {
            return fitting;
        }

        var marked = await ControllerAnswer<IncrementalAlterConfigsResponse>.AskAsync(
            () => metadata.Source.ActiveController.IncrementalAlterConfigsAsync(TopicGrowth.Mark(topic, fitting.ReplicationFactor)),
            MarkTimeoutMs,
            node.Time).ConfigureAwait(false);

        // A refusal, for lack of rights, must not keep the cluster from working.
        if (marked.Response?.Responses is [{ ErrorCode: not ErrorCode.None } refusal])
        {
            LogUnmarked(topic, refusal.ErrorCode);
        }

        return marked.Response is null ? usual : fitting;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Topic} will not gain replicas by itself when further brokers join: {Error}. "
            + "Add them then with barnabas topics --alter --replication-factor")]
    private partial void LogUnmarked(string topic, ErrorCode error);
}
