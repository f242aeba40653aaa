using Barnabas.Broker.Controllers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.ZooKeeperMode.Controlling;

/// <summary>ControlledShutdown: a broker in ZooKeeper mode asks the controller to move its leaderships before it stops. v2 adds the broker's epoch (KIP-380). Thread-safe.</summary>
internal sealed class ControlledShutdownHandler(BrokerLoop loop) : ControllerApiHandler<ControlledShutdownRequest, ControlledShutdownResponse>
{
    /// <summary>Version 0 has a different header, and no broker has sent it since Kafka 0.9.</summary>
    public override short LowestVersion => 1;

    /// <summary>Handles the shutdown of this node's own broker.</summary>
    public Task<ControlledShutdownResponse> DecideAsync(ControlledShutdownRequest request) => AskAsync(request);

    protected override Task<ControlledShutdownResponse> AskAsync(ControlledShutdownRequest request) => loop.RunAsync(async () => new ControlledShutdownResponse
    {
        ErrorCode = loop.Control.Term is { } term ? await term.ShutDownAsync(request.BrokerId, request.BrokerEpoch).ConfigureAwait(false) : ErrorCode.NotController,
    });

    protected override ControlledShutdownResponse Refuse(ErrorCode error) => new() { ErrorCode = error };
}
