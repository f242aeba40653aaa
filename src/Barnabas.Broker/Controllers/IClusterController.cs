using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>
/// The active controller as the nodes of its cluster know it. They register with it and report to it, and pass on what clients ask for. The promises of
/// <see cref="IActiveController"/> hold for every call.
/// </summary>
internal interface IClusterController : IActiveController
{
    Task<BrokerRegistrationResponse> RegisterBrokerAsync(BrokerRegistrationRequest request);

    Task<BrokerHeartbeatResponse> HeartbeatAsync(BrokerHeartbeatRequest request);

    Task<UnregisterBrokerResponse> UnregisterBrokerAsync(UnregisterBrokerRequest request);

    Task<ControllerRegistrationResponse> RegisterControllerAsync(ControllerRegistrationRequest request);

    Task<AssignReplicasToDirsResponse> AssignReplicasToDirsAsync(AssignReplicasToDirsRequest request);

    /// <summary>Changes the ISR of partitions that the calling broker leads. The request is that of version 3, with the epochs of the replicas' brokers.</summary>
    Task<AlterPartitionResponse> AlterPartitionAsync(AlterPartitionRequest request);

    Task<ElectLeadersResponse> ElectLeadersAsync(ElectLeadersRequest request);

    Task<AlterPartitionReassignmentsResponse> AlterPartitionReassignmentsAsync(AlterPartitionReassignmentsRequest request);

    Task<ListPartitionReassignmentsResponse> ListPartitionReassignmentsAsync(ListPartitionReassignmentsRequest request);

    Task<TResponse> ChangeAsync<TResponse>(ControllerChange<TResponse> change)
        where TResponse : class, IResponse, IMessageType<TResponse>, new();

    /// <summary>Returns the controller for calls on behalf of a client, to which the client's rights and quotas apply.</summary>
    IClusterController For(RequestContext client) => this;
}
