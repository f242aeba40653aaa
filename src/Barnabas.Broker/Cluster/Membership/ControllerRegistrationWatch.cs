using Barnabas.Broker.Background;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Membership;

/// <summary>
/// Registers this controller again if it is unregistered while it runs. Otherwise the cluster could be upgraded to a feature level that it does not support,
/// and tools could not find it. Runs on the controller loop.
/// </summary>
internal sealed partial class ControllerRegistrationWatch(
    ControllerRegistrationRequest registration, IClusterController active, NodeTasks tasks, ILogger logger) : IMetadataPublisher
{
    private Task _attempt = Task.CompletedTask;
    private bool _wasRegistered;

    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Image.Cluster.Controllers.GetValueOrDefault(registration.ControllerId) is { } current)
        {
            _wasRegistered |= current.IncarnationId == registration.IncarnationId;
        }
        else if (_wasRegistered && _attempt.IsCompleted)
        {
            _attempt = tasks.RunAsync("registering this controller again", RegisterAsync);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Controller {Id} was unregistered while it was running, and registers again. "
        + "To remove a controller from the cluster, stop it first")]
    private static partial void Unregistered(ILogger logger, int id);

    [LoggerMessage(LogLevel.Warning, "Controller {Id} could not register, and retries at the next change of the metadata: {Reason}")]
    private static partial void Failed(ILogger logger, int id, string reason);

    private async Task RegisterAsync()
    {
        Unregistered(logger, registration.ControllerId);
        try
        {
            await tasks.UntilStopping(active.RegisterControllerAsync(registration)).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            Failed(logger, registration.ControllerId, failure.Message);
        }
    }
}
