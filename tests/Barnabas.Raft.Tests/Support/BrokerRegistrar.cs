using Barnabas.Broker.Background;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Raft.Tests.Support;

/// <summary>Registers, unfences and shuts down the broker of a node that is also its own controller.</summary>
internal sealed class BrokerRegistrar(ControllerLoop controller, BrokerRegistrationRequest registration)
{
    private readonly BrokerMembership _membership = new(
        new LocalController(controller),
        registration,
        () => controller.Image.Provenance.LastOffset,
        new() { HeartbeatInterval = Timeout.InfiniteTimeSpan, JoinLimit = TimeSpan.Zero, LeaveLimit = TimeSpan.Zero },
        new NodeTasks(Threads.System, TimeProvider.System, NullLogger.Instance),
        NullLogger.Instance)
    {
        LostDirectories = static () => [],
        CordonedDirectories = static () => [],
        IsIdRegistered = static () => false,
        LacksDirectories = static () => false,
        IsOnlyController = static () => false,
    };

    /// <summary>The epoch of the registration; -1 before the broker is registered.</summary>
    public long BrokerEpoch => _membership.BrokerEpoch;

    /// <summary>Registers the broker as fenced: the cluster knows it, but it does not lead any partitions yet.</summary>
    /// <exception cref="RaftStorageException">The controller refused the request.</exception>
    public Task RegisterAsync() => CompleteAsync(_membership.RegisterAsync());

    /// <summary>Unfences the broker, so that it can lead partitions. When this returns, the published metadata shows the partitions that it leads.</summary>
    /// <exception cref="RaftStorageException">The controller refused the request.</exception>
    public Task UnfenceAsync() => CompleteAsync(_membership.UnfenceAsync());

    /// <summary>Performs a controlled shutdown: hands over leadership of as many partitions as possible.</summary>
    /// <exception cref="RaftStorageException">The controller refused the request.</exception>
    public Task ShutDownAsync() => CompleteAsync(_membership.LeaveAsync());

    private async Task CompleteAsync(Task step)
    {
        try
        {
            await step.ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is BrokerStartException or ControllerUnavailableException)
        {
            throw new RaftStorageException($"Broker {registration.BrokerId}: {refused.Message}", refused);
        }
    }
}
