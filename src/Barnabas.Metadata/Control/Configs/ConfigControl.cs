using System.Collections.Immutable;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Configs;

/// <summary>Decides on changes to dynamic configuration. The image is the state; owned by the controller's loop.</summary>
internal sealed class ConfigControl(IConfigValidator validator)
{
    private const string MinInSyncReplicas = DefaultReplicas.MinInSyncKey;
    private const string CordonedLogDirs = "cordoned.log.dirs";

    public TopicDefaults TopicDefaults { get; } = new(validator);

    public ControllerResult<IncrementalAlterConfigsResponse> IncrementalAlter(MetadataImage image, IncrementalAlterConfigsRequest request)
    {
        var records = new List<VersionedRecord>();
        var response = new IncrementalAlterConfigsResponse();
        HashSet<ConfigResource> duplicates = Duplicates(request.Resources.Select(r => new ConfigResource((ConfigResourceType)r.ResourceType, r.ResourceName)));
        foreach (IncrementalAlterConfigsRequest.AlterConfigsResource item in request.Resources)
        {
            ConfigResource resource = image.Configurations.Resolve((ConfigResourceType)item.ResourceType, item.ResourceName);
            ApiError error = Preprocess(resource, duplicates, item.Configs.Select(c => c.Name));
            if (!error.IsFailure)
            {
                error = RefuseNulls(item.Configs.Where(c => c.Value is null && c.ConfigOperation != (sbyte)ConfigOperation.Delete).Select(c => c.Name));
            }

            if (!error.IsFailure)
            {
                ConfigChange[] changes = [.. item.Configs.Select(c => new ConfigChange(c.Name, (ConfigOperation)c.ConfigOperation, c.Value))];
                error = Alter(image, resource, changes, isNew: false, records);
            }

            response.Responses.Add(new IncrementalAlterConfigsResponse.AlterConfigsResourceResponse
            {
                ErrorCode = error.Code,
                ErrorMessage = error.Message,
                ResourceType = item.ResourceType,
                ResourceName = item.ResourceName,
            });
        }

        return Conclude(image, request.ValidateOnly ? [] : records, response);
    }

    /// <summary>The older AlterConfigs, in which the given values replace all others, except for some of the <see cref="OwnKey"/>s.</summary>
    public ControllerResult<AlterConfigsResponse> Alter(MetadataImage image, AlterConfigsRequest request)
    {
        var records = new List<VersionedRecord>();
        var response = new AlterConfigsResponse();
        HashSet<ConfigResource> duplicates = Duplicates(request.Resources.Select(r => new ConfigResource((ConfigResourceType)r.ResourceType, r.ResourceName)));
        foreach (AlterConfigsRequest.AlterConfigsResource item in request.Resources)
        {
            ConfigResource resource = image.Configurations.Resolve((ConfigResourceType)item.ResourceType, item.ResourceName);
            ApiError error = Preprocess(resource, duplicates, item.Configs.Select(c => c.Name));
            if (!error.IsFailure)
            {
                error = RefuseNulls(item.Configs.Where(c => c.Value is null).Select(c => c.Name));
            }

            if (!error.IsFailure)
            {
                error = Replace(image, resource, item.Configs, records);
            }

            response.Responses.Add(new AlterConfigsResponse.AlterConfigsResourceResponse
            {
                ErrorCode = error.Code,
                ErrorMessage = error.Message,
                ResourceType = item.ResourceType,
                ResourceName = item.ResourceName,
            });
        }

        return Conclude(image, request.ValidateOnly ? [] : records, response);
    }

