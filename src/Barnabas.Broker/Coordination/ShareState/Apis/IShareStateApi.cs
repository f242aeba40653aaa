using Barnabas.Coordination.ShareState;
using Barnabas.Network.Brokers;

namespace Barnabas.Broker.ShareState.Apis;

/// <summary>The sending side of one of the five state APIs.</summary>
internal interface IShareStateApi
{
    /// <summary>Sends operations of this API and of one group in one request.</summary>
    /// <exception cref="BrokerLinkException">There was no response.</exception>
    Task<List<PartitionResult>> SendAsync(BrokerLink link, IReadOnlyList<ShareStateOperation> operations, CancellationToken cancellation);
}
