using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>
/// The active controller in another process. After its response, a call waits until this broker has applied the change too. It does not wait for long: a broker
/// that is far behind responds to its clients early, as Apache Kafka always does. Thread-safe.
/// </summary>
internal sealed class RemoteController(IControllerChannel channel, MetadataWaitList metadata, TimeProvider time) : IClusterController
{
    /// <summary>The first version of BrokerHeartbeat that reports failed directories.</summary>
    private const short FirstVersionWithLostDirectories = 1;

    /// <summary>The first version of BrokerHeartbeat that has cordoned directories.</summary>
    private const short FirstVersionWithCordonedDirectories = 2;

    /// <summary>The last version of UpdateFeatures with a result for each feature.</summary>
    private const short LastVersionWithFeatureResults = 1;

    /// <summary>The first version of DeleteTopics with an error code for <c>delete.topic.enable=false</c>.</summary>
    private const short FirstVersionWithDeletionDisabled = 3;

    /// <summary>The first version of DeleteTopics that has names and ids in one list.</summary>
    private const short FirstVersionWithTopicIds = 6;

    /// <summary>The first version of AlterPartition that names the epochs of the replicas' brokers.</summary>
    private const short FirstVersionWithReplicaEpochs = 3;

    private const sbyte Upgrade = 1;
    private const sbyte SafeDowngrade = 2;

    /// <summary>How long a forwarded change waits for each node on its way to apply it.</summary>
    internal static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(2);

    /// <summary>Enough for several elections.</summary>
    private static readonly TimeSpan MaxVacancy = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(50);

    public Task<CreateTopicsResponse> CreateTopicsAsync(CreateTopicsRequest request) => AskAsync(
        ApiKey.CreateTopics,
        _ => request,
        static response => FirstOf(response.Topics, static topic => topic.ErrorCode),
        (image, response) => request.ValidateOnly || image.Shows(response));

    public async Task<DeleteTopicsResponse> DeleteTopicsAsync(DeleteTopicsRequest request, short version)
    {
        var current = new DeleteTopicsRequest
        {
            Topics = [.. request.TopicNames.Select(static name => new DeleteTopicsRequest.DeleteTopicState { Name = name }), .. request.Topics],
            TimeoutMs = request.TimeoutMs,
        };
        var response = await AskAsync(
            ApiKey.DeleteTopics,
            sent => sent >= FirstVersionWithTopicIds ? current : request,
            static response => FirstOf(response.Responses, static topic => topic.ErrorCode),
            static (image, response) => image.Shows(response)).ConfigureAwait(false);
        foreach (var topic in response.Responses)
        {
            if (topic.ErrorCode == ErrorCode.TopicDeletionDisabled && version < FirstVersionWithDeletionDisabled)
            {
                topic.ErrorCode = ErrorCode.InvalidRequest;
            }
        }

        return response;
    }

    public Task<CreatePartitionsResponse> CreatePartitionsAsync(CreatePartitionsRequest request) => AskAsync(
        ApiKey.CreatePartitions,
        _ => request,
        static response => FirstOf(response.Results, static topic => topic.ErrorCode),
        (image, response) => request.ValidateOnly || image.Shows(request, response));

    public async Task<AlterConfigsResponse> AlterConfigsAsync(AlterConfigsRequest request)
    {
        var response = await AskAsync(
            ApiKey.AlterConfigs,
            _ => request,
            static response => FirstOf(response.Responses, static resource => resource.ErrorCode),
            (image, response) => request.ValidateOnly || image.Shows(request, response)).ConfigureAwait(false);
        response.Responses = InOrder(
            request.Resources,
            response.Responses,
            static (resource, answer) => (resource.ResourceType, resource.ResourceName) == (answer.ResourceType, answer.ResourceName));
        return response;
    }

