using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using DeadLetter = Barnabas.Client.Consuming.ConsumerRecord<byte[]?, byte[]?>;

namespace Barnabas.Client.Redriving;

/// <summary>Explains a transaction of a redrive that has failed. Stateless.</summary>
internal static class RedriveFailure
{
    /// <summary>Names the dead letter that the target has refused, if there is one. All others of the transaction fail only because of it.</summary>
    /// <param name="failure">What has ended the transaction.</param>
    /// <param name="batch">Its dead letters.</param>
    /// <param name="copies">The sends that have begun, in the same order.</param>
    /// <param name="copied">The records of earlier transactions.</param>
    public static KafkaException Of(KafkaException failure, List<DeadLetter> batch, List<Task> copies, long copied)
    {
        foreach (var (record, copy) in batch.Zip(copies))
        {
            if (copy.Exception?.InnerException is KafkaException refusal && IsAboutItsRecord(refusal))
            {
                return refusal.Told($"The redrive stopped after {copied} records, because the target refuses offset {record.Offset} of "
                    + $"{record.TopicPartition}. Choose the other dead letters, or correct that one. {refusal.Message}");
            }
        }

        return failure.Told($"The redrive stopped at offset {batch[0].Offset} of {batch[0].TopicPartition}, after {copied} records: {failure.Message}");
    }

    /// <summary>The producer splits a batch that is too large, so only a single record fails for its size.</summary>
    private static bool IsAboutItsRecord(KafkaException refusal) => refusal.NamesRecord || refusal.Code == ErrorCode.MessageTooLarge;
}