    /// <summary>Adds the records of the change. On an error it adds none.</summary>
    public ApiError Alter(MetadataImage image, ConfigResource resource, IReadOnlyList<ConfigChange> changes, bool isNew, List<VersionedRecord> records)
    {
        ImmutableSortedDictionary<string, string> before = image.Configurations.Of(resource);
        ImmutableSortedDictionary<string, string> after = before;
        var changed = new List<VersionedRecord>();
        foreach (ConfigChange requested in changes)
        {
            ConfigChange change = requested with { Name = StringLimit.Resolve(requested.Name, before.Keys) };
            string? current = before.GetValueOrDefault(change.Name);
            string? value;
            switch (change.Operation)
            {
                case ConfigOperation.Set:
                    value = change.Value;
                    break;
                case ConfigOperation.Delete:
                    value = null;
                    break;
                case ConfigOperation.Append or ConfigOperation.Subtract:
                    if (!validator.IsList(resource.Type, change.Name))
                    {
                        string name = change.Operation == ConfigOperation.Append ? "APPEND" : "SUBTRACT";
                        return new ApiError(ErrorCode.InvalidConfig, $"Can't {name} to key {change.Name} because its type is not LIST.");
                    }

                    value = EditList(current ?? validator.Default(resource.Type, change.Name), change);
                    break;
                default:
                    return new ApiError(ErrorCode.InvalidRequest, $"Unknown operation type {(sbyte)change.Operation} for key {change.Name}.");
            }

            // A broker value is written even if it has not changed, because it makes brokers reload the files it may point to.
            if (value != current || resource.Type == ConfigResourceType.Broker)
            {
                changed.Add(Record(resource, change.Name, value));
                after = value is null ? after.Remove(change.Name) : after.SetItem(change.Name, value);
            }
        }

        ApiError error = Validate(image, resource, before, after, changed, isNew);
        if (!error.IsFailure)
        {
            records.AddRange(changed);
        }

        return error;
    }

    /// <summary>
    /// Records that keep min.insync.replicas safe when ELR is switched on (KIP-966): a value in the controller's file becomes the cluster's,
    /// and no broker may override it. Without one, nothing is stored, so that each topic has the default for its replicas.
    /// </summary>
    public static void AddElrSafetyRecords(MetadataImage image, int? staticMinInSyncReplicas, List<VersionedRecord> records)
    {
        if (staticMinInSyncReplicas is not null && !image.Configurations.Of(ConfigResource.ClusterDefault).ContainsKey(MinInSyncReplicas))
        {
            records.Add(Record(ConfigResource.ClusterDefault, MinInSyncReplicas, staticMinInSyncReplicas.ToString()));
        }
        else if (StoredMinimum.IsDoubtful(image))
        {
            // Without eligible leader replicas, only a user stores a value.
            records.Add(Settling());
        }

        foreach ((ConfigResource resource, var values) in image.Configurations.Resources.OrderBy(static resource => resource.Key.Name, StringComparer.Ordinal))
        {
            if (resource.Type == ConfigResourceType.Broker && resource.Name.Length > 0 && values.ContainsKey(MinInSyncReplicas))
            {
                records.Add(Record(resource, MinInSyncReplicas, null));
            }
        }
    }

    /// <summary>Removes from the rules the exemptions that have ended. The reply says whether there were any.</summary>
    public static ControllerResult<bool> EndExemptions(MetadataImage image, long nowMs)
    {
        List<VersionedRecord> records =
        [
            .. from rule in TopicRules.Of(image).All
               let lasting = rule.Exemptions.Where(one => one.End.ToUnixTimeMilliseconds() > nowMs).ToList()
               where lasting.Count < rule.Exemptions.Count
               select Record(ConfigResource.ClusterDefault, TopicRule.KeyPrefix + rule.Name, rule.TextWith(lasting)),
        ];
        return ControllerResults.Of(records, records.Count > 0);
    }

    /// <summary>Removes the <see cref="StoredMinimum"/> for good.</summary>
    public static ControllerResult<bool> RemoveStoredMinimum(MetadataImage image) =>
        Conclude(image, [Record(ConfigResource.ClusterDefault, MinInSyncReplicas, null), Settling()], true);

    private static VersionedRecord Settling() => Record(ConfigResource.ClusterDefault, StoredMinimum.SettledKey, "true");

    /// <summary>Builds the result. The records that clear ELRs go first, so that it is safe to split the records into several batches.</summary>
    private static ControllerResult<T> Conclude<T>(MetadataImage image, List<VersionedRecord> records, T response)
    {
        if (records.Exists(record => StoredMinimum.IsChosenBy((ConfigRecord)record.Message, image)))
        {
            records.Insert(0, Settling());
        }

        HashSet<ConfigResource> changed =
        [
            .. records.Select(static record => (ConfigRecord)record.Message).Where(static record => record.Name == MinInSyncReplicas)
                .Select(static record => new ConfigResource((ConfigResourceType)record.ResourceType, record.ResourceName)),
        ];
        VersionedRecord[] ineligible = changed.Count == 0 ? [] : [.. EndEligibility(image, changed)];
        return ineligible.Length == 0 ? ControllerResults.Of(records, response) : ControllerResults.InBatches([.. ineligible, .. records], response);
    }

