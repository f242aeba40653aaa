using Barnabas.Broker.Controllers;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;

namespace Barnabas.Broker.Membership;

/// <summary>
/// Loads the metadata and follows it. The controller listeners come before it in the list: the voters have to reach each other to elect a leader, and they need this node
/// until it has resigned.
/// </summary>
internal sealed class FollowingPart(NodeContext node, MetadataPart metadata) : NodePart
{
    private bool _hasLeft;

    public override async Task StartAsync(CancellationToken cancellation)
    {
        await metadata.Source.StartAsync().WaitAsync(cancellation).ConfigureAwait(false);

        // The source ends only with its own part.
        metadata.Tasks.Start("watching the metadata loop", PassOnFailureAsync);
    }

    /// <summary>Performs the controlled shutdown, unless that has been done or is turned off.</summary>
    public async Task LeaveAsync()
    {
        try
        {
            await (_hasLeft || !node.Configuration.ControlledShutdownEnable ? Task.CompletedTask : metadata.Source.LeaveAsync()).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            BrokerLog.ShutdownIncomplete(node.Logging.CreateLogger(BrokerLog.Name), failure.Message);
        }

        _hasLeft = true;
    }

    public override async Task StopAsync()
    {
        await LeaveAsync().ConfigureAwait(false);
        await metadata.Source.ResignAsync().ConfigureAwait(false);
    }

    private async Task PassOnFailureAsync()
    {
        try
        {
            await metadata.Source.Completion.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            node.Fail(failure);
        }
    }
}
