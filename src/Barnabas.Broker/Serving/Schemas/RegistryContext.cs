using Barnabas.Broker.Background;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Schemas;

/// <summary>What the parts of a broker's registry share. None of it needs <c>Barnabas.Schemas</c>. Thread-safe.</summary>
internal sealed class RegistryContext
{
    public required NodeContext Node { get; init; }

    public required SchemasTopic Topic { get; init; }

    public required RegistryPeers Peers { get; init; }

    public required ApacheBrokers Apache { get; init; }

    public required LeadershipProof Proof { get; init; }

    public required RegistryReplica Replica { get; init; }

    public required OtherRegistries Others { get; init; }

    public required RegistryMetrics Metrics { get; init; }

    /// <summary>Null if everybody may do everything.</summary>
    public required IAuthorizer? Authorizer { get; init; }

    public required DiskThreads Disk { get; init; }

    public required BatchOpener Batches { get; init; }

    public required ILogger Logger { get; init; }

    public required NodeTasks Tasks { get; init; }

    public CancellationToken Stopping => Tasks.Stopping;

    public Task BackOffAsync(int attempt, CancellationToken cancellation) => Node.Threads.Delay(RegistryTimeouts.Backoff(attempt), Node.Time, cancellation);
}
