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
    private volatile TaskCompletionSource? _replaced;

    private IClusterController Active => isLocal() ? local : remote;

    /// <summary>Called when another node has become the active controller. The local one may hang, and never fail a heartbeat.</summary>
    public void OnReplaced() => _replaced?.TrySetResult();

    public Task<CreateTopicsResponse> CreateTopicsAsync(CreateTopicsRequest request) => Active.CreateTopicsAsync(request);

    public Task<DeleteTopicsResponse> DeleteTopicsAsync(DeleteTopicsRequest request, short version) => Active.DeleteTopicsAsync(request, version);

    public Task<CreatePartitionsResponse> CreatePartitionsAsync(CreatePartitionsRequest request) => Active.CreatePartitionsAsync(request);

    public Task<AlterConfigsResponse> AlterConfigsAsync(AlterConfigsRequest request) => Active.AlterConfigsAsync(request);

    public Task<IncrementalAlterConfigsResponse> IncrementalAlterConfigsAsync(IncrementalAlterConfigsRequest request) => Active.IncrementalAlterConfigsAsync(request);

    public Task<UpdateFeaturesResponse> UpdateFeaturesAsync(UpdateFeaturesRequest request, short version) => Active.UpdateFeaturesAsync(request, version);

    public Task<AllocateProducerIdsResponse> AllocateProducerIdsAsync(AllocateProducerIdsRequest request) => Active.AllocateProducerIdsAsync(request);

    public Task<BrokerRegistrationResponse> RegisterBrokerAsync(BrokerRegistrationRequest request) => Active.RegisterBrokerAsync(request);

    public async Task<BrokerHeartbeatResponse> HeartbeatAsync(BrokerHeartbeatRequest request)
    {
        var replaced = new TaskCompletionSource();
        _replaced = replaced;
        if (isLocal())
        {
            Task<BrokerHeartbeatResponse> call = local.HeartbeatAsync(request);

            // A failure of the local controller after its replacement is of no interest.
            if (await Task.WhenAny(EndOfAsync(call), replaced.Task).ConfigureAwait(false) != replaced.Task)
            {
                return await call.ConfigureAwait(false);
            }
        }

        return await remote.HeartbeatAsync(request).ConfigureAwait(false);

        static async Task EndOfAsync(Task call) => await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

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
