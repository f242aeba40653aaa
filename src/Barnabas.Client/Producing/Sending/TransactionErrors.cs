using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Producing.Sending;

/// <summary>Explains errors of transactions. Stateless.</summary>
internal static class TransactionErrors
{
    public static KafkaException Discarded() => new(ErrorCode.TransactionAbortable, "The record was not sent, because its transaction was aborted.");

    /// <summary>
    /// A sentence to append to the message of an error, or an empty string. Kafka has no error code for a transaction that has timed out: depending on the
    /// request and on <c>transaction.version</c>, brokers respond with one of these.
    /// </summary>
    public static string CausesOf(ErrorCode error, int transactionTimeoutMs) => error switch
    {
        ErrorCode.InvalidTxnState or ErrorCode.InvalidProducerEpoch or ErrorCode.ProducerFenced =>
            $" Either the transaction took longer than transaction.timeout.ms, which is {transactionTimeoutMs}, or another producer uses the same transactional.id.",
        ErrorCode.InvalidProducerIdMapping => " The producer may have been idle for longer than the brokers' transactional.id.expiration.ms.",
        _ => "",
    };
}
