using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Controllers;

/// <summary>
/// The active controller, wherever it runs. A call completes when its records are committed and this broker has applied them. If the controller refuses
/// something, the response says so. Thread-safe.
/// </summary>
/// <exception cref="ControllerUnavailableException">Thrown by any call if there is no active controller, or it lost leadership before the commit.</exception>
internal interface IActiveController
{
    Task<CreateTopicsResponse> CreateTopicsAsync(CreateTopicsRequest request);

    /// <summary><paramref name="version"/> is the version of the client's request: older clients know fewer error codes.</summary>
    Task<DeleteTopicsResponse> DeleteTopicsAsync(DeleteTopicsRequest request, short version);

    Task<CreatePartitionsResponse> CreatePartitionsAsync(CreatePartitionsRequest request);

    Task<AlterConfigsResponse> AlterConfigsAsync(AlterConfigsRequest request);

    Task<IncrementalAlterConfigsResponse> IncrementalAlterConfigsAsync(IncrementalAlterConfigsRequest request);

    Task<UpdateFeaturesResponse> UpdateFeaturesAsync(UpdateFeaturesRequest request, short version);

    Task<AllocateProducerIdsResponse> AllocateProducerIdsAsync(AllocateProducerIdsRequest request);
}
