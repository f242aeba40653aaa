using Barnabas.Broker.Requests;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>
/// The active controller as seen by the nodes of its cluster. They register with it and report to it, and forward client requests. The guarantees of
/// <see cref="IActiveController"/> hold for every call.
/// </summary>
internal interface IClusterController : IActiveController
{
    Task<BrokerRegistrationResponse> RegisterBrokerAsync(BrokerRegistrationRequest request);

    Task<BrokerHeartbeatResponse> HeartbeatAsync(BrokerHeartbeatRequest request);

    Task<UnregisterBrokerResponse> UnregisterBrokerAsync(UnregisterBrokerRequest request);

    Task<ControllerRegistrationResponse> RegisterControllerAsync(ControllerRegistrationRequest request);

    Task<AssignReplicasToDirsResponse> AssignReplicasToDirsAsync(AssignReplicasToDirsRequest request);

    /// <summary>Changes the ISR of partitions that the calling broker leads. The request is in version 3, with the replicas' broker epochs.</summary>
    Task<AlterPartitionResponse> AlterPartitionAsync(AlterPartitionRequest request);

    Task<ElectLeadersResponse> ElectLeadersAsync(ElectLeadersRequest request);

    Task<AlterPartitionReassignmentsResponse> AlterPartitionReassignmentsAsync(AlterPartitionReassignmentsRequest request);

    Task<ListPartitionReassignmentsResponse> ListPartitionReassignmentsAsync(ListPartitionReassignmentsRequest request);

    Task<TResponse> ChangeAsync<TResponse>(ControllerChange<TResponse> change)
        where TResponse : class, IResponse, IMessageType<TResponse>, new();

    /// <summary>Returns the controller for calls on behalf of a client, to which the client's permissions and quotas apply.</summary>
    IClusterController For(RequestContext client) => this;
}
