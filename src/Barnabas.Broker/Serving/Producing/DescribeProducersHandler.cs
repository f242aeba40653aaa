using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Producers;

namespace Barnabas.Broker.Producing;

/// <summary>DescribeProducers (KIP-664): lists the idempotent producers that are active on a partition. Thread-safe.</summary>
internal sealed class DescribeProducersHandler(PartitionTable partitions) : ApiHandler<DescribeProducersRequest, DescribeProducersResponse>
{
    /// <summary>Needs READ on each topic, which is checked with the topic.</summary>
    private protected override DescribeProducersResponse? Authorize(RequestContext context, DescribeProducersRequest request) => null;

    protected override ValueTask<DescribeProducersResponse?> AnswerAsync(RequestContext context, DescribeProducersRequest request)
    {
        var response = new DescribeProducersResponse();
        foreach (var topic in request.Topics)
        {
            var result = new DescribeProducersResponse.TopicResponse { Name = topic.Name };
            var refusal = TopicName.Fault(topic.Name) is null ? context.RefusalOfTopic(Right.ReadTopic, topic.Name, Guid.Empty) : ErrorCode.InvalidTopicException;
            foreach (int index in topic.PartitionIndexes)
            {
                Partition? partition = null;
                var error = refusal == ErrorCode.None ? partitions.FindReplica(topic.Name, index, out partition) : refusal;
                if (partition is { Log.Activity.IsStalled: true })
                {
                    error = ErrorCode.KafkaStorageError;
                    partition = null;
                }

                result.Partitions.Add(new()
                {
                    PartitionIndex = index,
                    ErrorCode = error,
                    ErrorMessage = error == ErrorCode.None ? null : error.Facts.Message,
                    ActiveProducers = [.. (partition?.ActiveProducers() ?? []).Select(ToMessage)],
                });
            }

            response.Topics.Add(result);
        }

        return new(response);
    }

    /// <summary>The log may be locked while it creates a new segment.</summary>
    protected override bool MayWaitForDisk(RequestContext context, DescribeProducersRequest request) => true;

    private static DescribeProducersResponse.ProducerState ToMessage(ActiveProducer producer) => new()
    {
        ProducerId = producer.ProducerId,
        ProducerEpoch = producer.ProducerEpoch,
        LastSequence = producer.LastSequence,
        LastTimestamp = producer.LastTimestamp,
        CoordinatorEpoch = producer.CoordinatorEpoch,
        CurrentTxnStartOffset = producer.CurrentTransactionStartOffset,
    };
}
