using Barnabas.Broker.Requests;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>
/// The active controller for a node that may be the active controller itself: calls the local controller if it is active, otherwise the remote one.
/// Thread-safe.
/// </summary>
internal sealed class NearestController(IClusterController local, IClusterController remote, Func<bool> isLocal) : IClusterController
{
    private IClusterController Active => isLocal() ? local : remote;

    public Task<CreateTopicsResponse> CreateTopicsAsync(CreateTopicsRequest request) => Active.CreateTopicsAsync(request);

    public Task<DeleteTopicsResponse> DeleteTopicsAsync(DeleteTopicsRequest request, short version) => Active.DeleteTopicsAsync(request, version);

    public Task<CreatePartitionsResponse> CreatePartitionsAsync(CreatePartitionsRequest request) => Active.CreatePartitionsAsync(request);

    public Task<AlterConfigsResponse> AlterConfigsAsync(AlterConfigsRequest request) => Active.AlterConfigsAsync(request);

    public Task<IncrementalAlterConfigsResponse> IncrementalAlterConfigsAsync(IncrementalAlterConfigsRequest request) => Active.IncrementalAlterConfigsAsync(request);

    public Task<UpdateFeaturesResponse> UpdateFeaturesAsync(UpdateFeaturesRequest request, short version) => Active.UpdateFeaturesAsync(request, version);

    public Task<AllocateProducerIdsResponse> AllocateProducerIdsAsync(AllocateProducerIdsRequest request) => Active.AllocateProducerIdsAsync(request);

    public Task<BrokerRegistrationResponse> RegisterBrokerAsync(BrokerRegistrationRequest request) => Active.RegisterBrokerAsync(request);

    public Task<BrokerHeartbeatResponse> HeartbeatAsync(BrokerHeartbeatRequest request) => Active.HeartbeatAsync(request);

    public Task<UnregisterBrokerResponse> UnregisterBrokerAsync(UnregisterBrokerRequest request) => Active.UnregisterBrokerAsync(request);

    public Task<ControllerRegistrationResponse> RegisterControllerAsync(ControllerRegistrationRequest request) => Active.RegisterControllerAsync(request);

    public Task<AssignReplicasToDirsResponse> AssignReplicasToDirsAsync(AssignReplicasToDirsRequest request) => Active.AssignReplicasToDirsAsync(request);

    public Task<AlterPartitionResponse> AlterPartitionAsync(AlterPartitionRequest request) => Active.AlterPartitionAsync(request);

    public Task<ElectLeadersResponse> ElectLeadersAsync(ElectLeadersRequest request) => Active.ElectLeadersAsync(request);

    public Task<AlterPartitionReassignmentsResponse> AlterPartitionReassignmentsAsync(AlterPartitionReassignmentsRequest request) =>
        Active.AlterPartitionReassignmentsAsync(request);

    public Task<ListPartitionReassignmentsResponse> ListPartitionReassignmentsAsync(ListPartitionReassignmentsRequest request) =>
        Active.ListPartitionReassignmentsAsync(request);

    public Task<TResponse> ChangeAsync<TResponse>(ControllerChange<TResponse> change)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => Active.ChangeAsync(change);

    public IClusterController For(RequestContext client) => Active.For(client);
}
