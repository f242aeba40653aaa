using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>Decides on creating topics. The image is the state; owned by the controller's loop because of its random source.</summary>
internal sealed class TopicControl(ControllerOptions options, ConfigControl configs, IConfigValidator validator, ReplicaAssignment assignment, Random random)
{
    /// <summary>The maximum number of new partitions that one request may ask for, because they are appended as one batch.</summary>
    internal const int MaxPartitionsPerRequest = 10_000;

    /// <summary>If the request's only topic replaces another, the rules judge it as a change of that one.</summary>
    public ControllerResult<CreateTopicsResponse> Create(
        MetadataImage image, CreateTopicsRequest request, PartitionAdmission? admit, TopicShape? replaced = null)
    {
        var response = new CreateTopicsResponse();
        HashSet<string> duplicates = Duplicates(request.Topics.Select(t => t.Name));
        List<CreateTopicsRequest.CreatableTopic> topics =
            [.. request.Topics.Where(t => !duplicates.Contains(t.Name) && t.Name != TopicName.ClusterMetadata)];
        if (TotalPartitions(topics) > MaxPartitionsPerRequest)
        {
            foreach (CreateTopicsRequest.CreatableTopic topic in request.Topics)
            {
                response.Topics.Add(Failure(topic.Name, new ApiError(ErrorCode.PolicyViolation, "Excessively large number of partitions per request.")));
            }

            return ControllerResults.Reply(response);
        }

        var records = new List<VersionedRecord>();
        CaseInsensitiveNames? names = options.IgnoresCase ? new(image.Topics, options.IsNameReserved) : null;
        foreach (CreateTopicsRequest.CreatableTopic topic in topics)
        {
            ApiError error = CreateOne(image, topic, replaced, names, admit, records, out CreateTopicsResponse.CreatableTopicResult? created);
            response.Topics.Add(created ?? Failure(topic.Name, error));
        }

        foreach (string name in duplicates)
        {
            response.Topics.Add(Failure(name, new ApiError(ErrorCode.InvalidRequest, "Duplicate topic name.")));
        }

        if (request.Topics.Exists(t => t.Name == TopicName.ClusterMetadata) && !duplicates.Contains(TopicName.ClusterMetadata))
        {
            string message = $"Creation of internal topic {TopicName.ClusterMetadata} is prohibited.";
            response.Topics.Add(Failure(TopicName.ClusterMetadata, new ApiError(ErrorCode.InvalidRequest, message)));
        }

        return ControllerResults.Of(request.ValidateOnly ? [] : records, response);
    }

