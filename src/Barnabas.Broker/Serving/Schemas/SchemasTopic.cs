using Barnabas.Broker.Configuration;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Configuration;

namespace Barnabas.Broker.Schemas;

/// <summary>The topic <c>_schemas</c> in the metadata: finds it, checks it, and creates it. Thread-safe.</summary>
internal sealed class SchemasTopic(NodeContext node, MetadataPart metadata, RegistryPeers peers)
{
    public const string Name = InternalTopicSettings.Schemas;

    private readonly InternalTopicCreation _creation = new(node, metadata);
    private readonly OnceAMinute _refusals = new(node.Time);
    private volatile Settings? _settings;

    /// <summary>Null if this broker knows no such topic.</summary>
    public TopicImage? Current => metadata.Image().Topics.Find(Name);

    /// <summary>How long a tombstone is certain to stay in the log.</summary>
    public long DeleteRetentionMs => Log.DeleteRetentionMs;

    public MetadataImage Image => metadata.Image();

    private static int TimeoutMs => (int)RegistryTimeouts.Of(RegistryQueryKind.Read).TotalMilliseconds;

    private LogConfig Log
    {
        get
        {
            var (broker, overrides) = (node.Current.Value, metadata.Image().Configurations.OfTopic(Name));
            if (_settings is not { } known || !ReferenceEquals(known.Broker, broker) || !ReferenceEquals(known.Overrides, overrides))
            {
                _settings = known = new(broker, overrides, broker.ForTopic(overrides).Log);
            }

            return known.Log;
        }
    }

    /// <summary>Says why the topic cannot hold a registry; null if it can, or does not exist.</summary>
    public string? FindError() => Current is not { } topic ? null
        : topic.Partitions.Length != 1
            ? $"the topic {Name} has {topic.Partitions.Length} partitions, but a registry needs exactly one. Copy its records into a new topic of that name"
        : Log.CleanupPolicy != CleanupPolicy.Compact ? $"retention would delete schemas from the topic {Name}. Set its cleanup.policy to compact"
        : null;

    /// <summary>Returns null if the topic exists now, and otherwise the reason.</summary>
    public async Task<string?> CreateAsync()
    {
        var result = await AskControllerAsync(validateOnly: false).ConfigureAwait(false);
        return result.ErrorCode is ErrorCode.None or ErrorCode.TopicAlreadyExists ? null
            : $"the topic {Name} cannot be created: {result.ErrorMessage?.TrimEnd('.') ?? result.ErrorCode.ToString()}"
                + (result.ErrorCode == ErrorCode.InvalidReplicationFactor ? ". Start more brokers, or lower offsets.topic.replication.factor" : "");
    }

    /// <summary>Brings the <see cref="SchemaLedger"/> up to date. Returns why that has to be tried again, or null.</summary>
    public async Task<string?> RecordAsync(Guid topicId, int highestId, bool hasSchemas)
    {
        if (SchemaLedger.ChangesFor(metadata.Image(), topicId, highestId, hasSchemas) is not [_, ..] changes)
        {
            return null;
        }

        var settings = changes.Select(static change => new IncrementalAlterConfigsRequest.AlterableConfig
        {
            Name = change.Key,
            ConfigOperation = (sbyte)(change.Value is null ? ConfigOperation.Delete : ConfigOperation.Set),
            Value = change.Value,
        });
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new() { ResourceType = (sbyte)ConfigResourceType.Broker, ResourceName = "", Configs = [.. settings] }],
        };
        var answer = await ControllerAnswer<IncrementalAlterConfigsResponse>.AskAsync(
            () => metadata.Source.ActiveController.IncrementalAlterConfigsAsync(request), TimeoutMs, node.Time).ConfigureAwait(false);
        ErrorCode error = answer.Response?.Responses[0].ErrorCode ?? answer.Error;
        if (ErrorTable.Get(error).IsRetriable)
        {
            return $"no controller records the ids of {Name}: {error}";
        }

        // A refusal, for lack of rights, must not keep the registry from working.
        if (error != ErrorCode.None && _refusals.TryPass())
        {
            RegistryLog.Unrecorded(node.Logging.CreateLogger(RegistryLog.Name), error);
        }

        return null;
    }

    /// <summary>
    /// Returns null if the topic really does not exist, and otherwise why it might. This broker's metadata may be behind. The controller knows better, unless it
    /// has been deposed, and so does the broker that took the first write, unless this one has not heard of it. So both are asked.
    /// </summary>
    public async Task<string?> CheckAbsenceAsync()
    {
        List<(int Id, Task<RegistryReply> Reply)> probes =
        [
            .. from broker in metadata.Image().Cluster.Brokers.Values
               where !broker.Fenced
               orderby broker.Id
               select (broker.Id, peers.AskAsync(broker.Id, new(RegistryQueryKind.Probe))),
        ];
        string? error = (await AskControllerAsync(validateOnly: true).ConfigureAwait(false)).ErrorCode switch
        {
            ErrorCode.TopicAlreadyExists => $"the controller knows the topic {Name}, but this broker does not yet",
            ErrorCode.RequestTimedOut or ErrorCode.NotController => $"no controller says whether the topic {Name} exists",
            _ => null,
        };
        foreach (var (id, probe) in probes)
        {
            var reply = await probe.ConfigureAwait(false);
            error ??= reply.IsIgnored || reply.Error == ErrorCode.UnknownTopicOrPartition ? null
                : reply.Message ?? $"broker {id} knows the topic {Name}, but this broker does not yet";
        }

        return error;
    }

    private async Task<CreateTopicsResponse.CreatableTopicResult> AskControllerAsync(bool validateOnly)
    {
        var topic = (validateOnly ? null : await _creation.PrepareAsync(Name).ConfigureAwait(false))
            ?? InternalTopicSettings.OfSchemas(node.Current.Value);
        CreateTopicsRequest request = new() { TimeoutMs = TimeoutMs, ValidateOnly = validateOnly, Topics = [topic] };
        IActiveController controller = metadata.Source.ActiveController;
        var answer = await ControllerAnswer<CreateTopicsResponse>.AskAsync(
            () => node.Changes.CreateTopicsAsync(controller, client: null, request), TimeoutMs, node.Time).ConfigureAwait(false);
        return answer.Response?.Topics is [var result] ? result : new() { ErrorCode = ErrorCode.NotController, ErrorMessage = "no controller responds" };
    }

    private sealed record Settings(BrokerConfiguration Broker, object Overrides, LogConfig Log);
}
