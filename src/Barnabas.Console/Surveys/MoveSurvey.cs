using Barnabas.Protocol.Messages;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Surveys;

/// <summary>Distinguishes replicas that a move is adding from those that have fallen behind. Stateless.</summary>
internal static class MoveSurvey
{
    /// <summary>Short, because replicas often fall behind when the controller is gone too.</summary>
    private const int TimeoutMs = 500;

    /// <summary>Without a quick response, or without permission, no replica counts as being added.</summary>
    public static async Task MarkAsync(BrokerCalls calls, BrokerFacts? controller, List<PartitionFacts> outOfSync)
    {
        if (outOfSync is [])
        {
            return;
        }

        List<ListPartitionReassignmentsResponse.OngoingTopicReassignment> moving = [];
        if (controller is { Fault: null })
        {
            var request = new ListPartitionReassignmentsRequest { TimeoutMs = TimeoutMs, Topics = null };
            await BrokerCalls.TryAsync(async () => moving = (await calls.SendAsync(controller.Id, request)).Topics);
        }

        var added = (from topic in moving from move in topic.Partitions from broker in move.AddingReplicas select (topic.Name, move.PartitionIndex, broker)).ToHashSet();
        foreach (var partition in outOfSync)
        {
            partition.Adding = Array.FindAll(partition.OutOfSync, broker => added.Contains((partition.Topic, partition.Index, broker)));
        }
    }
}
