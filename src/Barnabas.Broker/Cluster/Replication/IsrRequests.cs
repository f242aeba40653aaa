using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Replication;

/// <summary>Builds the request to the controller from the proposed ISRs, and passes its response to the leaders. Stateless.</summary>
internal static class IsrRequests
{
    public static AlterPartitionRequest Create(int brokerId, long brokerEpoch, IReadOnlyDictionary<Partition, IsrChange> proposals) => new()
    {
        BrokerId = brokerId,
        BrokerEpoch = brokerEpoch,
        Topics =
        [
            .. proposals.GroupBy(static proposal => proposal.Key.TopicId).Select(static topic => new AlterPartitionRequest.TopicData
            {
                TopicId = topic.Key,
                Partitions = [.. topic.Select(static proposal => new AlterPartitionRequest.PartitionData
                {
                    PartitionIndex = proposal.Key.Id.Partition,
                    LeaderEpoch = proposal.Value.LeaderEpoch,
                    NewIsrWithEpochs = [.. proposal.Value.Isr.Select(static member => new AlterPartitionRequest.BrokerState { BrokerId = member.BrokerId, BrokerEpoch = member.BrokerEpoch })],
                    PartitionEpoch = proposal.Value.PartitionEpoch,
                })],
            }),
        ],
    };

    /// <summary>
    /// Passes the controller's response on to the proposals, and calls <paramref name="onAccepted"/> for each changed ISR. Returns the proposals that have to
    /// be resent.
    /// </summary>
    public static List<KeyValuePair<Partition, IsrChange>> Take(
        IReadOnlyDictionary<Partition, IsrChange> proposals, AlterPartitionResponse response, Action<Partition, AlterPartitionResponse.PartitionData>? onAccepted = null)
    {
        var answers = response.Topics.SelectMany(static topic => topic.Partitions, static (topic, answer) => (topic.TopicId, Answer: answer))
            .ToLookup(static entry => (entry.TopicId, entry.Answer.PartitionIndex), static entry => entry.Answer);
        List<KeyValuePair<Partition, IsrChange>> again = [];
        foreach (var (partition, change) in proposals)
        {
            var answer = answers[(partition.TopicId, partition.Id.Partition)].FirstOrDefault();
            var error = response.ErrorCode != ErrorCode.None ? response.ErrorCode : answer?.ErrorCode ?? ErrorCode.UnknownServerError;
            if (partition.OnIsrAnswer(change, error, [.. answer?.Isr ?? []], answer?.PartitionEpoch ?? -1))
            {
                again.Add(new(partition, change));
            }
            else if (error == ErrorCode.None)
            {
                onAccepted?.Invoke(partition, answer!);
            }
        }

        return again;
    }
}
