using Barnabas.Broker.Controllers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Membership;

/// <summary>
/// BrokerHeartbeat (KIP-631): keeps a broker's session alive, and fences, unfences or releases the broker. v1 adds log directories that have failed (KIP-858),
/// v2 those that get no new partitions (KIP-1066). Thread-safe.
/// </summary>
internal sealed class BrokerHeartbeatHandler(IClusterController controller) : ControllerApiHandler<BrokerHeartbeatRequest, BrokerHeartbeatResponse>
{
    protected override Task<BrokerHeartbeatResponse> AskAsync(BrokerHeartbeatRequest request) => controller.HeartbeatAsync(request);

    protected override BrokerHeartbeatResponse Refuse(ErrorCode error) => new() { ErrorCode = error };
}
