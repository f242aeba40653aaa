using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;

namespace Barnabas.Operations.Surveys;

/// <summary>Distinguishes replicas that a move is adding from those that have fallen behind. Stateless.</summary>
internal static class MoveSurvey
{
    /// <summary>Short, because replicas often fall behind when the controller is gone too.</summary>
    private static readonly CallOptions ShortTimeout = new() { Timeout = TimeSpan.FromSeconds(1) };

    /// <summary>Without a quick response, or without permission, no replica counts as being added.</summary>
    public static async Task MarkAsync(BrokerCalls calls, BrokerFacts? controller, List<PartitionFacts> outOfSync)
    {
        if (outOfSync is [])
        {
            return;
        }

        var moving = ImmutableDictionary<TopicPartition, PartitionReassignment>.Empty;
        if (controller is { Fault: null })
        {
            await BrokerCalls.TryAsync(async () => moving = await calls.ForController.ListPartitionReassignmentsAsync(null, ShortTimeout));
        }

        foreach (var partition in outOfSync)
        {
            partition.Adding = moving.TryGetValue(new(partition.Topic, partition.Index), out var move) ? [.. partition.OutOfSync.Intersect(move.Adding)] : [];
        }
    }
}
