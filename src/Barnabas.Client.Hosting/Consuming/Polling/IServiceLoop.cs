using Barnabas.Client.Hosting.Health;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>The work of a hosted consumer or a queue service.</summary>
internal interface IServiceLoop
{
    HandlingContext Context { get; }

    /// <summary>What keeps the service from making progress; null if all is well. Thread-safe.</summary>
    Trouble? Trouble { get; }

    /// <summary>Runs until the host stops or the service fails, and closes the clients.</summary>
    Task RunAsync(CancellationToken stopping);

    /// <summary>Completes when the host may go on with its start.</summary>
    Task DelayStartAsync(CancellationToken cancellation) => Task.CompletedTask;
}
