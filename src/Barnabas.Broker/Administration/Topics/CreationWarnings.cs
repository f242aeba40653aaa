using System.Collections.Concurrent;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Tiering.Catalog;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Logs why topics cannot be created automatically, because clients only retry. Each error is logged once for each coordinator's topic, and once for all other
/// topics together, whose names any client can invent. Thread-safe.
/// </summary>
internal sealed partial class CreationWarnings(ILogger logger)
{
    private readonly ConcurrentDictionary<(string? Clients, ErrorCode Error), bool> _logged = new();

    public void OnRefused(string topic, ErrorCode error, string? message)
    {
        (string? clients, string factorKey) = UseOf(topic);
        if (!_logged.TryAdd((clients, error), true))
        {
            return;
        }

        string reason = (message ?? error.Facts.Message).TrimEnd('.')
            + (error == ErrorCode.InvalidReplicationFactor ? $". Start more brokers, or lower {factorKey}" : "");
        if (clients is null)
        {
            LogNotCreated(topic, reason);
        }
        else
        {
            LogNoCoordinator(clients, topic, reason);
        }
    }

    public void OnNoController(string topic)
    {
        if (UseOf(topic).Clients is not null)
        {
            OnRefused(topic, ErrorCode.NotController, "No controller has responded. Check that a majority of the controllers is running");
        }
    }

    private static (string? Clients, string FactorKey) UseOf(string topic) => topic switch
    {
        TopicName.ConsumerOffsets => ("Groups", GroupCoordinatorConfigs.OffsetsTopicReplicationFactor.Name),
        TopicName.TransactionState =>
            ("Transactional producers", TransactionsConfigs.TransactionStateLogReplicationFactor.Name),
        TopicName.ShareGroupState => ("Share groups", SharingConfigs.ShareCoordinatorStateTopicReplicationFactor.Name),
        InternalTopicSettings.Schemas => (null, GroupCoordinatorConfigs.OffsetsTopicReplicationFactor.Name),
        RemoteMetadataRecords.Topic => ("Tiered topics", $"rlmm.config.{RemoteMetadataSettings.ReplicationFactorKey}"),
        _ => (null, ServerConfigs.DefaultReplicationFactor.Name),
    };

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Clients} have no coordinator, because {Topic} cannot be created: {Reason}")]
    private partial void LogNoCoordinator(string clients, string topic, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Topic {Topic} cannot be created automatically: {Reason}. This error is not logged again")]
    private partial void LogNotCreated(string topic, string reason);
}