    public async Task<IncrementalAlterConfigsResponse> IncrementalAlterConfigsAsync(IncrementalAlterConfigsRequest request)
    {
        var response = await AskAsync(
            ApiKey.IncrementalAlterConfigs,
            _ => request,
            static response => FirstOf(response.Responses, static resource => resource.ErrorCode),
            (image, response) => request.ValidateOnly || image.Shows(request, response)).ConfigureAwait(false);
        response.Responses = InOrder(
            request.Resources,
            response.Responses,
            static (resource, answer) => (resource.ResourceType, resource.ResourceName) == (answer.ResourceType, answer.ResourceName));
        return response;
    }

    public async Task<UpdateFeaturesResponse> UpdateFeaturesAsync(UpdateFeaturesRequest request, short version)
    {
        if (version == 0)
        {
            foreach (var update in request.FeatureUpdates)
            {
                (update.UpgradeType, update.AllowDowngrade) = (update.AllowDowngrade ? SafeDowngrade : Upgrade, false);
            }
        }

        var response = await AskAsync(
            ApiKey.UpdateFeatures,
            _ => request,
            static response => response.ErrorCode,
            (image, response) => request.ValidateOnly || image.Shows(request, response)).ConfigureAwait(false);
        if (version <= LastVersionWithFeatureResults && response is { ErrorCode: ErrorCode.None, Results.Count: 0 })
        {
            response.Results = request.FeatureUpdates.ConvertAll(
                static update => new UpdateFeaturesResponse.UpdatableFeatureResult { Feature = update.Feature, ErrorMessage = null });
        }

        return response;
    }

    public Task<AllocateProducerIdsResponse> AllocateProducerIdsAsync(AllocateProducerIdsRequest request) =>
        AskAsync(ApiKey.AllocateProducerIds, _ => request, static response => response.ErrorCode, static (image, response) => image.Shows(response));

    public Task<BrokerRegistrationResponse> RegisterBrokerAsync(BrokerRegistrationRequest request) =>
        AskAsync(ApiKey.BrokerRegistration, _ => request, static response => response.ErrorCode, (image, response) => image.Shows(request, response));

    public Task<BrokerHeartbeatResponse> HeartbeatAsync(BrokerHeartbeatRequest request)
    {
        var (lost, cordoned) = (request.OfflineLogDirs, request.CordonedLogDirs);
        return AskAsync(
            ApiKey.BrokerHeartbeat,
            version =>
            {
                request.OfflineLogDirs = version >= FirstVersionWithLostDirectories ? lost : [];
                request.CordonedLogDirs = version >= FirstVersionWithCordonedDirectories ? cordoned : null;
                return request;
            },
            static response => response.ErrorCode,
            (image, response) => image.Shows(request, response));
    }

    public Task<UnregisterBrokerResponse> UnregisterBrokerAsync(UnregisterBrokerRequest request)
    {
        // The broker may register again at once, in a later epoch.
        long? epoch = metadata.Image.Cluster.Broker(request.BrokerId)?.Epoch;
        return AskAsync(
            ApiKey.UnregisterBroker,
            _ => request,
            static response => response.ErrorCode,
            (image, response) => response.ErrorCode != ErrorCode.None || epoch is null || image.Cluster.Broker(request.BrokerId)?.Epoch != epoch);
    }

    public Task<ControllerRegistrationResponse> RegisterControllerAsync(ControllerRegistrationRequest request) =>
        AskAsync(ApiKey.ControllerRegistration, _ => request, static response => response.ErrorCode, (image, response) => image.Shows(request, response));

    public Task<AssignReplicasToDirsResponse> AssignReplicasToDirsAsync(AssignReplicasToDirsRequest request) => AskAsync(
        ApiKey.AssignReplicasToDirs, _ => request, static response => response.ErrorCode, (image, response) => image.Shows(request.BrokerId, response));

    public Task<AlterPartitionResponse> AlterPartitionAsync(AlterPartitionRequest request) => AskAsync(
        ApiKey.AlterPartition,
        version => version >= FirstVersionWithReplicaEpochs ? request : WithoutReplicaEpochs(request),
        static response => response.ErrorCode,
        static (image, response) => image.Shows(response));