    /// <summary>
    /// After a change of min.insync.replicas, a leader may commit records that the eligible replicas lack. Partitions without an ISR commit nothing, and keep
    /// their ELR: a ClearElrRecord would leave them with no electable replica.
    /// </summary>
    private static IEnumerable<VersionedRecord> EndEligibility(MetadataImage image, HashSet<ConfigResource> changed) =>
        from topic in image.Topics.ById.Values
        where changed.Contains(ConfigResource.Topic(topic.Name))
            || (changed.Contains(ConfigResource.ClusterDefault) && !image.Configurations.OfTopic(topic.Name).ContainsKey(MinInSyncReplicas))
        from partition in topic.Partitions.Index()
        where partition.Item is { Isr.IsEmpty: false, EligibleLeaderReplicas.IsEmpty: false }
        select new VersionedRecord(
            new PartitionChangeRecord { TopicId = topic.Id, PartitionId = partition.Index, EligibleLeaderReplicas = [] },
            image.Features.MetadataVersion.PartitionChangeRecordVersion);

    private static VersionedRecord Record(ConfigResource resource, string name, string? value) =>
        new(new ConfigRecord { ResourceType = (sbyte)resource.Type, ResourceName = resource.Name, Name = name, Value = value }, 0);

    private static HashSet<ConfigResource> Duplicates(IEnumerable<ConfigResource> resources)
    {
        var seen = new HashSet<ConfigResource>();
        return [.. resources.Where(r => !seen.Add(r))];
    }

    private static ApiError Preprocess(ConfigResource resource, HashSet<ConfigResource> duplicates, IEnumerable<string> names)
    {
        if (duplicates.Contains(resource))
        {
            return new ApiError(ErrorCode.InvalidRequest, "Each resource must appear at most once.");
        }

        var seen = new HashSet<string>(StringComparer.Ordinal);
        if (names.Any(n => !seen.Add(n)))
        {
            return new ApiError(ErrorCode.InvalidRequest, "Error due to duplicate config keys");
        }

        return resource.Type is ConfigResourceType.Topic or ConfigResourceType.Broker or ConfigResourceType.ClientMetrics or ConfigResourceType.Group
            ? ApiError.None
            : new ApiError(ErrorCode.InvalidRequest, $"Unknown resource type {(sbyte)resource.Type}");
    }

    private static ApiError RefuseNulls(IEnumerable<string> names)
    {
        string list = string.Join(", ", names);
        return list.Length == 0 ? ApiError.None : new ApiError(ErrorCode.InvalidRequest, $"Null value not supported for : {list}");
    }

    /// <summary>Checks only the values being set, so that a long string from an earlier release can be deleted and does not block other changes.</summary>
    private static ApiError RefuseLongStrings(List<VersionedRecord> changed)
    {
        foreach (ConfigRecord record in changed.Select(static record => (ConfigRecord)record.Message).Where(static record => record.Value is not null))
        {
            if (RecordText.IsTooLong(record.ResourceName) || RecordText.IsTooLong(record.Name))
            {
                return new ApiError(ErrorCode.InvalidConfig, RecordText.TooLong);
            }

            if (RecordText.IsTooLong(record.Value))
            {
                return new ApiError(ErrorCode.InvalidConfig, $"The value of {record.Name} would be longer than {StringLimit.MaxBytes} bytes. Set a shorter value, or delete it.");
            }
        }

        return ApiError.None;
    }

    private static string EditList(string? current, ConfigChange change)
    {
        List<string> parts = [.. (current ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries)];
        foreach (string part in (change.Value ?? "").Split(','))
        {
            if (change.Operation == ConfigOperation.Subtract)
            {
                parts.Remove(part);
            }
            else if (!parts.Contains(part))
            {
                parts.Add(part);
            }
        }

        return string.Join(',', parts);
    }

