using Barnabas.Metadata;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Status;

/// <summary>What only the active controller knows, read with requests that Apache Kafka answers too. Immutable.</summary>
internal sealed record ControllerView
{
    public static readonly ControllerView Denied =
        new() { Unchecked = "The quorum and reassignments: you lack the Describe permission on the cluster." };

    /// <summary>Null if there is no controller, or the user may not see it.</summary>
    public int? Id { get; init; }

    public bool IsMissing { get; init; }

    public DescribeQuorumResponse.PartitionData? Quorum { get; init; }

    /// <summary>The reassignments in progress.</summary>
    public Dictionary<PartitionName, ListPartitionReassignmentsResponse.OngoingPartitionReassignment> Moves { get; init; } = [];

    public string? Unchecked { get; init; }

    /// <summary>Asks a broker, which forwards the requests to the leader of the quorum.</summary>
    /// <param name="calls">Sends the requests.</param>
    /// <param name="broker">The broker's id.</param>
    /// <param name="isPermitted">Whether the user is known to have the permission, so that both requests can leave together.</param>
    public static async Task<ControllerView> OfQuorumAsync(StatusCalls calls, int broker, bool isPermitted)
    {
        var request = new DescribeQuorumRequest { Topics = [new() { TopicName = TopicName.ClusterMetadata, Partitions = [new()] }] };
        var describing = calls.AskAsync(broker, request);
        Task<ControllerView>? listing = isPermitted ? OfBrokerAsync(calls, broker) : null;
        await Task.WhenAll(describing, listing ?? Task.CompletedTask).ConfigureAwait(false);
        var response = (await describing.ConfigureAwait(false)).Value;
        return response switch
        {
            { ErrorCode: ErrorCode.ClusterAuthorizationFailed } => Denied,
            { Topics: [{ Partitions: [{ ErrorCode: ErrorCode.None } quorum] }] } =>
                await (listing ?? OfBrokerAsync(calls, broker)).ConfigureAwait(false) with { Id = quorum.LeaderId, Quorum = quorum },
            _ => new ControllerView { IsMissing = true },
        };
    }

    /// <summary>Asks the broker that is the controller in ZooKeeper mode.</summary>
    public static async Task<ControllerView> OfBrokerAsync(StatusCalls calls, int broker)
    {
        var (response, failure) = await calls.AskAsync(broker, new ListPartitionReassignmentsRequest()).ConfigureAwait(false);
        if (response is { ErrorCode: ErrorCode.NotController })
        {
            // The metadata goes on naming a controller that has lost ZooKeeper.
            return new ControllerView { IsMissing = true };
        }

        if (response is not { ErrorCode: ErrorCode.None })
        {
            return new ControllerView { Id = broker, Unchecked = $"Reassignments: {failure?.Message ?? response!.ErrorCode.Facts.Message}" };
        }

        var moves = from topic in response.Topics
                    from move in topic.Partitions
                    select (new PartitionName(topic.Name, move.PartitionIndex), move);
        return new ControllerView { Id = broker, Moves = moves.ToDictionary() };
    }
}
