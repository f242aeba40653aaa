using Barnabas.Broker.Controllers;
using Barnabas.Broker.Hosting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Membership;

/// <summary>
/// BrokerRegistration (KIP-631): v1 is for brokers that migrate from ZooKeeper, which are refused; v2 adds log directories (KIP-858); v3 the epoch before a
/// clean shutdown (KIP-966); v4 allows features whose lowest version is 0. Thread-safe.
/// </summary>
internal sealed class BrokerRegistrationHandler(BrokerIdentity identity, IClusterController controller)
    : ControllerApiHandler<BrokerRegistrationRequest, BrokerRegistrationResponse>
{
    /// <summary>The broker of this node registers without a request, so one with its id is another process that must not take its place.</summary>
    protected override Task<BrokerRegistrationResponse> AskAsync(BrokerRegistrationRequest request) =>
        request.BrokerId == identity.NodeId ? Task.FromResult(Refuse(ErrorCode.DuplicateBrokerRegistration)) : controller.RegisterBrokerAsync(request);

    protected override BrokerRegistrationResponse Refuse(ErrorCode error) => new() { ErrorCode = error };
}