    internal static HashSet<string> Duplicates(IEnumerable<string> names)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        return [.. names.Where(n => !seen.Add(n))];
    }

    private static CreateTopicsResponse.CreatableTopicResult Failure(string name, ApiError error) =>
        new() { Name = name, ErrorCode = error.Code, ErrorMessage = error.Message };

    private ApiError CheckName(MetadataImage image, string name, CaseInsensitiveNames? names)
    {
        if (image.Topics.Find(name) is not null)
        {
            return new ApiError(ErrorCode.TopicAlreadyExists, $"Topic '{name}' already exists.");
        }

        if (options.IsNameTaken(name))
        {
            return new ApiError(ErrorCode.TopicAlreadyExists, $"Topic '{name}' is marked for deletion.");
        }

        if (TopicName.HasCollidingCharacters(name) && image.Topics.ByMetricName.TryGetValue(TopicName.MetricName(name), out var colliding))
        {
            return new ApiError(ErrorCode.InvalidTopicException, $"Topic '{name}' collides with existing topic: {colliding[0]}");
        }

        return (TopicName.Fault(name) ?? names?.Error(name)) is { } reason ? new ApiError(ErrorCode.InvalidTopicException, reason) : ApiError.None;
    }

    private long TotalPartitions(List<CreateTopicsRequest.CreatableTopic> topics) => topics.Sum(t =>
        t.Assignments.Count > 0 ? t.Assignments.Count : t.NumPartitions == -1 ? options.DefaultPartitions : Math.Max(0L, t.NumPartitions));

    private ApiError CreateOne(
        MetadataImage image,
        CreateTopicsRequest.CreatableTopic topic,
        TopicShape? replaced,
        CaseInsensitiveNames? names,
        PartitionAdmission? admit,
        List<VersionedRecord> records,
        out CreateTopicsResponse.CreatableTopicResult? created)
    {
        created = null;
        ApiError error = CheckName(image, topic.Name, names);
        if (error.IsFailure)
        {
            return error;
        }

        var configRecords = new List<VersionedRecord>();
        error = CheckConfigs(image, topic, configRecords);
        if (error.IsFailure)
        {
            return error;
        }

        error = topic.Assignments.Count > 0
            ? AssignManually(image, topic, out List<PartitionRegistration> partitions)
            : AssignAutomatically(image, topic, out partitions);
        if (error.IsFailure)
        {
            return error;
        }

        var settings = LastOfEach(topic.Configs).ToDictionary(c => c.Name, c => c.Value!, StringComparer.Ordinal);
        if (TieringGuards.CheckPlacement(image, settings, partitions) is { IsFailure: true } lack)
        {
            return lack;
        }

        var defaults = configs.TopicDefaults.In(image);
        var shape = new TopicShape(topic.Name, partitions.Count, partitions[0].Replicas.Length, settings) { Defaults = defaults };
        TopicRules rules = TopicRules.Of(image);
        error = replaced is null ? rules.CheckChange(null, shape) : rules.CheckReplacement(replaced with { Defaults = defaults }, shape);
        if (error.IsFailure)
        {
            return error;
        }

        if (admit?.Invoke(partitions.Count) is { IsFailure: true } refusal)
        {
            return refusal;
        }

        names?.Add(topic.Name);
        Guid id = NewTopicId(image);
        bool hasDefaultFactor = topic is { ReplicationFactor: -1, Assignments: [] } && options.DefaultReplicationFactor is null
            && partitions[0].Replicas.Length < DefaultReplicas.MaxFactor;
        records.Add(new VersionedRecord(TopicImage.RecordOf(topic.Name, id, origin: null, hasDefaultFactor), 0));
        records.AddRange(configRecords);
        for (int partition = 0; partition < partitions.Count; partition++)
        {
            PartitionRecord record = partitions[partition].ToRecord(id, partition, image.Features.MetadataVersion);
            records.Add(new VersionedRecord(record, image.Features.MetadataVersion.PartitionRecordVersion));
        }

        created = new CreateTopicsResponse.CreatableTopicResult
        {
            Name = topic.Name,
            TopicId = id,
            ErrorMessage = null,
            NumPartitions = partitions.Count,
            ReplicationFactor = (short)partitions[0].Replicas.Length,
            Configs = validator.DescribeTopic(image.Configurations, settings, DefaultReplicas.MinInSyncOf(partitions[0])),
        };
        return ApiError.None;
    }

    private ApiError CheckConfigs(MetadataImage image, CreateTopicsRequest.CreatableTopic topic, List<VersionedRecord> records)
    {
        string[] nulls = [.. topic.Configs.Where(c => c.Value is null).Select(c => c.Name)];
        if (nulls.Length > 0)
        {
            return new ApiError(ErrorCode.InvalidConfig, $"Null value not supported for topic configs: {string.Join(',', nulls)}");
        }

        ConfigChange[] changes = [.. LastOfEach(topic.Configs).Select(c => new ConfigChange(c.Name, ConfigOperation.Set, c.Value))];
        return changes.Length == 0
            ? ApiError.None
            : configs.Alter(image, ConfigResource.Topic(topic.Name), changes, isNew: true, records);
    }

    /// <summary>If a key is given more than once, the last value wins.</summary>
    private static IEnumerable<CreateTopicsRequest.CreatableTopicConfig> LastOfEach(List<CreateTopicsRequest.CreatableTopicConfig> configs) =>
        configs.GroupBy(static c => c.Name, StringComparer.Ordinal).Select(static g => g.Last());

    private ApiError AssignAutomatically(MetadataImage image, CreateTopicsRequest.CreatableTopic topic, out List<PartitionRegistration> partitions)
    {
        partitions = [];
        if (topic.ReplicationFactor is < -1 or 0)
        {
            return new ApiError(ErrorCode.InvalidReplicationFactor, "Replication factor must be larger than 0, or -1 to use the default value.");
        }

        if (topic.NumPartitions is < -1 or 0)
        {
            return new ApiError(ErrorCode.InvalidPartitions, "Number of partitions was set to an invalid non-positive value.");
        }

        int count = topic.NumPartitions == -1 ? options.DefaultPartitions : topic.NumPartitions;
        short factor = topic.ReplicationFactor == -1
            ? options.DefaultReplicationFactor ?? DefaultReplicas.FactorIn(image)
            : topic.ReplicationFactor;
        string prefix = $"Unable to replicate the partition {factor} time(s): ";

        // The first broker that starts with a store creates this topic, while the others are still fenced.
        return assignment.Place(image, count, factor, prefix, out partitions, expectsFenced: topic.Name == TopicName.RemoteLogMetadata);
    }

    private ApiError AssignManually(MetadataImage image, CreateTopicsRequest.CreatableTopic topic, out List<PartitionRegistration> partitions)
    {
        partitions = [];
        if (topic.ReplicationFactor != -1)
        {
            return new ApiError(ErrorCode.InvalidRequest, "A manual partition assignment was specified, but replication factor was not set to -1.");
        }

        if (topic.NumPartitions != -1)
        {
            return new ApiError(ErrorCode.InvalidRequest, "A manual partition assignment was specified, but numPartitions was not set to -1.");
        }

        var byId = new Dictionary<int, PartitionRegistration>();
        int? factor = null;
        foreach (CreateTopicsRequest.CreatableReplicaAssignment item in topic.Assignments)
        {
            if (byId.ContainsKey(item.PartitionIndex))
            {
                return new ApiError(
                    ErrorCode.InvalidReplicaAssignment,
                    $"Found multiple manual partition assignments for partition {item.PartitionIndex}");
            }

            ApiError error = assignment.Assign(image, item.PartitionIndex, item.BrokerIds, factor, out PartitionRegistration? partition);
            if (error.IsFailure)
            {
                return error;
            }

            factor = item.BrokerIds.Count;
            byId.Add(item.PartitionIndex, partition!);
        }

        for (int id = 0; id < byId.Count; id++)
        {
            if (!byId.TryGetValue(id, out PartitionRegistration? partition))
            {
                return new ApiError(ErrorCode.InvalidReplicaAssignment, "partitions should be a consecutive 0-based integer sequence");
            }

            partitions.Add(partition);
        }

        return ApiError.None;
    }

    private Guid NewTopicId(MetadataImage image)
    {
        Guid id;
        do
        {
            id = KafkaUuid.Create(random);
        }
        while (image.Topics.Find(id) is not null);
        return id;
    }
}