    public Task<ElectLeadersResponse> ElectLeadersAsync(ElectLeadersRequest request) =>
        AskAsync(ApiKey.ElectLeaders, _ => request, static response => response.ErrorCode, (image, response) => image.Shows(request, response));

    public Task<AlterPartitionReassignmentsResponse> AlterPartitionReassignmentsAsync(AlterPartitionReassignmentsRequest request) => AskAsync(
        ApiKey.AlterPartitionReassignments, _ => request, static response => response.ErrorCode, (image, response) => image.Shows(request, response));

    public Task<ListPartitionReassignmentsResponse> ListPartitionReassignmentsAsync(ListPartitionReassignmentsRequest request) =>
        AskAsync(ApiKey.ListPartitionReassignments, _ => request, static response => response.ErrorCode, static (_, _) => true);

    /// <summary>Only clients request these changes, so the envelope reports whether the node is not the active controller.</summary>
    public Task<TResponse> ChangeAsync<TResponse>(ControllerChange<TResponse> change)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() =>
        AskAsync(change.Request.ApiKey, _ => change.Request, static _ => ErrorCode.None, change.IsApplied);

    public IClusterController For(RequestContext client) => new RemoteController(new EnvelopeChannel(channel, client), metadata, time);

    /// <summary>A node that is not the active controller refuses all parts of a request, so the first error is enough to detect that.</summary>
    private static ErrorCode FirstOf<T>(List<T> results, Func<T, ErrorCode> errorOf) => results.Count > 0 ? errorOf(results[0]) : ErrorCode.None;

    /// <summary>Apache Kafka's controller returns the resources in any order, but callers expect the order of the request.</summary>
    private static List<TAnswer> InOrder<TResource, TAnswer>(List<TResource> resources, List<TAnswer> answers, Func<TResource, TAnswer, bool> isOf) =>
        resources.ConvertAll(resource => answers.First(answer => isOf(resource, answer)));

    private static AlterPartitionRequest WithoutReplicaEpochs(AlterPartitionRequest request) => new()
    {
        BrokerId = request.BrokerId,
        BrokerEpoch = request.BrokerEpoch,
        Topics = request.Topics.ConvertAll(static topic => new AlterPartitionRequest.TopicData
        {
            TopicId = topic.TopicId,
            Partitions = topic.Partitions.ConvertAll(static partition => new AlterPartitionRequest.PartitionData
            {
                PartitionIndex = partition.PartitionIndex,
                LeaderEpoch = partition.LeaderEpoch,
                NewIsr = partition.NewIsrWithEpochs.ConvertAll(static replica => replica.BrokerId),
                LeaderRecoveryState = partition.LeaderRecoveryState,
                PartitionEpoch = partition.PartitionEpoch,
            }),
        }),
    };

    private async Task<TResponse> AskAsync<TResponse>(
        ApiKey key,
        Func<short, IRequest<TResponse>> request,
        Func<TResponse, ErrorCode> errorOf,
        Func<MetadataImage, TResponse, bool> isApplied)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        long began = time.GetTimestamp();
        TResponse? response = await TryAskAsync().ConfigureAwait(false);
        while (response is null || errorOf(response) == ErrorCode.NotController)
        {
            if (time.GetElapsedTime(began) >= MaxVacancy)
            {
                throw new ControllerUnavailableException($"For {MaxVacancy.TotalSeconds} s there has been no active controller.");
            }

            await Task.Delay(RetryBackoff, time).ConfigureAwait(false);
            response = await TryAskAsync().ConfigureAwait(false);
        }

        await metadata.WaitAsync(image => isApplied(image, response), MaxLag).ConfigureAwait(false);
        return response;

        async Task<TResponse?> TryAskAsync()
        {
            try
            {
                return await channel.AskAsync(key, request).ConfigureAwait(false);
            }
            catch (ControllerUnavailableException failure) when (failure.IsOfFormerController)
            {
                return null;
            }
        }
    }
}