    private ApiError Replace(MetadataImage image, ConfigResource resource, List<AlterConfigsRequest.AlterableConfig> configs, List<VersionedRecord> records)
    {
        ImmutableSortedDictionary<string, string> before = image.Configurations.Of(resource);
        ImmutableSortedDictionary<string, string> after = ConfigurationsImage.NoValues.AddRange(configs.Select(c => KeyValuePair.Create(c.Name, c.Value!)));
        string[] kept = [.. before.Keys.Where(key => !after.ContainsKey(key) && OwnKey.Survives(resource.Type, key))];
        after = after.AddRange(kept.Select(key => KeyValuePair.Create(key, before[key])));

        // Only an explicit deletion may lower the cluster's minimum, not a tool that leaves the key out.
        if (image.Features.IsElrEnabled && resource == ConfigResource.ClusterDefault
            && before.ContainsKey(MinInSyncReplicas) && !after.ContainsKey(MinInSyncReplicas))
        {
            return new ApiError(ErrorCode.InvalidConfig, "Cluster-level min.insync.replicas cannot be removed while ELR is enabled.");
        }

        List<VersionedRecord> changed = [];
        foreach ((string name, string value) in after.RemoveRange(kept))
        {
            if (before.GetValueOrDefault(name) != value || resource.Type == ConfigResourceType.Broker)
            {
                changed.Add(Record(resource, name, value));
            }
        }

        changed.AddRange(before.Keys.Where(name => !after.ContainsKey(name)).Select(name => Record(resource, name, null)));
        ApiError error = Validate(image, resource, before, after, changed, isNew: false);
        if (!error.IsFailure)
        {
            records.AddRange(changed);
        }

        return error;
    }

    private ApiError Validate(
        MetadataImage image,
        ConfigResource resource,
        ImmutableSortedDictionary<string, string> before,
        ImmutableSortedDictionary<string, string> after,
        List<VersionedRecord> changed,
        bool isNew)
    {
        if (RefuseLongStrings(changed) is { IsFailure: true } tooLong)
        {
            return tooLong;
        }

        if (resource.Type == ConfigResourceType.Broker && !image.Features.MetadataVersion.SupportsCordonedDirectories
            && changed.Exists(static record => record.Message is ConfigRecord { Name: CordonedLogDirs, Value.Length: > 0 }))
        {
            return new ApiError(ErrorCode.InvalidConfig, $"{CordonedLogDirs} requires metadata.version 4.3-IV0 or later. "
                + "Upgrade metadata.version with barnabas features.");
        }

        if (image.Features.IsElrEnabled && resource is { Type: ConfigResourceType.Broker, Name.Length: > 0 }
            && changed.Exists(static record => record.Message is ConfigRecord { Name: MinInSyncReplicas }))
        {
            return new ApiError(ErrorCode.InvalidConfig, "Broker-level min.insync.replicas cannot be altered while ELR is enabled.");
        }

        ApiError error = validator.Validate(resource, after, before);
        if (!error.IsFailure && resource.Type == ConfigResourceType.Topic && image.Topics.Find(resource.Name) is { } topic)
        {
            TopicShape shape = TopicShape.Of(image, topic) with { Defaults = TopicDefaults.In(image) };
            error = TieringGuards.CheckSettings(image, topic, before, after);
            error = error.IsFailure ? error : SchemaLedger.CheckSettings(image, topic, before, after);
            return error.IsFailure ? error : TopicRules.Of(image).CheckChange(shape, shape with { Settings = after });
        }

        if (!error.IsFailure && resource.Type == ConfigResourceType.Broker)
        {
            error = TopicDefaults.CheckChange(image, resource, after);
        }

        return error.IsFailure || isNew ? error : RequireExistence(image, resource);
    }

    private static ApiError RequireExistence(MetadataImage image, ConfigResource resource)
    {
        switch (resource.Type)
        {
            case ConfigResourceType.Topic when image.Topics.Find(resource.Name) is null:
                return new ApiError(ErrorCode.UnknownTopicOrPartition, $"The topic '{resource.Name}' does not exist.");
            case ConfigResourceType.Broker when resource.Name.Length > 0:
                if (!int.TryParse(resource.Name, out int id))
                {
                    return new ApiError(ErrorCode.InvalidRequest, $"Invalid broker name {resource.Name}");
                }

                return image.Cluster.Brokers.ContainsKey(id) || image.Cluster.Controllers.ContainsKey(id)
                    ? ApiError.None
                    : new ApiError(ErrorCode.BrokerIdNotRegistered, $"No node with id {id} found.");
            default:
                return ApiError.None;
        }
    }
}
